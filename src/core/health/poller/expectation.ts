/**
 * Tracks when each NIC's next test frame is overdue during normal, slow polling (light polling), and reports the missed
 * ones.
 */

import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import type { PollFrame } from '../../wire/poll-content.js';
import type { NetState, NicState, NicKey } from '../interfaces/nic-state.js';
import { nicsWithCarrier, type HealthState, type HealthContextWithoutActions } from '../state.js';
import { pollGraceMs } from './window.js';

/**
 * Returns the time at which the next frame is overdue. It is rounded up to a grid, so that hundreds of networks can be
 * checked in few wake-ups.
 */
function overdueAt({ env, now }: HealthContextWithoutActions): Ms {
  const gridMs = pollGraceMs(env) / 10;
  return Math.ceil((now + env.cluster.timing.pollMs + pollGraceMs(env)) / gridMs) * gridMs;
}

/**
 * Records when the sender's next test frame will be overdue. Frames are expected only from each node's polling NIC, and
 * from the NICs that answer this node's polling NIC.
 */
export function setNextPollFrameDeadline(
  context: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
  key: NicKey,
  poll: PollFrame,
): void {
  const { env, state } = context;
  if (poll.node !== env.self.name) followPeerPoller(state, net, key, poll);
  const counted = poll.kind === 'full' ? poll.poller : poll.kind === 'poll' || nic.nic === net.poller;
  if (net.polling === 'full' || !counted) return;
  const dueAt = overdueAt(context);
  const wasDueAt = nic.expects[key] ?? FAR_FUTURE;
  nic.expects[key] = dueAt;
  // Each timely frame postpones the check, so that the check runs only when a frame is missing.
  net.checkDueAt = wasDueAt > net.checkDueAt ? Math.min(net.checkDueAt, dueAt) : firstDue(state, net);
}

function firstDue(state: HealthState, net: NetState): Ms {
  let first = FAR_FUTURE;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.link !== 'up') continue;
    for (const of in nic.expects) first = Math.min(first, nic.expects[of]!);
  }
  return first;
}

/**
 * Tracks which of a peer's NICs sends its periodic test frames. Only one per network does, so frames are no longer
 * expected from the previous one.
 */
function followPeerPoller(state: HealthState, net: NetState, key: NicKey, poll: PollFrame): void {
  const sender = state.senders[key]!;
  if (poll.poller && !sender.poller) {
    for (const member of net.members) {
      if (member.node !== poll.node || member.key === key) continue;
      const other = state.senders[member.key];
      if (other !== undefined) other.poller = false;
      for (const name of net.nics) delete state.nics[name]!.expects[member.key];
    }
  }
  sender.poller = poll.poller;
  sender.polls = poll.kind === 'poll';
}

/** A poll frame that the local NIC `nic` expected from the NIC `of` and did not receive in time. */
export interface MissedPoll {
  nic: NicState;
  of: NicKey;
}

/**
 * Removes and returns the expected test frames that are overdue, and schedules the network's next check for missing
 * frames.
 */
export function collectOverduePolls({ state, now }: HealthContextWithoutActions, net: NetState): MissedPoll[] {
  const misses: MissedPoll[] = [];
  let next = FAR_FUTURE;
  for (const nic of nicsWithCarrier(state, net)) {
    for (const [of, dueAt] of Object.entries(nic.expects)) {
      if (dueAt <= now) {
        delete nic.expects[of];
        misses.push({ nic, of });
      } else {
        next = Math.min(next, dueAt);
      }
    }
  }
  net.checkDueAt = next;
  return misses;
}

/** Gives every expected frame a full interval again after this daemon has stalled. */
export function postponeExpectedPolls(context: HealthContextWithoutActions, net: NetState): void {
  const { state } = context;
  const dueAt = overdueAt(context);
  for (const name of net.nics) {
    const { expects } = state.nics[name]!;
    for (const key of Object.keys(expects)) expects[key] = dueAt;
  }
  if (net.polling === 'light') net.checkDueAt = dueAt;
}
