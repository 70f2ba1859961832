/**
 * Tracks how far a network's kernel change has come.
 *
 *   idle ──request──▶ changing ──result──▶ observing ──the affected interfaces are read──▶ idle
 */

import type { Ms } from '../../../base/time.js';
import type { NetState, PendingNetChange } from './state.js';

export function pendingChange({ progress: { phase } }: NetState): PendingNetChange | null {
  return phase.is === 'changing' ? phase.change : null;
}

/** Returns the interface that is active, or that a failover is about to make active. */
export function nextActiveNic(net: NetState): string {
  const change = pendingChange(net);
  return change?.kind === 'switch' ? change.to : net.active;
}

/** Returns the interfaces that a change has affected, and that have not been observed since. */
export function unobservedNics({ progress: { phase } }: NetState): readonly string[] {
  return phase.is === 'observing' ? phase.nics : [];
}

/** Returns whether decisions about the network must wait for a change, an observation or the test of a moved MAC address. */
export function isNetBusy({ progress, mac }: NetState): boolean {
  return progress.phase.is !== 'idle' || mac.move !== null;
}

export function awaitChange({ progress }: NetState, change: PendingNetChange): void {
  progress.phase = { is: 'changing', change };
}

export function awaitObservation({ progress }: NetState, nics: string[], since: Ms): void {
  progress.phase = nics.length === 0 ? { is: 'idle' } : { is: 'observing', nics, since };
}

export function stopAwaitingNics(net: NetState, isDone: (nic: string) => boolean): void {
  const { phase } = net.progress;
  if (phase.is !== 'observing') return;
  const remaining = phase.nics.filter((nic) => !isDone(nic));
  awaitObservation(net, remaining, phase.since);
}

export function abandonChange({ progress }: NetState): void {
  if (progress.phase.is === 'changing') progress.phase = { is: 'idle' };
}

/** Records which interface must get the network's whole configuration, or that none must. */
export function setUnfinished({ progress }: NetState, nic: string | null): void {
  progress.unfinished = nic;
}
