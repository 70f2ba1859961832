/**
 * Defines the gate's nftables rules (rule G1). Packets are dropped if one of the following fields is a floating address
 * that is not in `held`, or if the lease has no element for their protocol:
 *
 *   arp baton    output           sender
 *   inet baton   prerouting -400  destination, if it is an address of this host
 *                output     -400  source, and target of a neighbor advertisement. Without a lease, all output of baton's
 *                                 macvlans is dropped too, because multicast reports would move the MAC back to this port.
 *                postrouting 400  source after NAT, if the packet leaves by a NIC in `nic` and is not in `passing`. Replies
 *                                 of a service behind DNAT, local or remote, have a different source until this hook.
 *
 * The destination of outgoing packets and the source of incoming packets are never checked, because a standby node may
 * be a client of the active node, and so may a host that it routes, bridges or translates for. The active node's
 * replies to such hosts also leave by the networks' NICs. Unlike packets that this host translated, they already had
 * the floating source on arrival, so this chain records them and drops nothing:
 *
 *   inet baton   forward    -400  adds flows with a floating source to the `passing` sets
 *
 * An LVS real server answers on behalf of the active node, with the address on `lo` or another interface that does not
 * announce it. Such addresses are in the `real` sets as long as they are on none of the networks' NICs
 * (`real-server.ts`). Their packets pass, but ARP and neighbor advertisements do not.
 *
 * The kernel completes TCP handshakes on the probe ports of a hung daemon, which a load balancer would take for health.
 * Without a lease, the output hook therefore drops SYN-ACK segments from the ports in `probe`.
 *
 * During a relayed move, some IP packets pass although their address is not in `held` (`relay-exemptions.ts`).
 *
 * Conntrack could provide the same information, but a conntrack rule would enable it for every packet on a host that
 * may not need it, and IPVS translates without it.
 */
import { MACVLAN_PREFIX } from '../../../src/core/wire/macvlan.js';
import { ipTextToBytes } from '../netlink/address-text.js';
import {
  addElements,
  flushRules,
  flushSet,
  newChain,
  newRule,
  newSet,
  newTable,
  type NftChain,
  type NftMessage,
  type NftSet,
  type NftTable,
} from '../netlink/nftables.js';
import {
  NFT_META_KEY,
  nftUserDataForPayloadSet,
  nftUserDataForIfnameSet,
  type NftExpression,
  type NftPayloadField,
} from '../netlink/nftables-expression.js';
import { EXEMPTION_CHAINS, EXEMPTION_SETS, jumpToExemptions } from './relay-exemptions.js';
import {
  drop,
  dynamic,
  equal,
  field,
  flow4,
  flow6,
  ICMP6_TYPE,
  IPV4,
  IPV6,
  isIn,
  isNotIn,
  LEASE_SET,
  meta,
  ofIcmp6,
  ofIp,
  ofIp6,
  ofTcp,
  plain,
  setOfFlows,
  TCP_FLAG,
  tcpFlags,
  timed,
  TYPE,
} from './rule-parts.js';

export interface GateTableContents {
  sets: readonly NftSet[];
  chains: readonly NftChain[];
}

export type GateTable = NftTable & GateTableContents;

const HOOK = { arpOutput: 1, inetPrerouting: 0, inetForward: 2, inetOutput: 3, inetPostrouting: 4 } as const;
/**
 * The key length of the expiring set element (token) that guards a lease write. The key has the MAC address type,
 * because nft(8) can reload a listed ruleset only if it knows all types.
 */
export const GATE_TOKEN_KEY_BYTES = 6;
/** The length of an interface name key (IFNAMSIZ). Names are padded with zeros. */
const NIC_NAME_BYTES = 16;

/**
 * How long a forwarded flow stays in the `passing` set, which exempts it from the source address check. This covers the
 * time from the forward hook to the end of the postrouting hook, even if a program inspects the packet in between.
 */
const PASSING_MS = 1000;
/**
 * The maximum number of forwarded flows that the `passing` set exempts from the source address check. Replies of
 * further flows are dropped, so that forged packets cannot exhaust memory.
 */
const PASSING_MAX = 65_536;

/** RTN_LOCAL in host byte order, because it is compared with a value that the kernel puts into a register. */
const RTN_LOCAL = Buffer.from(Uint32Array.of(2).buffer).toString('hex');

/** The suffix of the nftables sets that an address field is looked up in, such as the 4 in `floating4` and `held4`. */
type SetSuffix = 4 | 6 | '6raw';

/**
 * Returns two rules that drop a packet with a floating address in this field: one if this node does not hold the
 * address, and one if it has no lease. `ifNotHeld` replaces the verdict of the first rule.
 */
function dropUnlessLeased(
  before: NftExpression[],
  address: NftPayloadField,
  keys: SetSuffix,
  after: NftExpression[] = [],
  ifNotHeld: NftExpression[] = drop,
): NftExpression[][] {
  const concerned = [...before, address, isIn(`floating${keys}`)];
  return [
    [...concerned, address, isNotIn(`held${keys}`), ...after, ...ifNotHeld],
    [...concerned, meta(NFT_META_KEY.protocol), isNotIn('lease'), ...after, ...drop],
  ];
}

/** Matches only if this host is not a load balancer's real server for the address. */
const unlessReal = (address: NftPayloadField, keys: 4 | 6): NftExpression[] => [address, isNotIn(`real${keys}`)];

/**
 * Matches neighbor advertisements. A saved firewall is loaded atomically, so nft(8) must be able to reload what it
 * lists. The advertisement's target field has no name in nft 1.0.6, but in 1.1.3 it has a name and a different key
 * type. If it is matched before the protocol is known, neither version names it.
 */
const ofAdvertisement = [...ofIp6, field.icmpType, equal(ICMP6_TYPE.advertisement)];
const byMacvlan = [meta(NFT_META_KEY.outNic), equal(Buffer.from(MACVLAN_PREFIX).toString('hex'))];
const acceptsProbe = [
  ...ofTcp,
  field.sourcePort,
  isIn('probe'),
  ...tcpFlags(TCP_FLAG.synAndAck),
  equal(TCP_FLAG.synAndAck),
];
const toNets = [meta(NFT_META_KEY.outNic), isIn('nic')];
const remember = (set: string): NftExpression => ({ do: 'remember', set, forMs: PASSING_MS });
const toThisHost: NftExpression[] = [{ do: 'type-of-destination' }, equal(RTN_LOCAL)];

const sets4 = [plain('floating4', TYPE.ipv4, 4), plain('held4', TYPE.ipv4, 4), LEASE_SET];
const nameless = (name: string): NftSet => ({
  ...plain(name, TYPE.integer, 16),
  userData: nftUserDataForPayloadSet(field.target),
});
const sets6 = [plain('floating6', TYPE.ipv6, 16), plain('held6', TYPE.ipv6, 16)];
const setsOfTargets = [nameless('floating6raw'), nameless('held6raw')];
const setsOfReal = [plain('real4', TYPE.ipv4, 4), plain('real6', TYPE.ipv6, 16)];
const setsOfPassing = [setOfFlows('passing4', IPV4), setOfFlows('passing6', IPV6)].map((set) =>
  dynamic(set, PASSING_MAX),
);
const setOfNics: NftSet = { ...plain('nic', TYPE.nicName, NIC_NAME_BYTES), userData: nftUserDataForIfnameSet() };

export const ARP_GATE_TABLE: GateTable = {
  family: 'arp',
  name: 'baton',
  sets: sets4,
  chains: [{ name: 'out', hook: HOOK.arpOutput, priority: 0, rules: dropUnlessLeased([], field.senderOfArp, 4) }],
};

export const INET_GATE_TABLE: GateTable = {
  family: 'inet',
  name: 'baton',
  sets: [
    ...sets4,
    ...sets6,
    ...setsOfTargets,
    ...setsOfReal,
    ...setsOfPassing,
    ...EXEMPTION_SETS,
    setOfNics,
    plain('probe', TYPE.port, 2),
    timed('token', TYPE.mac, GATE_TOKEN_KEY_BYTES),
  ],
  chains: [
    {
      name: 'in',
      hook: HOOK.inetPrerouting,
      priority: -400,
      rules: [
        ...dropUnlessLeased(
          ofIp,
          field.destination4,
          4,
          [...unlessReal(field.destination4, 4), ...toThisHost],
          jumpToExemptions('in'),
        ),
        ...dropUnlessLeased(
          ofIp6,
          field.destination6,
          6,
          [...unlessReal(field.destination6, 6), ...toThisHost],
          jumpToExemptions('in'),
        ),
      ],
    },
    {
      name: 'through',
      hook: HOOK.inetForward,
      // This priority runs before IPVS translates the replies of a server behind this host.
      priority: -400,
      rules: [
        [...ofIp, field.source4, isIn('floating4'), ...flow4, remember('passing4')],
        [...ofIp6, field.source6, isIn('floating6'), ...flow6, remember('passing6')],
      ],
    },
    {
      name: 'out',
      hook: HOOK.inetOutput,
      priority: -400,
      rules: [
        ...dropUnlessLeased(ofIp, field.source4, 4, unlessReal(field.source4, 4), jumpToExemptions('out')),
        ...dropUnlessLeased(ofIp6, field.source6, 6, unlessReal(field.source6, 6), jumpToExemptions('out')),
        ...dropUnlessLeased(ofAdvertisement, field.target, '6raw', ofIcmp6),
        [...byMacvlan, meta(NFT_META_KEY.protocol), isNotIn('lease'), ...drop],
        [...acceptsProbe, meta(NFT_META_KEY.protocol), isNotIn('lease'), ...drop],
      ],
    },
    {
      name: 'post',
      hook: HOOK.inetPostrouting,
      // This priority runs after source NAT (NF_IP_PRI_NAT_SRC, 100).
      priority: 400,
      rules: [
        ...dropUnlessLeased(
          ofIp,
          field.source4,
          4,
          [...unlessReal(field.source4, 4), ...toNets, ...flow4, isNotIn('passing4')],
          jumpToExemptions('out'),
        ),
        ...dropUnlessLeased(
          ofIp6,
          field.source6,
          6,
          [...unlessReal(field.source6, 6), ...toNets, ...flow6, isNotIn('passing6')],
          jumpToExemptions('out'),
        ),
      ],
    },
    ...EXEMPTION_CHAINS,
  ],
};

export const GATE_TABLES = [ARP_GATE_TABLE, INET_GATE_TABLE] as const;

/**
 * The gate's lists from the configuration file: all floating addresses, this node's NICs on which they may be used, and
 * the probe ports as decimal numbers.
 */
export type GateConfigLists = Record<'floating' | 'nic' | 'probe', readonly string[]>;
/**
 * The name of one of the address or NIC lists that the rules look up. Each list is stored in one or more nftables sets,
 * which are written together.
 */
export type GateListName = keyof GateConfigLists | 'held' | 'real';

/**
 * Returns the sets in both tables that store this list, with the addresses or NICs encoded as keys. Invalid addresses
 * are skipped.
 */
export function nftSetsForGateList(
  list: GateListName,
  names: readonly string[],
): { table: NftTable; set: string; keys: Buffer[] }[] {
  if (list === 'nic') return [{ table: INET_GATE_TABLE, set: list, keys: names.map(nicKey) }];
  if (list === 'probe') return [{ table: INET_GATE_TABLE, set: list, keys: names.map(portKey) }];
  const all = names.flatMap((address) => ipTextToBytes(address) ?? []);
  const [ip, ip6] = [4, 16].map((bytes) => all.filter(({ length }) => length === bytes)) as [Buffer[], Buffer[]];
  const ofPackets = [
    { table: INET_GATE_TABLE, set: `${list}4`, keys: ip },
    { table: INET_GATE_TABLE, set: `${list}6`, keys: ip6 },
  ];
  if (list === 'real') return ofPackets;
  return [
    { table: ARP_GATE_TABLE, set: `${list}4`, keys: ip },
    ...ofPackets,
    { table: INET_GATE_TABLE, set: `${list}6raw`, keys: ip6 },
  ];
}

function nicKey(name: string): Buffer {
  const key = Buffer.alloc(NIC_NAME_BYTES);
  key.write(name);
  return key;
}

function portKey(port: string): Buffer {
  const key = Buffer.alloc(2);
  key.writeUInt16BE(Number(port));
  return key;
}

export function nicNameFromSetKey(key: Buffer): string {
  return key.toString('utf8').replace(/\0+$/, '');
}

export function addToGateList(list: GateListName, names: readonly string[]): NftMessage[] {
  return nftSetsForGateList(list, names).flatMap(({ table, set, keys }) =>
    addElements(
      table,
      set,
      keys.map((key) => ({ key })),
    ),
  );
}

export const flushGateList = (list: GateListName): NftMessage[] =>
  nftSetsForGateList(list, []).map(({ table, set }) => flushSet(table, set));

/**
 * Returns the messages that create both nftables tables, with all floating addresses blocked. The tables must not exist
 * yet.
 */
export function createGateTables({ floating, nic, probe }: GateConfigLists, tableFlags: number): NftMessage[] {
  return [
    ...GATE_TABLES.flatMap((table) => [
      newTable(table, tableFlags),
      ...table.sets.map((set, i) => newSet(table, set, i + 1)),
    ]),
    ...addToGateList('floating', floating),
    ...addToGateList('nic', nic),
    ...addToGateList('probe', probe),
    ...GATE_TABLES.flatMap((table) => [...table.chains.map((chain) => newChain(table, chain)), ...ruleMessages(table)]),
  ];
}

/**
 * Returns the messages that add the missing sets and chains to an existing table and rewrite its rules. The sets keep
 * their elements, so a lease continues.
 */
export function repairGateTable(table: GateTable, { sets, chains }: GateTableContents): NftMessage[] {
  return [
    ...sets.map((set, i) => newSet(table, set, i + 1)),
    ...chains.map((chain) => newChain(table, chain)),
    flushRules(table),
    ...ruleMessages(table),
  ];
}

function ruleMessages(table: GateTable): NftMessage[] {
  return table.chains.flatMap(({ name, rules }) => rules.map((rule) => newRule(table, name, rule)));
}
