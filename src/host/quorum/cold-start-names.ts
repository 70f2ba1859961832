/** Finds the names that baton must resolve before it starts a package, and that only one of its packages can resolve. */

import type { Cluster, FenceAgent } from '../../base/cluster.js';
import { arbiterHosts } from '../../base/configured/arbiter-location.js';
import { parseAddress } from '../../config/values/address.js';
import { floatingAddressStrings } from '../../core/takeover/floating/floating-address.js';
import { readFileOrNull } from '../host-files.js';
import type { DnsNameFinding } from '../network/name-readiness.js';
import { isPlugAddress } from './fence-findings.js';

/** The C library ignores any further name server. */
const NAME_SERVERS_MAX = 3;
const RESOLVED_STUBS = ['127.0.0.53', '127.0.0.54'];

type FileReader = typeof readFileOrNull;

export function checkColdStartNames(cluster: Cluster, read: FileReader = readFileOrNull): DnsNameFinding[] {
  const servers = nameServers(read);
  const virtual = floatingAddressStrings(cluster);
  if (servers.length === 0 || !servers.every((server) => virtual.includes(server))) return [];
  const local = wordsByLine(read('/etc/hosts')).flatMap((words) => words.slice(1));
  const check = (what: string, hosts: string[]): DnsNameFinding[] =>
    [...new Set(hosts)]
      .filter((host) => parseAddress(host) === null && !local.includes(host.toLowerCase()))
      .map((host) => ({
        severity: 'warning',
        text: `resolving ${host}, the name of ${what}, needs the cluster's own virtual IP ${servers.join(' or ')}, which is down during a cold start or a failover`,
        fix: 'use an IP address instead, or add the name to /etc/hosts on every node',
      }));
  return [
    ...check('the arbiter', arbiterHosts(cluster)),
    ...check('a fence device', (cluster.fenceAgents ?? []).flatMap(fenceDeviceHosts)),
  ];
}

/** Returns this host's name servers. The stub of systemd-resolved is replaced by the servers to which it forwards. */
function nameServers(read: FileReader): string[] {
  const listedIn = (path: string): string[] =>
    wordsByLine(read(path)).flatMap(([key, value = '']) =>
      key === 'nameserver' ? (parseAddress(value)?.address ?? value) : [],
    );
  return listedIn('/etc/resolv.conf')
    .slice(0, NAME_SERVERS_MAX)
    .flatMap((server) => (RESOLVED_STUBS.includes(server) ? listedIn('/run/systemd/resolve/resolv.conf') : server));
}

function wordsByLine(text: string | null): string[][] {
  return (text ?? '').split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .toLowerCase()
      .split(/\s+/),
  );
}

function fenceDeviceHosts(agent: FenceAgent): string[] {
  const { run, nodes } = agent;
  if (!('agent' in run)) return [];
  if (isPlugAddress(agent)) return nodes.map((node) => run.plugs[node] ?? node);
  const host = run.parameters['ip'] ?? run.parameters['ipaddr'];
  return host === undefined ? [] : nodes.map((node) => host.replaceAll('{node}', node));
}
