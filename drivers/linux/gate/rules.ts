/**
 * The gate as nf_tables has it (rule G1): for every floating address that is not in `held`, or while the
 * lease has no element of its protocol, these are dropped:
 *
 *   arp baton    output           sender
 *   inet baton   prerouting -400  destination, where it is an address of this host
 *                output     -400  source, and target of a neighbour advertisement; without lease all that leaves by a macvlan
 *                                 of baton's: what the kernel tells routers of groups would move its MAC back to this port
 *                postrouting 400  source, as address translation left it, where it leaves by a NIC of `nic` and did not pass
 *                                 through: what a service behind DNAT goes on sending, on this host or beyond it, has
 *                                 another one until then
 *
 * Never the destination of what is sent, nor the source of what comes in: a node may be a client of the holder, and so may a
 * machine that it routes, bridges or translates for. The holder's answers to those leave by NICs of the nets, too. They had
 * the floating source when they came, what this host translated had not. So this remembers them, dropping nothing:
 *
 *   inet baton   forward    -400  flow of what has a floating source, in the sets `passing`
 *
 * A real server of LVS answers in the holder's name, by the address on `lo` or another NIC that tells nobody of it. Such addresses
 * are in the sets `real` while they are on none of the nets' NICs (`real-server.ts`): packets pass, ARP and advertisements do not.
 *
 * Conntrack would know as much, but a rule that asks it turns it on for every packet of a host that may do well without; and
 * IPVS translates without it.
 */
import { MACVLAN_PREFIX } from '../../../src/frame/macvlan.js';
import { addressBytes } from '../netlink/address-text.js';
import {
  addElements,
  flushRules,
  flushSet,
  newChain,
  newRule,
  newSet,
  newTable,
  NFT_SET_EVAL,
  NFT_SET_TIMEOUT,
  type Chain,
  type Draft,
  type Set,
  type Table,
} from '../netlink/nftables.js';
import { BASE, META, typeOfField, typeOfNames, type Expression, type Field } from '../netlink/nftables-expression.js';

export interface Parts {
  sets: readonly Set[];
  chains: readonly Chain[];
}

export type GateTable = Table & Parts;

/** EtherTypes, in network byte order: elements of the sets `lease`. */
export const PROTOCOL = {
  arp: Buffer.from('0806', 'hex'),
  ip: Buffer.from('0800', 'hex'),
  ip6: Buffer.from('86dd', 'hex'),
};

/** Numbers of nft(8)'s data types, which it needs to list a set. */
const TYPE = { integer: 4, ipv4: 7, ipv6: 8, mac: 9, etherType: 10, port: 13, nicName: 41 } as const;
/** How nft(8) numbers a key of several fields. */
const typeOfKey = (...types: number[]): number => types.reduce((all, type) => (all << 6) | type, 0);
const HOOK = { arpOutput: 1, inetPrerouting: 0, inetForward: 2, inetOutput: 3, inetPostrouting: 4 } as const;
/** The key of a token looks like a MAC, for nft(8) can read back a list only with types that it knows. */
export const TOKEN_BYTES = 6;
/** IFNAMSIZ: a name is padded with zeros. */
const NIC_NAME_BYTES = 16;

/** From the forward hook to the end of the postrouting hook, also where a program looks at the packet between them. */
const PASSING_MS = 1000;
/** Flows in that time. Of more the answers are lost, and nobody can fill the memory with forged ones. */
const PASSING_MAX = 65_536;

/** Offsets into the headers: RFC 791, RFC 8200, RFC 826 (Ethernet and IPv4), RFC 4861 section 4.4. */
const field = {
  senderOfArp: payload(BASE.network, 14, 4),
  source4: payload(BASE.network, 12, 4),
  destination4: payload(BASE.network, 16, 4),
  source6: payload(BASE.network, 8, 16),
  destination6: payload(BASE.network, 24, 16),
  icmpType: payload(BASE.transport, 0, 1),
  target: payload(BASE.transport, 8, 16),
};
/**
 * Both addresses and ports, the latter whatever a protocol has there: a client may have one connection with the holder, and an
 * old one with a service behind this host. The registers are those that nft(8) takes.
 */
const flow4: Expression[] = [
  field.source4,
  { ...field.destination4, into: 9 },
  { ...payload(BASE.transport, 0, 2), into: 10 },
  { ...payload(BASE.transport, 2, 2), into: 11 },
];
const flow6: Expression[] = [
  field.source6,
  { ...field.destination6, into: 2 },
  { ...payload(BASE.transport, 0, 2), into: 3 },
  { ...payload(BASE.transport, 2, 2), into: 17 },
];
const NFPROTO = { ip: '02', ip6: '0a' } as const;
const IPPROTO_ICMPV6 = '3a';
const NEIGHBOUR_ADVERTISEMENT = '88';
/** RTN_LOCAL as a number of this machine: it is compared with what the kernel puts into a register. */
const RTN_LOCAL = Buffer.from(Uint32Array.of(2).buffer).toString('hex');

function payload(base: number, offset: number, length: number): Field {
  return { do: 'payload', base, offset, length };
}

const meta = (key: number): Expression => ({ do: 'meta', key });
const equal = (bytes: string): Expression => ({ do: 'equal', bytes });
const isIn = (set: string): Expression => ({ do: 'lookup', set, not: false });
const isNotIn = (set: string): Expression => ({ do: 'lookup', set, not: true });
const drop: Expression[] = [{ do: 'count' }, { do: 'drop' }];

/** Which sets have the keys of a field: `floating4` and `held4`, and so on. */
type Keys = 4 | 6 | '6raw';

/** The two rules about one field: not held, and no lease. */
function shut(before: Expression[], address: Field, keys: Keys, after: Expression[] = []): Expression[][] {
  const concerned = [...before, address, isIn(`floating${keys}`)];
  return [
    [...concerned, address, isNotIn(`held${keys}`), ...after, ...drop],
    [...concerned, meta(META.protocol), isNotIn('lease'), ...after, ...drop],
  ];
}

/** Not where this host is a real server for it. */
const unlessReal = (address: Field, keys: 4 | 6): Expression[] => [address, isNotIn(`real${keys}`)];

const ofIp = [meta(META.nfproto), equal(NFPROTO.ip)];
const ofIp6 = [meta(META.nfproto), equal(NFPROTO.ip6)];
/**
 * A saved firewall is loaded whole or not at all, so nft(8) must read back what it lists. The target of an advertisement has no
 * name in 1.0.6 and one in 1.1.3, with keys of another type. Looked at before the protocol is known it has none in either.
 */
const ofAdvertisement = [...ofIp6, field.icmpType, equal(NEIGHBOUR_ADVERTISEMENT)];
const ofIcmp6 = [meta(META.l4proto), equal(IPPROTO_ICMPV6)];
const byMacvlan = [meta(META.outNic), equal(Buffer.from(MACVLAN_PREFIX).toString('hex'))];
const toNets = [meta(META.outNic), isIn('nic')];
const remember = (set: string): Expression => ({ do: 'remember', set, forMs: PASSING_MS });
const toThisHost: Expression[] = [{ do: 'type-of-destination' }, equal(RTN_LOCAL)];

const plain = (name: string, keyType: number, keyLength: number): Set => ({ name, flags: 0, keyType, keyLength });
const timed = (name: string, keyType: number, keyLength: number): Set => ({
  ...plain(name, keyType, keyLength),
  flags: NFT_SET_TIMEOUT,
});
const sets4 = [plain('floating4', TYPE.ipv4, 4), plain('held4', TYPE.ipv4, 4), timed('lease', TYPE.etherType, 2)];
const nameless = (name: string): Set => ({ ...plain(name, TYPE.integer, 16), userData: typeOfField(field.target) });
const sets6 = [plain('floating6', TYPE.ipv6, 16), plain('held6', TYPE.ipv6, 16)];
const setsOfTargets = [nameless('floating6raw'), nameless('held6raw')];
const passing = (name: string, ip: number, bytes: number): Set => ({
  ...timed(name, typeOfKey(ip, ip, TYPE.port, TYPE.port), 2 * bytes + 8),
  flags: NFT_SET_TIMEOUT | NFT_SET_EVAL,
  size: PASSING_MAX,
});
const setsOfReal = [plain('real4', TYPE.ipv4, 4), plain('real6', TYPE.ipv6, 16)];
const setsOfPassing = [passing('passing4', TYPE.ipv4, 4), passing('passing6', TYPE.ipv6, 16)];
const setOfNics: Set = { ...plain('nic', TYPE.nicName, NIC_NAME_BYTES), userData: typeOfNames() };

export const ARP: GateTable = {
  family: 'arp',
  name: 'baton',
  sets: sets4,
  chains: [{ name: 'out', hook: HOOK.arpOutput, priority: 0, rules: shut([], field.senderOfArp, 4) }],
};

export const INET: GateTable = {
  family: 'inet',
  name: 'baton',
  sets: [
    ...sets4,
    ...sets6,
    ...setsOfTargets,
    ...setsOfReal,
    ...setsOfPassing,
    setOfNics,
    timed('token', TYPE.mac, TOKEN_BYTES),
  ],
  chains: [
    {
      name: 'in',
      hook: HOOK.inetPrerouting,
      priority: -400,
      rules: [
        ...shut(ofIp, field.destination4, 4, [...unlessReal(field.destination4, 4), ...toThisHost]),
        ...shut(ofIp6, field.destination6, 6, [...unlessReal(field.destination6, 6), ...toThisHost]),
      ],
    },
    {
      name: 'through',
      hook: HOOK.inetForward,
      // Before IPVS translates what a server behind this host answers.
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
        ...shut(ofIp, field.source4, 4, unlessReal(field.source4, 4)),
        ...shut(ofIp6, field.source6, 6, unlessReal(field.source6, 6)),
        ...shut(ofAdvertisement, field.target, '6raw', ofIcmp6),
        [...byMacvlan, meta(META.protocol), isNotIn('lease'), ...drop],
      ],
    },
    {
      name: 'post',
      hook: HOOK.inetPostrouting,
      // After NF_IP_PRI_NAT_SRC (100).
      priority: 400,
      rules: [
        ...shut(ofIp, field.source4, 4, [...unlessReal(field.source4, 4), ...toNets, ...flow4, isNotIn('passing4')]),
        ...shut(ofIp6, field.source6, 6, [...unlessReal(field.source6, 6), ...toNets, ...flow6, isNotIn('passing6')]),
      ],
    },
  ],
};

export const TABLES = [ARP, INET] as const;

/** What the cluster file says: all floating addresses, and this node's NICs that they may speak by. */
export type FileLists = Record<'floating' | 'nic', readonly string[]>;
/** Each is one set or several, written whole. */
export type List = keyof FileLists | 'held' | 'real';

/** The sets of both tables that are this list, with these addresses or NICs as keys; what is no address is left out. */
export function setsOf(list: List, names: readonly string[]): { table: Table; set: string; keys: Buffer[] }[] {
  if (list === 'nic') return [{ table: INET, set: list, keys: names.map(nicKey) }];
  const all = names.flatMap((address) => addressBytes(address) ?? []);
  const [ip, ip6] = [4, 16].map((bytes) => all.filter(({ length }) => length === bytes)) as [Buffer[], Buffer[]];
  const ofPackets = [
    { table: INET, set: `${list}4`, keys: ip },
    { table: INET, set: `${list}6`, keys: ip6 },
  ];
  if (list === 'real') return ofPackets;
  return [{ table: ARP, set: `${list}4`, keys: ip }, ...ofPackets, { table: INET, set: `${list}6raw`, keys: ip6 }];
}

function nicKey(name: string): Buffer {
  const key = Buffer.alloc(NIC_NAME_BYTES);
  key.write(name);
  return key;
}

export function nicOfKey(key: Buffer): string {
  return key.toString('utf8').replace(/\0+$/, '');
}

export function addTo(list: List, names: readonly string[]): Draft[] {
  return setsOf(list, names).flatMap(({ table, set, keys }) =>
    addElements(
      table,
      set,
      keys.map((key) => ({ key })),
    ),
  );
}

export const empty = (list: List): Draft[] => setsOf(list, []).map(({ table, set }) => flushSet(table, set));

/** Makes both tables where there are none, closed. */
export function createTables({ floating, nic }: FileLists, tableFlags: number): Draft[] {
  return [
    ...TABLES.flatMap((table) => [
      newTable(table, tableFlags),
      ...table.sets.map((set, i) => newSet(table, set, i + 1)),
    ]),
    ...addTo('floating', floating),
    ...addTo('nic', nic),
    ...TABLES.flatMap((table) => [...table.chains.map((chain) => newChain(table, chain)), ...rulesOf(table)]),
  ];
}

/** Gives a table that is there what it lacks, and its rules anew. What its sets have stays, and a lease runs on. */
export function completeTable(table: GateTable, { sets, chains }: Parts): Draft[] {
  return [
    ...sets.map((set, i) => newSet(table, set, i + 1)),
    ...chains.map((chain) => newChain(table, chain)),
    flushRules(table),
    ...rulesOf(table),
  ];
}

function rulesOf(table: GateTable): Draft[] {
  return table.chains.flatMap(({ name, rules }) => rules.map((rule) => newRule(table, name, rule)));
}
