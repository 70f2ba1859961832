/**
 * Provides the takeover stage's functions for logging events, recording decisions and raising alarms. The events of
 * its alarms have the alarm's key in their evidence.
 */

import type { AlarmKey } from '../reporting/alarm-key.js';
import type { AlarmFacts } from '../reporting/alarm.js';
import { clearAlarm, raiseAlarm } from '../reporting/journal.js';
import type { TakeoverContext } from './context.js';

export { logEvent, recordDecision } from '../reporting/journal.js';

export function raiseTakeoverAlarm<Code extends keyof AlarmFacts>(
  context: TakeoverContext,
  key: AlarmKey<NoInfer<Code>>,
  what: Code,
  facts: AlarmFacts[Code],
): void {
  raiseAlarm(context, key, what, facts, { about: key });
}

export function clearTakeoverAlarm(context: TakeoverContext, key: AlarmKey): void {
  clearAlarm(context, key, { about: key });
}
