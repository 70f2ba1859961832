/** Records that this node has met another coordinator, and raises the alarm about it. */

import type { Ms } from '../../../base/time.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import type { MembershipContext } from '../state.js';
import { metRival, rivalryEnded } from './campaign.js';

/** Returns the time at which the conflict began. */
export function noteRivalCoordinator(context: MembershipContext, evidence?: object): Ms {
  raiseAlarm(context, 'dual', 'dual', {}, evidence);
  return metRival(context.state.campaign, context.now);
}

export function forgetRivalCoordinator(context: MembershipContext): void {
  rivalryEnded(context.state.campaign);
  clearAlarm(context, 'dual');
}
