/** Asks the kernel's routing tables where addresses are. */

import { ipBytes } from '../../../src/base/ip.js';
import { AF } from '../native/socket.js';
import {
  attribute,
  attributeMap,
  attributeU32,
  decodeMessages,
  encodeMessage,
  NetlinkError,
  NLM_F_REQUEST,
  readU32Attribute,
} from './message.js';
import { RTM_GETROUTE, RTM_NEWROUTE } from './route.js';
import type { RtnetlinkSession } from './session.js';
import { withThreadedSession } from './threaded-session.js';

const NETLINK_ROUTE = 0;
const RTA = { destination: 1, interface: 4, gateway: 5, via: 18 } as const;
/** The size of struct rtmsg. */
const FIXED_BYTES = 12;
const TYPE_OFFSET = 7;
const RTN_LOCAL = 2;
/** The replies to this many requests fit in the socket's receive buffer. */
const LOOKUPS_PER_REQUEST = 32;

/**
 * Returns those of the addresses that belong to this host, or to a container or guest behind it. Their routes have no
 * gateway, and do not use any of the interfaces in `uplinks`, which are indexes. Rejects with a `NetlinkError`.
 * It does not block the calling thread.
 */
export async function findAddressesOnHost(
  addresses: Iterable<string>,
  uplinks: ReadonlySet<number>,
): Promise<Set<string>> {
  const all = [...new Set(addresses)];
  const found = new Set<string>();
  if (all.length === 0) return found;
  await withThreadedSession(NETLINK_ROUTE, async (ask) => {
    for (let from = 0; from < all.length; from += LOOKUPS_PER_REQUEST) {
      const batch = all.slice(from, from + LOOKUPS_PER_REQUEST);
      for (const { type, sequence, payload } of decodeMessages(await ask(Buffer.concat(batch.map(encodeLookup))))) {
        // An error means that the address has no route.
        if (type !== RTM_NEWROUTE) continue;
        const route = attributeMap(payload, FIXED_BYTES);
        const usesUplink = uplinks.has(readU32Attribute(route.get(RTA.interface)) ?? 0);
        if (!usesUplink && !route.has(RTA.gateway) && !route.has(RTA.via)) found.add(batch[sequence]!);
      }
    }
  });
  return found;
}

/** These addresses are reserved, so only a default route, or routes that stand in for one, lead to them. */
const UNASSIGNED = { 4: '240.0.0.1', 6: '3fff:fff::1' };
/** The errors for a missing route, and for the route types unreachable, blackhole and prohibit. */
const NO_ROUTE = ['ENETUNREACH', 'EHOSTUNREACH', 'EINVAL', 'EACCES'];

/**
 * Returns false if the kernel says that it has no default route on any interface. It blocks the thread for one request,
 * where a dump would read a router's whole table. No packet is sent.
 */
export function mayHaveDefaultRoute(session: RtnetlinkSession, family: 4 | 6): boolean {
  try {
    return session.get(RTM_GETROUTE, lookupParts(UNASSIGNED[family]), () => true);
  } catch (error) {
    if (!(error instanceof NetlinkError)) throw error;
    return !NO_ROUTE.includes(error.code);
  }
}

/** Returns whether the kernel delivers packets for this address of that interface to the host itself. */
export function hasLocalRoute(session: Pick<RtnetlinkSession, 'get'>, address: string, ifindex: number): boolean {
  const parts = [...lookupParts(address), attributeU32(RTA.interface, ifindex)];
  try {
    return session.get(RTM_GETROUTE, parts, (route) => route[TYPE_OFFSET] === RTN_LOCAL);
  } catch (error) {
    if (!(error instanceof NetlinkError)) throw error;
    return false;
  }
}

function encodeLookup(address: string, sequence: number): Buffer {
  return encodeMessage(RTM_GETROUTE, NLM_F_REQUEST, sequence, lookupParts(address));
}

function lookupParts(address: string): Uint8Array[] {
  const ip = ipBytes(address);
  const fixed = new Uint8Array(FIXED_BYTES);
  fixed.set([ip.length === 4 ? AF.inet : AF.inet6, 8 * ip.length]);
  return [fixed, attribute(RTA.destination, ip)];
}
