/**
 * Defines the rules and the frames with which batond extends the lease without a transaction (rule G9). Each table that
 * has a `lease_timer` set gets the chain `renew`, which sees the frames that batond sends on `lo`: an ARP frame for the ARP
 * table, and an IPv4 frame for the others. A frame has a step, a key and the previous key:
 *
 *   arm   if the key is new and the previous key is in `renew_keys`, add the key to `renew_keys` and `renew_token`
 *   act   if the key is in `renew_token` and the lease is running, restart the timeout of the lease
 *
 * A key leaves `renew_keys` no earlier than its predecessor, so a frame that is repeated never arms again. Only a
 * transaction can add a key without a predecessor. A frame must also carry a random mark, which is not part of its
 * bytes, and which only a privileged process on this host can set.
 */

import type { Ms } from '../../../src/base/time.js';
import type { PacketTimeouts } from '../../gate-extension.js';
import { NFT_META_KEY, NFT_PAYLOAD_BASE } from '../netlink/nftables-expression.js';
import type { NftChain, NftFamily } from '../netlink/nftables.js';
import {
  dynamic,
  equal,
  IPV4,
  isIn,
  isNotIn,
  LEASE_ETHERTYPES,
  LEASE_SET,
  meta,
  payload,
  timed,
  TYPE,
  unequal,
  type Rule,
} from './rule-parts.js';

export const LOOPBACK_IFINDEX = 1;
export const RENEWAL_CHAIN = 'renew';
/** A key has the form of an IPv4 address, because nft(8) can list and load that in every family. */
export const RENEWAL_KEY_BYTES = 4;
const KEYS_MAX = 65_536;
export const KEY_SET = dynamic(timed('renew_keys', TYPE.ipv4, RENEWAL_KEY_BYTES), KEYS_MAX);
export const TOKEN_SET = dynamic(timed('renew_token', TYPE.ipv4, RENEWAL_KEY_BYTES), KEYS_MAX);

export const belongsToPacketRules = ({ name }: { name: string }): boolean => name.startsWith(RENEWAL_CHAIN);

/** A key outlives the lease that was written with it. */
export const keyLifetimeMs = ({ leaseMs }: PacketTimeouts): Ms => Math.ceil(2 * leaseMs);

export type RenewalStep = { do: 'arm' | 'act'; forMs: Ms };

const stepsOf = ({ tokens, leases }: PacketTimeouts): RenewalStep[] => [
  ...[...new Set(tokens)].map((forMs) => ({ do: 'arm', forMs }) as const),
  ...leases.map((forMs) => ({ do: 'act', forMs }) as const),
];
/** The steps are numbered from here, because a lower number could be a real ARP operation. */
const FIRST_STEP = 1000;

interface FrameLayout {
  etherType: Buffer;
  /** The ARP packet (RFC 826) or the IPv4 header (RFC 791), in hex. The offsets below refer to it. */
  body: string;
  step: number;
  previous: number;
  key: number;
}

const ARP: FrameLayout = { etherType: LEASE_ETHERTYPES.arp, body: '000108000604', step: 6, previous: 14, key: 24 };
/** The protocol is 253, for experiments (RFC 3692). There is no checksum, so the host discards what no rule drops. */
const IP: FrameLayout = {
  etherType: LEASE_ETHERTYPES.ip,
  body: '4500001c0000000001fd',
  step: 4,
  previous: 12,
  key: 16,
};
const MAC_BYTES = 12;
const BODY_BYTES = 28;

/** The netdev table sees the IPv4 frame first, and leaves it to the inet table. */
const HOOKS: Record<NftFamily, Omit<NftChain, 'name' | 'rules'>> = {
  arp: { hook: 0, priority: -500 },
  netdev: { hook: 0, priority: -510, device: 'lo' },
  inet: { hook: 5, priority: -500, device: 'lo' },
};

const inHostOrder = (word: number): string => Buffer.from(Uint32Array.of(word).buffer).toString('hex');

export function renewalChain(family: NftFamily, timeouts: PacketTimeouts, mark: number): NftChain {
  const layout = family === 'arp' ? ARP : IP;
  const key = payload(NFT_PAYLOAD_BASE.network, layout.key, RENEWAL_KEY_BYTES);
  const previous = payload(NFT_PAYLOAD_BASE.network, layout.previous, RENEWAL_KEY_BYTES);
  const protocol = meta(NFT_META_KEY.protocol);
  const arm = (forMs: Ms): Rule => [
    // The key is tested first, because both keys may expire in the same tick.
    ...[key, isNotIn(KEY_SET.name), previous, isIn(KEY_SET.name)],
    ...[key, { do: 'remember', set: KEY_SET.name, forMs: keyLifetimeMs(timeouts) } as const],
    ...[key, { do: 'remember', set: TOKEN_SET.name, forMs } as const],
  ];
  const act = (forMs: Ms): Rule => [
    ...[key, isIn(TOKEN_SET.name), protocol, isIn(LEASE_SET.name)],
    ...[protocol, { do: 'remember', set: LEASE_SET.name, forMs } as const],
  ];
  const rules: Rule[] = [
    [meta(NFT_META_KEY.mark), unequal(inHostOrder(mark)), { do: 'accept' }],
    [meta(NFT_META_KEY.inIndex), unequal(inHostOrder(LOOPBACK_IFINDEX)), { do: 'accept' }],
    ...stepsOf(timeouts).map((step, i) => [
      ...{ arp: [], inet: IPV4.inInet, netdev: IPV4.inNetdev }[family],
      payload(NFT_PAYLOAD_BASE.network, layout.step, 2),
      equal((FIRST_STEP + i).toString(16).padStart(4, '0')),
      ...(step.do === 'arm' ? arm : act)(step.forMs),
    ]),
    [{ do: family === 'netdev' ? 'accept' : 'drop' }],
  ];
  return { name: RENEWAL_CHAIN, ...HOOKS[family], rules };
}

/** Returns the Ethernet frames for a step, one of each protocol. */
export function renewalFrames(timeouts: PacketTimeouts, step: RenewalStep, previous: Buffer, key: Buffer): Buffer[] {
  const index = stepsOf(timeouts).findIndex((each) => each.do === step.do && each.forMs === step.forMs);
  return [ARP, IP].map((layout) => {
    const body = Buffer.alloc(BODY_BYTES);
    body.write(layout.body, 'hex');
    body.writeUInt16BE(FIRST_STEP + index, layout.step);
    previous.copy(body, layout.previous);
    key.copy(body, layout.key);
    return Buffer.concat([Buffer.alloc(MAC_BYTES), layout.etherType, body]);
  });
}

export const etherTypeOf = (frame: Buffer): number => frame.readUInt16BE(MAC_BYTES);
