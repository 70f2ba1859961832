/**
 * Tracks the link state that the kernel reports for a NIC: missing, administratively down, or without carrier. Changes
 * take effect immediately.
 */

import type { Ms } from '../../../base/time.js';
import type { NicObservation } from '../../input.js';
import { restartWindow } from '../poller/window.js';
import type { NicState, LinkState } from './nic-state.js';

/** Updates the link state from a netlink observation. Returns whether it changed. */
export function applyLinkObservation(nic: NicState, observed: NicObservation | undefined, now: Ms): boolean {
  if (observed === undefined) {
    nic.polled = 'unknown';
    nic.ifindex = 0;
    return setLinkState(nic, 'missing', now);
  }
  if (observed.ifindex !== nic.ifindex) {
    nic.ifindex = observed.ifindex;
    nic.polled = 'unknown';
  }
  const reported = !observed.admin ? 'admin' : observed.carrier ? 'up' : 'down';
  const hasChanged = reported !== nic.observed;
  nic.observed = reported;
  // Ignore a netlink report that may be stale. Netlink can lag behind baton's direct polling of the carrier, and it
  // repeats its old link state with every unrelated notification.
  if (nic.polled === 'up' ? !hasChanged : nic.polled !== 'unknown' && reported === 'up') return false;
  return setLinkState(nic, reported, now);
}

/**
 * Updates the link state from baton's direct polling of the carrier, which takes no kernel lock. Returns whether the
 * state changed.
 */
export function applyCarrierPoll(nic: NicState, polled: 'up' | 'down' | 'admin' | 'missing', now: Ms): boolean {
  nic.polled = polled === 'missing' ? 'unknown' : polled;
  return setLinkState(nic, polled, now);
}

function setLinkState(nic: NicState, link: LinkState, now: Ms): boolean {
  if (nic.link === link) return false;
  nic.link = link;
  nic.expects = {};
  if (link === 'up') {
    nic.proven = false;
    nic.linkAt = now;
    restartWindow(nic, now);
  }
  return true;
}
