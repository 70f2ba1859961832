/**
 * Lets a suspected NIC ask the hosts from its kernel's neighbor table, by unicast ARP or NDP. `other-hosts.ts` sees an
 * answer in the receive counter and among the sampled senders, as it does any other frame.
 */

import { ipFamily, isLinkLocal, samePrefix } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import { arpRequest } from '../../wire/arp.js';
import { bridgedNetName } from '../poller/bridged.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { buildTargetSolicitation, ownSenderAddress, unownedSenderAddress } from '../targets/target-frames.js';
import { admitRequest } from '../targets/target-rate.js';
import type { KnownHosts, NetState, NicState } from './nic-state.js';

const HOSTS_MAX = 64;
/** The rate limit allows eight requests a second. A second round reaches past a group of hosts that are behind the cut. */
const REQUESTS_PER_ROUND = 8;
const ROUNDS_MAX = 2;
/** The interval between two requests once every host has been asked. */
const SLOW_INTERVAL_MS: Ms = 1000;

/** Returns a test for the subnet's hosts outside the cluster. Link-local addresses fail it, because a switch has one too. */
export function otherHostFilter({ env }: HealthContextWithoutActions, net: NetState): (host: string) => boolean {
  const { nodes, packages } = env.cluster;
  const isHere = (part: { net: string }): boolean => bridgedNetName(env, part.net) === net.name;
  const own = [
    ...nodes.flatMap(({ nets }) => nets.filter(isHere).flatMap(({ addresses }) => addresses)),
    ...packages.flatMap((pkg) =>
      pkg.resources.flatMap((it) => (it.kind === 'address' && isHere(it) ? it.address : [])),
    ),
    ...net.nics.flatMap((nic) => env.host[nic]?.addresses.map((it) => ({ ...it, address: it.local })) ?? []),
  ];
  return (host) =>
    !isLinkLocal(host) &&
    own.every(({ address }) => address !== host) &&
    own.some(({ address, prefixLength }) => samePrefix(address, host, prefixLength));
}

/** Adds a reading of the neighbor table to the known hosts. Each MAC address is kept once, and those of nodes are not. */
export function rememberHosts(
  context: HealthContextWithoutActions,
  nic: NicState,
  known: KnownHosts,
  neighbors: KnownHosts['hosts'],
): void {
  const { state } = context;
  const isOtherHost = otherHostFilter(context, state.nets[nic.net]!);
  const macs = new Set(Object.values(state.macs));
  const hosts: KnownHosts['hosts'] = [];
  for (const host of [...neighbors, ...known.hosts]) {
    if (host.mac === undefined) continue;
    if (hosts.length === HOSTS_MAX || macs.has(host.mac) || !isOtherHost(host.address)) continue;
    macs.add(host.mac);
    hosts.push(host);
  }
  // The host that was heard last is the most likely to answer, even if it has never talked to this node. It is not asked
  // alone, because the silence of such a host proves nothing.
  const { lastHeard } = known;
  if (lastHeard !== undefined && hosts.length > 0) {
    const index = hosts.findIndex(({ address }) => address === lastHeard);
    hosts.unshift(index < 0 ? { address: lastHeard } : hosts.splice(index, 1)[0]!);
  }
  known.hosts = hosts;
}

/** Returns whether silence now counts. A few hosts are asked twice, so that one lost frame decides nothing. */
export function hasAskedEnough({ hosts, asked }: KnownHosts): boolean {
  const needed = Math.max(hosts.length, Math.min(2 * hosts.length, REQUESTS_PER_ROUND));
  return (asked ?? 0) >= Math.min(needed, ROUNDS_MAX * REQUESTS_PER_ROUND);
}

/** Asks the hosts in turn, as far as the NIC's rate limit for such requests allows. */
export function askKnownHosts({ env, now, out }: HealthContext, nic: NicState, known: KnownHosts): void {
  const observed = env.host[nic.nic];
  if (observed === undefined) return;
  for (let left = known.hosts.length; left > 0 && now >= known.askAt && admitRequest(nic, 'urgent', now); left--) {
    const host = known.hosts.shift()!;
    known.hosts.push(host);
    const { address, mac } = host;
    const sender = (): string =>
      ownSenderAddress(env, observed.addresses, address) ?? unownedSenderAddress(env, address);
    const bytes =
      ipFamily(address) === 4
        ? arpRequest(observed.mac, sender(), address, mac)
        : buildTargetSolicitation(env.cluster, observed, address, mac);
    out.push({ kind: 'send-frame', nic: nic.nic, bytes });
    known.asked = (known.asked ?? 0) + 1;
    if (known.asked >= known.hosts.length && hasAskedEnough(known)) known.askAt = now + SLOW_INTERVAL_MS;
  }
}
