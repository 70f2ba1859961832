/** Warns about the settings of a DNS package that leave a failed server unnoticed. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';
import { parseAddress } from '../values/address.js';

export function findDnsWarnings({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap((pkg) => [...warnChecksOfVirtualIp(pkg), ...warnPortsWithoutUdp(pkg)]);
}

function warnChecksOfVirtualIp({ name, checks = [], resources }: Package): ConfigFinding[] {
  return checks.flatMap(({ target }, i): ConfigFinding[] => {
    if (target.kind !== 'dns') return [];
    const server = parseAddress(target.host)?.address;
    if (!resources.some((it) => it.kind === 'address' && it.address.address === server)) return [];
    const text = `the active node answers for the virtual IP ${target.host}, so this check says nothing about a standby node's own DNS server; remove the server key to query the local server`;
    return [{ path: ['packages', name, 'checks', i, 'server'], text }];
  });
}

function warnPortsWithoutUdp({ name, checks = [], ports = [] }: Package): ConfigFinding[] {
  return ports.flatMap(({ port }, i): ConfigFinding[] => {
    const isDns = checks.some(({ target }) => target.kind === 'dns' && target.port === port);
    if (!isDns || ports.some((other) => other.protocol === 'udp' && other.port === port)) return [];
    const text = `this is TCP port ${port}, but DNS clients use UDP, so package ${name} does not move if their queries get no answer; add ${port}/udp`;
    return [{ path: ['packages', name, 'ports', i], text }];
  });
}
