/**
 * Provides the takeover stage's functions for logging events, recording decisions and raising alarms. Each alarm is
 * keyed by its evidence, which names the network or address.
 */
import type { AlarmName } from '../cause.js';
import { clearAlarm as clearAlarm, raiseAlarm as raiseAlarm } from '../journal.js';
import type { TakeoverContext } from './context.js';
import { findFloatingAddress } from './floating-address.js';

export { logEvent, recordDecision } from '../journal.js';

export function raiseTakeoverAlarm(context: TakeoverContext, key: string, what: AlarmName, text: string): void {
  const name = key.slice(key.lastIndexOf(' ') + 1);
  const floating = findFloatingAddress(context.env.cluster, name);
  const about = /^(?:program|halt|unclean|degraded|in use) /.test(key)
    ? { package: name }
    : floating
      ? { package: floating.package, address: name }
      : name in context.state.nets && { net: name };
  raiseAlarm(context, key, what, text, { ...about, evidence: { about: key } });
}

export function clearTakeoverAlarm(context: TakeoverContext, key: string): void {
  clearAlarm(context, key, { evidence: { about: key } });
}
