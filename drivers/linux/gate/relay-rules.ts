/**
 * Defines the table `netdev baton`, which passes frames between the two nodes of a relayed move (rules M2, M5, M6). It
 * exists only while a move needs it, and does nothing without the lease. Each interface has an ingress chain, which
 * selects a further chain by the destination address. Moves with the same step and peer share that chain, so the number
 * of rules does not grow with the number of packages. Drains use these sets of TCP connections:
 *
 *   kept       source        connections with a socket on this node, written by batond (`drain.ts`)
 *   recent     source        connections seen shortly before the flip, which `kept` may not contain yet
 *   relayed    source        connections that began after the flip. They may reuse the ports of a kept connection.
 *   accepted   destination   connections of this node, which need no detour through the source node
 *
 * A rule stops when it cannot add to a full set, so no rule both records a connection and decides about a frame.
 */
import type { Ms } from '../../../src/core/input.js';
import type { GateRelay } from '../../../src/core/relay.js';
import { ipTextToBytes, macTextToBytes } from '../netlink/address-text.js';
import type { NftChain, NftSet, NftTable } from '../netlink/nftables.js';
import { NFT_META_KEY, type NftExpression } from '../netlink/nftables-expression.js';
import {
  dynamic,
  equal,
  field,
  ICMP6_TYPE,
  IP_FAMILIES,
  IPV6,
  isIn,
  isNotIn,
  meta,
  ofEthernet,
  ofIcmp6Type,
  ofTcp,
  setOfAddresses,
  setOfFlows,
  TCP_FLAG,
  tcpFlags,
  unequal,
  type IpFamily,
  type Rule,
} from './rule-parts.js';

export const RELAY_TABLE: NftTable = { family: 'netdev', name: 'baton' };

const INGRESS = { hook: 0, priority: -400 } as const;
const PACKET_HOST = '00';
const MAC_BYTES = 6;
/** This covers the time from the flip until batond has listed the sockets again. */
const RECENT_MS: Ms = 10_000;
const CACHED_MS: Ms = 60_000;
/** The size of each set that rules add connections to, so that forged packets cannot exhaust memory. */
export const CACHED_FLOWS_MAX = 262_144;

export interface RelayTableContents {
  /** The sets other than `lease`, by name. `keys` are the elements of a set of addresses. */
  sets: Map<string, { set: NftSet; keys: Buffer[] }>;
  chains: Map<string, NftChain>;
}

export interface RelayTableOptions {
  /** Returns the number that stands for an interface or a group of moves in the names of sets and chains. */
  numberOf: (key: string) => number;
  /** Returns the number of the sets that record this move's connections. */
  generationOf: (id: string) => number;
  cachedFlowsMax: number;
}

type FlowSet = 'kept' | 'recent' | 'relayed' | 'accepted';

export const flowSetName = (set: FlowSet, ip: IpFamily, generation: number): string =>
  `${set}${ip.version}_${generation}`;

/** Caches the parsed addresses, because one write looks each of them up for several sets. */
const keysByAddress = new Map<string, Buffer | null>();
const CACHED_ADDRESSES_MAX = 8192;

/** Encodes those of the addresses that belong to the family. */
export function addressKeys(addresses: readonly string[], ip: IpFamily): Buffer[] {
  if (keysByAddress.size > CACHED_ADDRESSES_MAX) keysByAddress.clear();
  const keys: Buffer[] = [];
  for (const address of addresses) {
    if (!keysByAddress.has(address)) keysByAddress.set(address, ipTextToBytes(address));
    const key = keysByAddress.get(address);
    if (key?.length === ip.addressBytes) keys.push(key);
  }
  return keys;
}

/** Throws a RangeError unless the text is an Ethernet address. */
export function macKey(text: string): Buffer {
  const bytes = macTextToBytes(text);
  if (bytes?.length !== MAC_BYTES) throw new RangeError(`"${text}" is not an Ethernet address`);
  return bytes;
}

export function flowSetsOf({ step, drains }: GateRelay): FlowSet[] {
  if (step === 'tracking') return ['kept', 'recent'];
  if (!drains) return [];
  return step === 'forwarding' ? ['kept', 'recent', 'relayed'] : ['accepted'];
}

const accept: NftExpression = { do: 'accept' };

function rulesOf(relay: GateRelay, ip: IpFamily, nameOf: (set: FlowSet) => string): Rule[] {
  const [mac, peerMac] = [relay.mac, relay.peerMac].map((text) => macKey(text).toString('hex')) as [string, string];
  const writeMac = (offset: number, bytes: string): Rule => [
    { do: 'constant', bytes },
    { do: 'write-link-header', offset, length: MAC_BYTES },
  ];
  const toPeer = (how: 'fwd' | 'dup'): Rule => [
    ...writeMac(0, peerMac),
    ...writeMac(MAC_BYTES, mac),
    meta(NFT_META_KEY.inIndex),
    { do: how },
  ];
  const forward: Rule = [{ do: 'count' }, ...toPeer('fwd')];
  const fromPeer = [...ofEthernet, field.sourceMac, equal(peerMac)];
  const tcp = [...ip.inNetdev, ...ofTcp];
  const flowIn = (set: FlowSet): Rule => [...tcp, ...ip.flow, isIn(nameOf(set))];
  const record = (set: FlowSet, forMs = CACHED_MS): Rule => [...ip.flow, { do: 'remember', set: nameOf(set), forMs }];
  const ifIpv6 = (type: string): Rule[] => (ip === IPV6 ? [[...ip.inNetdev, ...ofIcmp6Type(type)]] : []);
  // Either node may have the connection that an error is about, or may have asked for a neighbor advertisement.
  const forBoth = [[...ip.inNetdev, ...ip.tooBig], ...ifIpv6(ICMP6_TYPE.advertisement)];
  const shareWithPeer = forBoth.map((match) => [...match, ...toPeer('dup'), ...writeMac(0, mac), accept]);

  if (relay.step === 'tracking') return [[...tcp, ...record('recent', RECENT_MS)]];
  if (relay.step !== 'forwarding') {
    const syn = [...tcp, ...tcpFlags(TCP_FLAG.syn), equal(TCP_FLAG.syn)];
    return [
      ...recordAnd([accept], [...fromPeer, ...tcp], record('accepted')),
      [...fromPeer, accept],
      ...recordAnd([accept], flowIn('accepted'), record('accepted')),
      ...recordAnd([accept], syn, record('accepted')),
      [...tcp, ...forward],
      ...shareWithPeer,
    ];
  }
  // A neighbor solicitation is not forwarded, because the answer would confirm this node's MAC address to the sender.
  const solicitations = ifIpv6(ICMP6_TYPE.solicitation).map((match) => [...match, accept]);
  if (!relay.drains) return [...solicitations, [...fromPeer, accept], forward];
  const syn = [...tcp, ...tcpFlags(TCP_FLAG.synAndAck), equal(TCP_FLAG.syn)];
  return [
    ...recordAnd(forward, syn, record('relayed')),
    ...recordAnd(forward, flowIn('relayed'), record('relayed')),
    [...flowIn('kept'), accept],
    [...flowIn('recent'), accept],
    ...solicitations,
    ...forBoth.map((match) => [...fromPeer, ...match, accept]),
    ...shareWithPeer,
    forward,
  ];
}

const recordAnd = (decision: Rule, match: Rule, record: Rule): Rule[] => [
  [...match, ...record],
  [...match, ...decision],
];

/** Merges the relays that can share a chain, and omits those that need no rules in this table. */
function groupRelays(relays: readonly GateRelay[], generationOf: (id: string) => number): Map<string, GateRelay> {
  const groups = new Map<string, GateRelay>();
  for (const relay of relays) {
    const flowSets = flowSetsOf(relay);
    if (flowSets.length === 0 && relay.step !== 'forwarding') continue;
    // Two steps have the same rules if they use the same sets.
    const generation = flowSets.length > 0 ? generationOf(relay.id) : 0;
    const key = [...flowSets, generation, relay.nic, relay.mac, relay.peerMac].join(' ');
    if (!groups.has(key)) groups.set(key, { ...relay, addresses: [] });
    groups.get(key)!.addresses.push(...relay.addresses);
  }
  return groups;
}

/** Returns the sets and chains that these relays need. Without chains, no table is needed. */
export function relayTableContents(
  relays: readonly GateRelay[],
  { numberOf, generationOf, cachedFlowsMax }: RelayTableOptions,
): RelayTableContents {
  const { sets, chains }: RelayTableContents = { sets: new Map(), chains: new Map() };
  const ingressOf = (device: string): NftChain => {
    const name = `in_${numberOf(`interface ${device}`)}`;
    const rules = [
      [meta(NFT_META_KEY.packetType), unequal(PACKET_HOST), accept],
      [meta(NFT_META_KEY.protocol), isNotIn('lease'), accept],
    ];
    if (!chains.has(name)) chains.set(name, { name, ...INGRESS, device, rules });
    return chains.get(name)!;
  };
  for (const [key, relay] of groupRelays(relays, generationOf))
    for (const ip of IP_FAMILIES) {
      const keys = addressKeys(relay.addresses, ip);
      if (keys.length === 0) continue;
      const nameOf = (set: FlowSet): string => flowSetName(set, ip, generationOf(relay.id));
      for (const kind of flowSetsOf(relay)) {
        const set = setOfFlows(nameOf(kind), ip);
        sets.set(set.name, { set: kind === 'kept' ? set : dynamic(set, cachedFlowsMax), keys: [] });
      }
      const [addresses, chain] = [`addresses${ip.version}_${numberOf(key)}`, `relay${ip.version}_${numberOf(key)}`];
      sets.set(addresses, { set: setOfAddresses(addresses, ip), keys });
      chains.set(chain, { name: chain, rules: rulesOf(relay, ip, nameOf) });
      ingressOf(relay.nic).rules.push([...ip.inNetdev, ip.destination, isIn(addresses), { do: 'goto', chain }]);
    }
  return { sets, chains };
}
