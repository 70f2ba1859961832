/**
 * Defines the chains of `inet baton` that every packet traverses. They select the packets that `rules.ts` decides
 * about. A set lookup costs as much as a hook, so these rules depend on the configuration: a rule that cannot match is
 * left out, and a comparison that the kernel evaluates inline precedes each lookup.
 */
import { isLinkLocal, withoutZone } from '../../../src/core/wire/ip.js';
import { MACVLAN_PREFIX } from '../../../src/core/wire/macvlan.js';
import { ipTextToBytes } from '../netlink/address-text.js';
import type { NftChain } from '../netlink/nftables.js';
import { NFT_META_KEY, type NftPayloadField } from '../netlink/nftables-expression.js';
import {
  drop,
  equal,
  field,
  hasLease,
  ICMP6_TYPE,
  IP_FAMILIES,
  IPV6,
  isIn,
  lacksLease,
  meta,
  ofIcmp6,
  ofIp6,
  ofTcp,
  TCP_FLAG,
  tcpFlags,
  type IpFamily,
  type Rule,
  isNotIn,
} from './rule-parts.js';

/**
 * The gate's lists from the configuration file: all floating addresses, this node's NICs on which they may be used, and
 * the probe ports as decimal numbers.
 */
export type GateConfigLists = Record<'floating' | 'nic' | 'probe', readonly string[]>;

const HOOK = { prerouting: 0, input: 1, forward: 2, output: 3, postrouting: 4 } as const;
/** This priority runs after source NAT (NF_IP_PRI_NAT_SRC, 100). */
export const POSTROUTING = { hook: HOOK.postrouting, priority: 400 } as const;
/** The longest field that the kernel loads and compares without a function call. */
const INLINE_BYTES = 4;
const KIND_BYTES = 16;

const textAsHex = (text: string): string => Buffer.from(text).toString('hex');
const wordAsHex = (word: number): string => (word >>> 0).toString(16).padStart(2 * INLINE_BYTES, '0');
const jump = (chain: string): Rule => [{ do: 'jump', chain }];

const ofAdvertisement = [field.icmpType, equal(ICMP6_TYPE.advertisement), ...ofIp6, ...ofIcmp6];
const byMacvlan = [meta(NFT_META_KEY.outNic), equal(textAsHex(MACVLAN_PREFIX))];
const byVrf = [meta(NFT_META_KEY.inKind), equal(textAsHex('vrf'.padEnd(KIND_BYTES, '\0')))];
const acceptsProbe = [
  ...tcpFlags(TCP_FLAG.synAndAck),
  equal(TCP_FLAG.synAndAck),
  ...ofTcp,
  field.sourcePort,
  isIn('probe'),
];
const refusesProbe = [...tcpFlags(TCP_FLAG.reset), equal(TCP_FLAG.reset), ...ofTcp, field.sourcePort, isIn('served')];
const dropWithoutLease = [...lacksLease, ...drop];

/** Matches at least these addresses, by the bits of the last four bytes in which they all agree. */
export function resembles(address: NftPayloadField, keys: readonly Buffer[]): Rule {
  const words = keys.map((key) => key.readInt32BE(key.length - INLINE_BYTES));
  const [first = 0] = words;
  const mask = ~words.reduce((differing, word) => differing | (word ^ first), 0);
  if (mask === 0) return [];
  return [
    { ...address, offset: address.offset + address.length - INLINE_BYTES, length: INLINE_BYTES },
    ...(mask === ~0 ? [] : [{ do: 'mask', bytes: wordAsHex(mask) } as const]),
    equal(wordAsHex(first & mask)),
  ];
}

export function hookChains({ floating, probe }: GateConfigLists): NftChain[] {
  const addresses = floating.flatMap((address) => ipTextToBytes(address) ?? []);
  const keysOf = (ip: IpFamily): Buffer[] => addresses.filter(({ length }) => length === ip.addressBytes);
  const families = IP_FAMILIES.filter((ip) => keysOf(ip).length > 0);
  const ifFloating = (end: 'source' | 'destination', chain: string, only: Rule = []): Rule[] =>
    families.map((ip) => [
      ...resembles(ip[end], keysOf(ip)),
      ...only,
      ...[...ip.inInet, ip[end], isIn(`floating${ip.version}`)],
      ...jump(`${chain}${ip.version}`),
    ]);
  const linkLocal = floating.filter(isLinkLocal).flatMap((entry) => ipTextToBytes(withoutZone(entry)) ?? []);
  const guardLinkLocal = (address: NftPayloadField, nic: number): Rule[] => {
    if (linkLocal.length === 0) return [];
    const key: Rule = [address, { do: 'meta', key: nic, into: 2 }];
    const isFloating = [...resembles(address, linkLocal), ...ofIp6, ...key, isIn('floating_link')];
    return [
      [...isFloating, ...key, isNotIn('held_link'), ...drop],
      [...isFloating, ...dropWithoutLease],
    ];
  };
  return [
    { name: 'in', hook: HOOK.prerouting, priority: -400, rules: ifFloating('destination', 'in') },
    {
      name: 'local',
      hook: HOOK.input,
      priority: -400,
      rules: [...ifFloating('destination', 'local', byVrf), ...guardLinkLocal(IPV6.destination, NFT_META_KEY.inNic)],
    },
    // This priority runs before IPVS translates the replies of a server behind this host.
    { name: 'through', hook: HOOK.forward, priority: -400, rules: ifFloating('source', 'through') },
    {
      name: 'out',
      hook: HOOK.output,
      priority: -400,
      rules: [
        ...ifFloating('source', 'out'),
        ...guardLinkLocal(IPV6.source, NFT_META_KEY.outNic),
        ...(families.includes(IPV6) ? [[...ofAdvertisement, ...jump('target6')]] : []),
        [...byMacvlan, ...dropWithoutLease],
        ...(probe.length > 0
          ? [
              [...acceptsProbe, ...dropWithoutLease],
              [...refusesProbe, ...hasLease, ...drop],
            ]
          : []),
      ],
    },
    { name: 'post', ...POSTROUTING, rules: ifFloating('source', 'post') },
  ];
}
