/**
 * A frame's claim that a MAC has an IP address. It comes from any form of ARP (RFC 826), or from a neighbor
 * advertisement or solicitation (RFC 4861).
 */

import { UNSPECIFIED_V4, UNSPECIFIED_V6 } from '../../../base/ip.js';
import { configuredNicNames } from '../../health/interfaces/nic-index.js';
import { decodeArp, isGratuitousArp } from '../../wire/arp.js';
import { decodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../wire/ethernet.js';
import { decodeNdp } from '../../wire/ndp.js';
import type { TakeoverContext } from '../context.js';

export interface AddressClaim {
  address: string;
  mac: string;
  /** Whether the frame is, or might be, the reply to a request. */
  answers: boolean;
  /** Whether the frame is an unsolicited announcement. */
  gratuitous: boolean;
}

/** Returns the address claim in a frame, or null if there is none. A probe claims nothing (RFC 5227 section 1.1). */
export function parseAddressClaim(bytes: Uint8Array): AddressClaim | null {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') return null;
  if (frame.etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(frame.payload);
    if (typeof arp === 'string' || arp.spa === UNSPECIFIED_V4) return null;
    return { address: arp.spa, mac: arp.sha, answers: arp.op === 'reply', gratuitous: isGratuitousArp(arp) };
  }
  if (frame.etherType !== ETHERTYPE_IPV6) return null;
  const ndp = decodeNdp(frame.payload);
  if (typeof ndp === 'string') return null;
  if (ndp.type === 'neighbour-advertisement') {
    const mac = ndp.targetLinkLayer ?? frame.source;
    return { address: ndp.target, mac, answers: true, gratuitous: !ndp.solicited };
  }
  if (ndp.source === UNSPECIFIED_V6) return null;
  return { address: ndp.source, mac: ndp.sourceLinkLayer ?? frame.source, answers: false, gratuitous: false };
}

/**
 * Returns whether the MAC address belongs to any interface of this host. By default, Linux answers ARP requests for an
 * address on all of its interfaces, and a balance-alb bond answers with the MAC address of any port.
 */
export function isOwnMac(context: Pick<TakeoverContext, 'env' | 'state'>, mac: string): boolean {
  return Object.values(context.env.host).some((observed) => observed.mac === mac) || isOtherOwnMac(context, mac);
}

/** Returns whether the MAC address belongs to an interface of this host that the configuration does not name. */
export function isOtherOwnMac({ state }: Pick<TakeoverContext, 'state'>, mac: string): boolean {
  return state.floating.otherMacs?.includes(mac) === true;
}

/**
 * Returns the MACs of this host, those of the configured NICs first. The first few are sent with probe requests and
 * results, so that a peer can tell a cluster node from a conflicting host.
 */
export function ownMacs({ env, state }: TakeoverContext): string[] {
  const configured = configuredNicNames(env.self).flatMap((nic) => env.host[nic]?.mac ?? []);
  return [...configured, ...(state.floating.otherMacs ?? [])];
}
