/** Defines the alarms of the membership stage. At most one alarm of each kind is active. */
import type { Action } from '../action.js';
import { clearAlarm, raiseAlarm } from '../journal.js';
import type { Ms } from '../input.js';
import type { MembershipState } from './state.js';

export type MembershipAlarm =
  /** There is no coordinator with a majority. The alarm's text names the voters that this node is waiting for. */
  | 'no-quorum'
  | 'arbiter-unreachable'
  /** The arbiter's storage holds something other than this cluster's data, so baton does not write to it. */
  | 'arbiter-foreign'
  /** The arbiter shows an older state than before, because its data was restored from a backup. */
  | 'arbiter-restored'
  /**
   * The arbiter has lost its data, so its storage ID no longer matches the one under which the cluster registered it as
   * a voter.
   */
  | 'arbiter-lost'
  | 'state-not-stored'
  | 'disk-test-failed'
  /** This node repeatedly loses its lease. */
  | 'node-slow'
  /**
   * Every fence agent failed to fence a lost node (`fencing-failed`), or a node that is back could not be unfenced
   * (`unfencing-failed`).
   */
  | 'fencing-failed'
  | 'unfencing-failed'
  /**
   * This node has lost its stored state, so its storage ID no longer matches the one under which the cluster registered
   * it as a voter.
   */
  | 'state-lost'
  /** Both nodes may have served at the same time (split brain), which is possible with `quorum: none`. */
  | 'dual';

export function raiseMembershipAlarm(
  state: MembershipState,
  what: MembershipAlarm,
  text: string,
  now: Ms,
  out: Action[],
): void {
  raiseAlarm({ state, now, out }, what, what, text);
}

export function clearMembershipAlarm(state: MembershipState, what: MembershipAlarm, now: Ms, out: Action[]): void {
  clearAlarm({ state, now, out }, what);
}
