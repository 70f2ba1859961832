/** Records that this node has met another coordinator, and raises the alarm about it. */
import type { Ms } from '../../input.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import type { MembershipContext } from '../state.js';

/** Returns the time at which the conflict began. */
export function noteRivalCoordinator(context: MembershipContext, evidence?: object): Ms {
  raiseAlarm(context, 'dual', 'dual', {}, evidence);
  context.state.rivalSince ??= context.now;
  return context.state.rivalSince;
}

export function forgetRivalCoordinator(context: MembershipContext): void {
  if (context.state.rivalSince !== undefined) delete context.state.rivalSince;
  clearAlarm(context, 'dual');
}
