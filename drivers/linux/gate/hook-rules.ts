/**
 * Defines the chains of `inet baton` that every packet traverses. A packet whose address is both held and leased takes
 * the fast path, which is one rule at each hook. The other packets of virtual IPs go on to `rules.ts`.
 *
 * A set lookup costs as much as a hook, so these rules depend on the configuration: a rule that cannot match is left
 * out, and a comparison that the kernel evaluates inline precedes each lookup.
 */

import { isLinkLocal, withoutZone } from '../../../src/base/ip.js';
import { MACVLAN_PREFIX } from '../../../src/base/macvlan.js';
import { goToCounters } from '../clients/rules.js';
import { ipTextToBytes } from '../netlink/address-text.js';
import { NFT_META_KEY, type NftPayloadField } from '../netlink/nftables-expression.js';
import type { NftChain } from '../netlink/nftables.js';
import { addressKeys } from './relay-rules.js';
import { markResetAsPassed, ofUnknownConnection } from './reset-guard.js';
import {
  accept,
  HOOK,
  POSTROUTING,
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
  hasTcpFlag,
  type IpFamily,
  type Rule,
  isNotIn,
} from './rule-parts.js';

/**
 * The gate's lists from the configuration file: all virtual IPs, this node's NICs on which they may be used, and
 * the probe ports as decimal numbers.
 */
export type GateConfigLists = Record<'floating' | 'nic' | 'probe', readonly string[]>;

/** The longest field that the kernel loads and compares without a function call. */
const INLINE_BYTES = 4;
const KIND_BYTES = 16;

const textAsHex = (text: string): string => Buffer.from(text).toString('hex');
const wordAsHex = (word: number): string => (word >>> 0).toString(16).padStart(2 * INLINE_BYTES, '0');
const jump = (chain: string): Rule => [{ do: 'jump', chain }];

const ofAdvertisement = [field.icmpType, equal(ICMP6_TYPE.advertisement), ...ofIp6, ...ofIcmp6];
const byMacvlan = [meta(NFT_META_KEY.outNic), equal(textAsHex(MACVLAN_PREFIX))];
const byVrf = [meta(NFT_META_KEY.inKind), equal(textAsHex('vrf'.padEnd(KIND_BYTES, '\0')))];
const acceptsProbe = [...hasTcpFlag('syn'), ...hasTcpFlag('ack'), ...ofTcp, field.sourcePort, isIn('probe')];
const refusesProbe = [...hasTcpFlag('reset'), ...ofTcp, field.sourcePort, isIn('served')];
const dropWithoutLease = [...lacksLease, ...drop];

/**
 * Matches at least these addresses, by the common prefix of their last four bytes. A mask with gaps would be more
 * selective, but nft 1.1.3 could not load its own listing of it.
 */
export function resembles(address: NftPayloadField, keys: readonly Buffer[]): Rule {
  const words = keys.map((key) => key.readInt32BE(key.length - INLINE_BYTES));
  const [first = 0] = words;
  const prefixBits = Math.clz32(words.reduce((differing, word) => differing | (word ^ first), 0));
  if (prefixBits === 0) return [];
  const mask = ~0 << (8 * INLINE_BYTES - prefixBits);
  return [
    { ...address, offset: address.offset + address.length - INLINE_BYTES, length: INLINE_BYTES },
    ...(mask === ~0 ? [] : [{ do: 'mask', bytes: wordAsHex(mask) } as const]),
    equal(wordAsHex(first & mask)),
  ];
}

/** Returns the families that have a virtual IP other than a link-local one. */
export const familiesOf = ({ floating }: GateConfigLists): IpFamily[] =>
  IP_FAMILIES.filter((ip) => addressKeys(floating, ip).length > 0);

type HookRules = Record<'in' | 'local' | 'through' | 'out' | 'post', Rule[]>;

function rulesOfFamily(ip: IpFamily, keys: readonly Buffer[], isCounting: boolean): HookRules {
  const { version, source, destination } = ip;
  const isListed = (address: NftPayloadField, set: string, only: Rule = []): Rule => [
    ...resembles(address, keys),
    ...only,
    ...[...ip.inInet, address, isIn(`${set}${version}`)],
  ];
  const isOpen = (address: NftPayloadField): Rule => [...isListed(address, 'held'), ...hasLease];
  const admit = (direction: 'in' | 'out'): Rule => (isCounting ? goToCounters(direction, ip) : accept);
  return {
    in: [
      [...isOpen(destination), ...admit('in')],
      [...isListed(destination, 'floating'), ...jump(`in${version}`)],
    ],
    local: [[...isListed(destination, 'floating', byVrf), ...jump(`local${version}`)]],
    through: [[...isListed(source, 'floating'), ...jump(`through${version}`)]],
    out: [
      [...isOpen(source), ...accept],
      [...isListed(source, 'floating'), ...jump(`out${version}`)],
    ],
    post: [
      [...ofUnknownConnection, ...isListed(source, 'floating'), ...markResetAsPassed],
      [...isOpen(source), ...admit('out')],
      [...isListed(source, 'floating'), ...jump(`post${version}`)],
      // The replies of an exempt address count too.
      ...(isCounting ? [[...isListed(source, 'floating'), ...goToCounters('out', ip)]] : []),
    ],
  };
}

function guardLinkLocal(floating: readonly string[], address: NftPayloadField, nic: number): Rule[] {
  const linkLocal = floating.filter(isLinkLocal).flatMap((entry) => ipTextToBytes(withoutZone(entry)) ?? []);
  if (linkLocal.length === 0) return [];
  const key: Rule = [address, { do: 'meta', key: nic, into: 2 }];
  const isFloating = [...resembles(address, linkLocal), ...ofIp6, ...key, isIn('floating_link')];
  return [
    [...isFloating, ...key, isNotIn('held_link'), ...drop],
    [...isFloating, ...dropWithoutLease],
  ];
}

/** With `isCounting`, admitted packets continue in the chains of `clients/rules.ts`, which must exist. */
export function hookChains(lists: GateConfigLists, isCounting = false): NftChain[] {
  const { floating, probe } = lists;
  const families = familiesOf(lists);
  const byFamily = families.map((ip) => rulesOfFamily(ip, addressKeys(floating, ip), isCounting));
  const rulesAt = (hook: keyof HookRules): Rule[] => byFamily.flatMap((rules) => rules[hook]);
  return [
    { name: 'in', hook: HOOK.prerouting, priority: -400, rules: rulesAt('in') },
    {
      name: 'local',
      hook: HOOK.input,
      priority: -400,
      rules: [...rulesAt('local'), ...guardLinkLocal(floating, IPV6.destination, NFT_META_KEY.inNic)],
    },
    // This priority runs before IPVS translates the replies of a server behind this host.
    { name: 'through', hook: HOOK.forward, priority: -400, rules: rulesAt('through') },
    {
      name: 'out',
      hook: HOOK.output,
      priority: -400,
      rules: [
        // These two rules can drop a packet whose source is held and leased, so they must precede the fast path.
        ...(families.includes(IPV6) ? [[...ofAdvertisement, ...jump('target6')]] : []),
        ...(probe.length > 0 ? [[...refusesProbe, ...hasLease, ...drop]] : []),
        ...rulesAt('out'),
        ...guardLinkLocal(floating, IPV6.source, NFT_META_KEY.outNic),
        [...byMacvlan, ...dropWithoutLease],
        ...(probe.length > 0 ? [[...acceptsProbe, ...dropWithoutLease]] : []),
      ],
    },
    { name: 'post', ...POSTROUTING, rules: rulesAt('post') },
  ];
}
