/**
 * Provides the takeover stage's functions for logging events, recording decisions and raising alarms. Each alarm is
 * keyed by its evidence, which names the network or address.
 */
import type { AlarmName } from '../cause.js';
import { clearAlarm as clearAlarm, raiseAlarm as raiseAlarm } from '../journal.js';
import type { TakeoverContext } from './context.js';

export { logEvent, recordDecision } from '../journal.js';

export function raiseTakeoverAlarm(context: TakeoverContext, key: string, what: AlarmName, text: string): void {
  raiseAlarm(context, key, what, text, { evidence: { about: key } });
}

export function clearTakeoverAlarm(context: TakeoverContext, key: string): void {
  clearAlarm(context, key, { evidence: { about: key } });
}
