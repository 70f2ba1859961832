/** Counts the ARP frames that leave each NIC, so that repeated announcements can keep it below the limit of ARP inspection. */

import { ARP_INSPECTION_RATE } from '../../../base/configured/arp-inspection.js';
import type { Ms } from '../../../base/time.js';
import type { Action } from '../../action.js';
import { ETHERTYPE_ARP, readEtherType } from '../../wire/ethernet.js';
import type { AnnouncerState } from './state.js';

/** The rest is left to the kernel's own requests and replies. */
const FRAMES_MAX = ARP_INSPECTION_RATE - 3;
/** The period exceeds a second, because frames do not leave at exactly the planned time. */
const WINDOW_MS: Ms = 1020;

export function countArpFrames(state: AnnouncerState, nic: string, now: Ms, count = 1): void {
  const sentAt = ((state.arpSentAt ??= {})[nic] ??= []);
  for (let i = 0; i < Math.min(count, FRAMES_MAX); i++) if (sentAt.push(now) > FRAMES_MAX) sentAt.shift();
}

/** Counts the ARP frames among the actions of the earlier stages. */
export function countArpActions(state: AnnouncerState, actions: readonly Action[], now: Ms): void {
  for (const action of actions) {
    if (action.kind === 'send-frame' && readEtherType(action.bytes) === ETHERTYPE_ARP) {
      countArpFrames(state, action.nic, now);
    }
  }
}

/** Returns the time from which the NIC has room for that many more ARP frames. */
export function arpFramesAllowedAt({ arpSentAt }: AnnouncerState, nic: string, count = 1): Ms {
  return (arpSentAt?.[nic]?.at(Math.min(count, FRAMES_MAX) - 1 - FRAMES_MAX) ?? -Infinity) + WINDOW_MS;
}
