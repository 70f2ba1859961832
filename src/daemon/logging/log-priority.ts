/** Decides the syslog priority of an event, so that `journalctl -p warning` shows faults and `-p err` shows outages. */

import { hasTrait } from '../../core/event-catalog.js';
import { IN_PLACE_REPAIR_CAUSES } from '../../core/reporting/cause.js';
import type { JournalEntry } from '../../core/status.js';
import { isCriticalAlarmCode } from '../../render/alarm/catalog.js';

/** The syslog severity numbers from RFC 5424, section 6.2.1. */
export const SYSLOG_PRIORITY = { crit: 2, err: 3, warning: 4, notice: 5, info: 6, debug: 7 } as const;
export type SyslogPriority = keyof typeof SYSLOG_PRIORITY;

export type LoggedEvent = Omit<JournalEntry, 'at'>;

export function eventPriority(entry: LoggedEvent): SyslogPriority {
  if (isOutage(entry)) return 'err';
  if (hasTrait(entry, 'fault')) return 'warning';
  return hasTrait(entry, 'notice') ? 'notice' : 'info';
}

function isOutage({ event, cause, to, evidence }: LoggedEvent): boolean {
  if (event === 'alarm-raised') return isCriticalAlarmCode(cause);
  // A node that is merely unreachable may still be serving, and an in-place repair is logged only after it has
  // succeeded, so neither is an outage.
  return (
    event === 'service' && to === 'down' && evidence?.['unheard'] !== true && !IN_PLACE_REPAIR_CAUSES.includes(cause)
  );
}
