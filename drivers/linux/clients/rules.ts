/**
 * Defines the rules that count clients. They are an optional part of `inet baton`, because a table of their own would
 * need hooks that every packet of the host pays for. The gate passes them only packets that it has already admitted:
 * incoming ones before the host's firewall and destination NAT, and outgoing ones after the firewall and source NAT.
 * They drop nothing. The names of their sets and chains begin with `clients_`.
 *
 *   watched, ignored          the ports to count and the cluster's own addresses, which batond writes
 *   nics                      the network's interfaces, if the gate's list lacks one because it was renamed
 *   received, sent            the watched UDP ports, which batond writes too. A lookup counts the datagram on its own
 *                             processor, so a busy port writes to no shared memory.
 *   attempts, replies         a counter for each watched TCP port: SYN and SYN-ACK segments
 *   sampled, answered         the same for the SYN-ACK segments that were put into `offered`, and those acknowledged
 *   offered, completed        the next sequence number of each sampled client, and those that have arrived
 *   flows, acks               connections and their acknowledgment numbers. A second number is progress.
 *   active                    ports with progress, whose segments need no further inspection, and unwatched ports
 *                             that are in use
 *   probed                    the watched ports that another node of the cluster has tried
 *   recent                    the IP versions for which packets have added anything to read
 *
 * Every element that a packet adds has a timeout, and either belongs to a watched port or is subject to a rate limit.
 * No traffic can therefore fill a set.
 */

import type { Ms } from '../../../src/base/time.js';
import {
  dynamic,
  equal,
  isIn,
  isNotIn,
  meta,
  nicKey,
  hasTcpFlag,
  lacksTcpFlags,
  PROTOCOL,
  payload,
  plain,
  setOfAddresses,
  setOfNics,
  TYPE,
  typeOfKey,
  type IpFamily,
  type Rule,
} from '../gate/rule-parts.js';
import { NFT_META_KEY, NFT_PAYLOAD_BASE, type NftPayloadField } from '../netlink/nftables-expression.js';
import type { NftChain, NftSet } from '../netlink/nftables.js';

const PREFIX = 'clients_';

/** Returns the name of a set or chain, which is shared by both IP versions if `ip` is absent. */
export const clientsName = (name: string, ip?: IpFamily): string => `${PREFIX}${name}${ip?.version ?? ''}`;
export const belongsToClientRules = ({ name }: { name: string }): boolean => name.startsWith(PREFIX);

export const COUNTERS = ['attempts', 'replies', 'sampled', 'answered'] as const;
export type Counter = (typeof COUNTERS)[number];
/** The sets that count datagrams, and what their counts mean. */
export const DATAGRAM_COUNTERS = [
  { set: 'received', counter: 'attempts' },
  { set: 'sent', counter: 'replies' },
] as const;
type WrittenSet = 'watched' | 'received' | 'sent';

/**
 * How long an element outlasts its last update. A flow must expire before its acknowledgment number and no later than
 * the `active` element that it has caused, or else a retransmission would count as progress.
 */
export const TIMEOUT_MS = {
  attempts: 10_000,
  replies: 10_000,
  sampled: 10_000,
  answered: 10_000,
  offered: 2000,
  completed: 3000,
  flows: 2000,
  acks: 3000,
  active: 2000,
  probed: 2000,
  recent: 4000,
} as const satisfies Record<string, Ms>;
type DynamicSet = keyof typeof TIMEOUT_MS;

/** The number of elements that one rule may add in a second. */
const PER_SECOND = { offered: 200, flows: 1000, unwatched: 50 };
/** No set comes near this size. With a smaller one, the kernel would allocate all hash buckets and scan them every second. */
const ELEMENTS_MAX = 65_536;
/**
 * The size of the sets that batond writes, which exceeds the limits in `client-watcher.ts`.
 * With a size, the kernel chooses a fixed hash table, whose lookups are faster.
 */
const WRITTEN_MAX = 6000;

/** Each field of a concatenated key fills whole registers of this size. */
export const REGISTER_BYTES = 4;
const FIRST_REGISTER = 8;
const NUMBER_REGISTER = 12;
const TCP_NUMBER_OFFSET = { sequence: 4, acknowledgment: 8 };

const sourcePort = payload(NFT_PAYLOAD_BASE.transport, 0, 2);
const destinationPort = payload(NFT_PAYLOAD_BASE.transport, 2, 2);
const back: Rule = [{ do: 'return' }];

/** The expressions that load a key, and the register in which it starts. */
interface Key {
  load: Rule;
  from: number;
}

function keyOf(fields: readonly (NftPayloadField | IpFamily['protocol'])[], from = FIRST_REGISTER): Key {
  const load: Rule = [];
  let into = from;
  for (const field of fields) {
    load.push({ ...field, into });
    into += field.do === 'meta' ? 1 : Math.ceil(field.length / REGISTER_BYTES);
  }
  return { load, from };
}

/**
 * Returns a key that starts with a TCP sequence or acknowledgment number. nft(8) has no data type for those, and could
 * not load its own listing. The number therefore overwrites the packet mark, which nft lists instead, by a load that
 * starts one register earlier.
 */
function numberedKeyOf(number: keyof typeof TCP_NUMBER_OFFSET, fields: readonly NftPayloadField[]): Key {
  const offset = TCP_NUMBER_OFFSET[number] - REGISTER_BYTES;
  const load: Rule = [
    { do: 'meta', key: NFT_META_KEY.mark, into: NUMBER_REGISTER },
    { ...payload(NFT_PAYLOAD_BASE.transport, offset, 2 * REGISTER_BYTES), into: NUMBER_REGISTER - 1 },
    ...keyOf(fields, NUMBER_REGISTER + 1).load,
  ];
  return { load, from: NUMBER_REGISTER };
}

export const limitTo = (perSecond: number): Rule => [{ do: 'limit', perSecond }];

/** What the rules depend on, apart from the elements of their sets. */
export interface ClientRuleLayout {
  /** The families that have a virtual IP. */
  families: readonly IpFamily[];
  /** The interface of the virtual IPs if there is only one, because a comparison costs less than a lookup. */
  onlyNic: string | undefined;
  /** All interfaces of the virtual IPs, if they are more than the gate lists. */
  nics?: readonly string[];
}

function chainsOfFamily(ip: IpFamily, { onlyNic, nics }: ClientRuleLayout): NftChain[] {
  const nameOf = (set: string): string => clientsName(set, ip);
  const lookUp = (set: string, { load, from }: Key, not: boolean): Rule => [
    ...load,
    { do: 'lookup', set: nameOf(set), not, from },
  ];
  const has = (set: DynamicSet | WrittenSet, key: Key): Rule => lookUp(set, key, false);
  const lacks = (set: DynamicSet | WrittenSet, key: Key): Rule => lookUp(set, key, true);
  const add = (set: DynamicSet, { load, from }: Key): Rule => [
    ...load,
    { do: 'remember', set: nameOf(set), forMs: TIMEOUT_MS[set], from, counts: COUNTERS.some((it) => it === set) },
  ];
  const goTo = (chain: string): Rule => [{ do: 'goto', chain: nameOf(chain) }];
  const ofTcp: Rule = [ip.protocol, equal(PROTOCOL.tcp)];
  const ofUdp: Rule = [ip.protocol, equal(PROTOCOL.udp)];
  const isNetworkNic =
    onlyNic === undefined ? isIn(nics ? clientsName('nics') : 'nic') : equal(nicKey(onlyNic).toString('hex'));
  const fromNetwork: Rule = [meta(NFT_META_KEY.inNic), isNetworkNic];
  const fromNode: Rule = [ip.source, isIn(nameOf('ignored')), ...fromNetwork];
  const fromClient: Rule = [...fromNetwork, ip.source, isNotIn(nameOf('ignored'))];
  const toClient: Rule = [meta(NFT_META_KEY.outNic), isNetworkNic, ip.destination, isNotIn(nameOf('ignored'))];
  const markRecent: Rule = [
    meta(NFT_META_KEY.nfproto),
    { do: 'remember', set: clientsName('recent'), forMs: TIMEOUT_MS.recent },
  ];
  const markActive = (port: Key): Rule => [...add('active', port), ...markRecent];

  const asked = keyOf([ip.destination, ip.protocol, destinationPort]);
  const replying = keyOf([ip.source, ip.protocol, sourcePort]);
  const flowFields = [ip.source, ip.destination, sourcePort, destinationPort];
  const flow = keyOf(flowFields);
  const ack = numberedKeyOf('acknowledgment', flowFields);
  // A SYN-ACK acknowledges the sequence number that the client's next segment has.
  const offer = numberedKeyOf('acknowledgment', [destinationPort, sourcePort]);
  const completion = numberedKeyOf('sequence', [sourcePort, destinationPort]);
  // nft(8) can name the fields of a header only in a rule that matches its protocol.
  const ofFamily = (...rules: Rule[]): Rule[] => rules.map((rule) => [...ip.inInet, ...rule]);

  const recordProbe = [...fromNode, ...has('watched', asked), ...add('probed', asked)];

  return Object.entries<Rule[]>({
    in: [
      [...ofUdp, ...ip.inInet, ...fromClient, ...has('received', keyOf([ip.destination, destinationPort])), ...back],
      [...lacksTcpFlags('synAndReset'), ...ofTcp, ...goTo('segment')],
      [...hasTcpFlag('syn'), ...lacksTcpFlags('ack'), ...ofTcp, ...goTo('attempt')],
      [...ofUdp, ...ip.inInet, ...recordProbe],
    ],
    out: [
      [...ofUdp, ...ip.inInet, ...toClient, ...has('sent', keyOf([ip.source, sourcePort])), ...back],
      [
        ...hasTcpFlag('syn'),
        ...hasTcpFlag('ack'),
        ...ofTcp,
        ...ip.inInet,
        ...has('watched', replying),
        ...toClient,
        ...goTo('reply'),
      ],
      [...ofUdp, ...goTo('unwatched_reply')],
    ],
    segment: [
      [...has('offered', completion), ...lacks('completed', completion), ...hasTcpFlag('ack'), ...goTo('handshake')],
      ...ofFamily([...lacks('active', asked), ...hasTcpFlag('ack'), ...fromClient, ...goTo('progress')]),
    ],
    progress: ofFamily(
      [...lacks('watched', asked), ...limitTo(PER_SECOND.unwatched), ...markActive(asked)],
      [...lacks('watched', asked), ...back],
      [...has('flows', flow), ...lacks('acks', ack), ...markActive(asked)],
      [...lacks('flows', flow), ...limitTo(PER_SECOND.flows), ...add('acks', ack), ...add('flows', flow)],
    ),
    handshake: ofFamily([
      ...has('watched', asked),
      ...add('completed', completion),
      ...add('answered', asked),
      ...markActive(asked),
    ]),
    attempt: ofFamily(
      [...has('watched', asked), ...fromClient, ...add('attempts', asked), ...markRecent, ...back],
      recordProbe,
    ),
    reply: ofFamily([
      ...add('replies', replying),
      ...markRecent,
      ...limitTo(PER_SECOND.offered),
      ...add('offered', offer),
      ...add('sampled', replying),
    ]),
    unwatched_reply: ofFamily([
      ...lacks('active', replying),
      ...toClient,
      ...limitTo(PER_SECOND.unwatched),
      ...markActive(replying),
    ]),
  }).map(([name, rules]) => ({ name: nameOf(name), rules }));
}

function setsOfFamily(ip: IpFamily): NftSet[] {
  const { addressType: address } = ip;
  const setOf = (name: string, types: number[]): NftSet => {
    const bytes = types.reduce((sum, type) => sum + (type === address ? ip.addressBytes : REGISTER_BYTES), 0);
    return plain(clientsName(name, ip), typeOfKey(...types), bytes);
  };
  const port = [address, TYPE.protocol, TYPE.port];
  const flow = [address, address, TYPE.port, TYPE.port];
  const filledByRules = [
    ...[...COUNTERS, 'active', 'probed'].map((name) => setOf(name, port)),
    ...['offered', 'completed'].map((name) => setOf(name, [TYPE.mark, TYPE.port, TYPE.port])),
    setOf('flows', flow),
    setOf('acks', [TYPE.mark, ...flow]),
  ];
  const written = [
    setOf('watched', port),
    ...DATAGRAM_COUNTERS.map(({ set }) => ({ ...setOf(set, [address, TYPE.port]), counts: true })),
    setOfAddresses(clientsName('ignored', ip), ip),
  ];
  return [
    ...written.map((set) => ({ ...set, size: WRITTEN_MAX })),
    ...filledByRules.map((set) => dynamic(set, ELEMENTS_MAX)),
  ];
}

export function clientRules(layout: ClientRuleLayout): { sets: NftSet[]; chains: NftChain[] } {
  const { families, nics } = layout;
  const recent = dynamic(plain(clientsName('recent'), TYPE.family, 1), ELEMENTS_MAX);
  return {
    sets: [recent, ...(nics ? [setOfNics(clientsName('nics'))] : []), ...families.flatMap(setsOfFamily)],
    chains: families.flatMap((ip) => chainsOfFamily(ip, layout)),
  };
}

/** Returns the verdict with which the gate passes on a packet that it has admitted. */
export const goToCounters = (direction: 'in' | 'out', ip: IpFamily): Rule => [
  { do: 'goto', chain: clientsName(direction, ip) },
];
