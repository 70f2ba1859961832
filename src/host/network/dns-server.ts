/**
 * Checks that the DNS server of this host would answer on the virtual IPs of a DNS package. The package's health check
 * asks the loopback address, and therefore passes with either mistake that is found here.
 */

import { createSocket } from 'node:dgram';
import { encodeDnsQuery } from '../../../drivers/agent/dns-check.js';
import type { Cluster, ClusterNode, IpPrefix, Package } from '../../base/cluster.js';
import { endpointOfCheck } from '../../base/model/check-endpoint.js';
import { prefixContains } from '../../config/values/address.js';
import type { HostFinding } from '../finding.js';
import { readFileOrNull } from '../host-files.js';
import { listHostNics } from '../host.js';
import { findSocketOwner, listUdpSockets, type UdpSocket } from './port-holder.js';

export interface DnsServerFinding extends HostFinding {
  what: 'not-listening' | 'wrong-source';
  /** The finding is only a note if the server may bind the virtual IP when it arrives. */
  severity: 'warning' | 'note';
  /** The virtual IP. */
  address: string;
}

const DNS_PORT = 53;
const REPLY_TIMEOUT_MS = 1000;
const LOOPBACK = { 4: '127.0.0.1', 6: '::1' } as const;
/** An IPv6 socket can accept IPv4 too, and /proc does not show whether it does. */
const WILDCARDS = { 4: ['0.0.0.0', '::'], 6: ['::'] };
const UNBOUND_FIX = 'with Unbound, set interface-automatic: yes';

/** Returns whether the package only moves addresses among nodes that all run a DNS server. */
function isDnsPackage({ resources, ports, checks = [] }: Package): boolean {
  if (resources.some(({ kind }) => kind !== 'address')) return false;
  if (ports !== undefined) return ports.some(({ protocol, port }) => protocol === 'udp' && port === DNS_PORT);
  // A web server's package may also check its resolver, so one check of that port is not enough.
  const checked = checks.flatMap(({ target }) => endpointOfCheck(target)?.port ?? []);
  return checked.length > 0 && checked.every((port) => port === DNS_PORT);
}

/**
 * Queries one of this host's addresses from the loopback address, and returns the source of the reply, or null without a
 * reply. A server that leaves the choice of the source to the kernel replies from the loopback address.
 */
function sourceOfReply({ family, address }: IpPrefix): Promise<string | null> {
  const socket = createSocket(`udp${family}`);
  return new Promise<string | null>((resolve) => {
    setTimeout(resolve, REPLY_TIMEOUT_MS, null).unref();
    socket.on('error', () => resolve(null)).on('message', (_, from) => resolve(from.address));
    socket.bind(0, LOOPBACK[family], () => socket.send(encodeDnsQuery(0, 'localhost'), DNS_PORT, address));
  }).finally(() => socket.close());
}

function notListening(address: string, isHere: boolean, sockets: readonly UdpSocket[]): DnsServerFinding {
  const bound = [...new Set(sockets.map((socket) => socket.address))].sort().join(', ');
  const isUnbound = ({ inode }: UdpSocket): boolean =>
    readFileOrNull(`/proc/${findSocketOwner(inode)}/comm`)?.trim() === 'unbound';
  // Unbound binds addresses only when it starts.
  const isCertain = isHere || sockets.every(isUnbound);
  const condition = isCertain ? '' : ' unless it binds that address when it arrives';
  return {
    what: 'not-listening',
    severity: isCertain ? 'warning' : 'note',
    address,
    text: `the DNS server listens only on ${bound}, so it will not answer on the virtual IP ${address}${condition}`,
    fix: `with dnsmasq, use bind-dynamic instead of bind-interfaces; ${UNBOUND_FIX}`,
  };
}

/** Finds nothing while no server listens on the loopback address, because it may be stopped or run in a container. */
export async function checkDnsServer({ packages }: Cluster, self: ClusterNode): Promise<DnsServerFinding[]> {
  const resources = packages
    .filter((pkg) => pkg.nodes.includes(self.name) && isDnsPackage(pkg))
    .flatMap((pkg) => pkg.resources.filter((resource) => resource.kind === 'address'));
  const sockets = resources.length === 0 ? [] : listUdpSockets(DNS_PORT);
  const listensOn = (...addresses: string[]): boolean => sockets.some(({ address }) => addresses.includes(address));
  if (!listensOn(LOOPBACK[4], LOOPBACK[6], ...WILDCARDS[4])) return [];
  const present = new Set((await listHostNics()).flatMap(({ addresses }) => addresses.map(({ address }) => address)));
  const own = self.nets.flatMap(({ addresses }) => addresses).filter(({ address }) => present.has(address));
  const found = resources.map(async ({ address: { address, family }, source }): Promise<DnsServerFinding[]> => {
    if (listensOn(address)) return [];
    if (!listensOn(...WILDCARDS[family])) return [notListening(address, present.has(address), sockets)];
    // The kernel may choose the virtual IP by itself if that is the only address in its subnet, or has `source`.
    const neighbor = own.find((prefix) => prefix.family === family && prefixContains(prefix, address));
    if (neighbor === undefined || (source && family === 6)) return [];
    if ((await sourceOfReply(neighbor)) !== LOOPBACK[family]) return [];
    const text = `the DNS server does not reply from the address that was queried, so clients of the virtual IP ${address} will discard its replies`;
    return [{ what: 'wrong-source', severity: 'warning', address, text, fix: UNBOUND_FIX }];
  });
  return (await Promise.all(found)).flat();
}
