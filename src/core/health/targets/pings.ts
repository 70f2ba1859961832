/**
 * Pings a target from a NIC that has an address, and tracks whether its replies can be relied on. Many routers limit or
 * ignore pings, but answer ARP and NDP.
 *
 *   trusted ──a ping is lost──▶ doubted ──two are ignored──▶ distrusted: a pause, and then 25 replies in a row
 *      ▲──────── a reply ─────────┘                              │
 *      └─────────────────────────────────────────────────────────┘
 */

import { NEVER, type Ms } from '../../../base/time.js';
import { isUnderTest } from '../quality/witness.js';
import type { HealthContext } from '../state.js';
import { RESOLVED_WITHIN } from './contact.js';
import { sendLargePingIfNeeded } from './large-pings.js';
import { recordSentRequest } from './sent-request.js';
import type { TargetPath } from './target-path.js';
import { admitRequest } from './target-rate.js';
import type { PingTargetTracker, TargetPings } from './target-state.js';

/** The pause in the pings to a target that answers ARP or NDP but not every ping. */
const PING_REST_MS: Ms = 10_000;
/** The number of pings that a target may ignore, while it answers ARP or NDP, before the pings pause. */
const IGNORED_PINGS_MAX = 2;
/** The part of an ignored ping that each answered one makes up for. */
const IGNORED_PING_DECAY = 1 / 25;
/** The number of consecutive pings that such a target must answer before baton relies on pings again. */
const PINGS_TO_REGAIN_TRUST = 25;
/** The number of targets for which pings may make the kernel broadcast at one time, once a second for each. */
const RESOLVING_MAX = 2;

export function sendPing(context: HealthContext, path: TargetPath): void {
  const { nic, address, target } = path;
  target.pings.isPending = true;
  const id = recordSentRequest(context, path, 'echo');
  context.out.push({ kind: 'send-echo', nic: nic.nic, target: address, id });
}

/** Sends a ping unless the pings pause or the rate limit forbids it, and returns whether it did. */
export function pingIfAllowed(context: HealthContext, path: TargetPath): boolean {
  const { state, now } = context;
  const isResting = !isUnderTest(state, path.nic.net) && now < (path.target.pings.restUntil ?? NEVER);
  if (isResting || !mayResolve(path, now)) return false;
  sendPing(context, path);
  sendLargePingIfNeeded(context, path);
  return true;
}

/** Occasionally pings a target that has never answered ARP or NDP, because it may have a permanent neighbor entry. */
export function pingUnresolvedTarget(context: HealthContext, path: TargetPath): boolean {
  const { now } = context;
  const { pings } = path.target;
  // The kernel asks three times for the target's MAC address.
  if (now - (pings.resolvingSince ?? NEVER) < PING_REST_MS || !admitRequest(path.nic, 'idle', now, 3)) return false;
  pings.resolvingSince = now;
  sendPing(context, path);
  return true;
}

/** Returns whether a ping may be sent although the kernel may have to broadcast for the target's MAC address first. */
function mayResolve({ nic, target }: TargetPath, now: Ms): boolean {
  const isResolving = ({ pings }: PingTargetTracker): boolean =>
    !pings.isResolved && now - (pings.resolvingSince ?? NEVER) < RESOLVED_WITHIN;
  if (target.pings.isResolved || isResolving(target)) return true;
  if (Object.values(nic.targets).filter(isResolving).length >= RESOLVING_MAX) return false;
  if (!admitRequest(nic, 'urgent', now)) return false;
  target.pings.resolvingSince = now;
  return true;
}

/** Trust in a target's pings grows with each reply, so that an occasional lost one is forgotten. */
export function recordEchoReply(pings: TargetPings): void {
  const { trust } = pings;
  delete pings.isPending;
  pings.isResolved = true;
  if (trust.is === 'distrusted' && --trust.owed > 0) return;
  const ignored = trust.is === 'distrusted' ? IGNORED_PINGS_MAX : trust.ignored;
  pings.trust = { is: 'trusted', ignored: Math.max(0, ignored - IGNORED_PING_DECAY) };
}

/** Judges the previous round's ping if it is unanswered. It was ignored if the target has answered ARP or NDP instead. */
export function closePing({ state, now }: HealthContext, { nic, target: { contact, pings } }: TargetPath): void {
  const { trust } = pings;
  if (!pings.isPending) return;
  delete pings.isPending;
  // A loss test compares the lost pings of several NICs, so it needs them all.
  const wasIgnored = contact.missed === 0 && !isUnderTest(state, nic.net);
  if (trust.is !== 'distrusted') pings.trust = { is: 'doubted', ignored: trust.ignored + Number(wasIgnored) };
  if (!wasIgnored || (pings.trust.is === 'doubted' && pings.trust.ignored < IGNORED_PINGS_MAX)) return;
  pings.trust = { is: 'distrusted', owed: PINGS_TO_REGAIN_TRUST };
  pings.restUntil = now + PING_REST_MS;
}

export function discardOpenPing(pings: TargetPings): void {
  delete pings.isPending;
}

/** Records that the kernel's neighbor entry has failed, or is gone together with the NIC's address. */
export function forgetResolution(pings: TargetPings, cause: 'silence' | 'new-role'): void {
  delete pings.isResolved;
  if (cause === 'new-role') delete pings.resolvingSince;
}
