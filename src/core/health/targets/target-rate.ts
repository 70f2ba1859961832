/**
 * Limits the ARP requests and multicast solicitations that one NIC sends to all of its ping targets together. Switches
 * with ARP inspection shut a port at about 15 packets a second, whether or not they are broadcasts, so the limits do not
 * depend on `poll`.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { RequestPace } from './target-state.js';

/** The interval between two requests at each pace. */
const INTERVAL_MS: Record<RequestPace, Ms> = { idle: 1000, steady: 140, urgent: 0, repair: 0 };
/** The period of the overall limit. It exceeds a second, because frames do not leave at exactly the planned time. */
const WINDOW_MS: Ms = 1020;
const REQUESTS_MAX = 8;
/** The additional requests that are reserved for a repair. */
const RESERVE = 2;

/** Returns whether the NIC may send a request now, and counts it if so. `slots` is the number of intervals that it uses. */
export function admitRequest(nic: NicState, pace: RequestPace, now: Ms, slots = 1): boolean {
  const requests = (nic.targetRequests ??= { sentAt: [], idleDueAt: NEVER });
  const { sentAt } = requests;
  const dueAt = pace === 'idle' ? requests.idleDueAt : (sentAt.at(-1) ?? NEVER) + INTERVAL_MS[pace];
  if (now < dueAt) return false;
  while (sentAt.length > 0 && now - sentAt[0]! >= WINDOW_MS) sentAt.shift();
  if (sentAt.length >= REQUESTS_MAX + (pace === 'repair' ? RESERVE : 0)) return false;
  sentAt.push(now);
  if (pace === 'idle') requests.idleDueAt = now + slots * INTERVAL_MS.idle;
  return true;
}
