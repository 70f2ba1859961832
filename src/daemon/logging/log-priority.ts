/** Decides the syslog priority of an event, so that `journalctl -p warning` shows faults and `-p err` shows outages. */
import { catalogEntry } from '../../core/alarm/catalog.js';
import { moveKindOf, type AlarmName } from '../../core/cause.js';
import { IN_PLACE_REPAIR_CAUSES } from '../../core/cause.js';
import type { JournalEntry } from '../../core/status.js';

/** The syslog severity numbers from RFC 5424, section 6.2.1. */
export const SYSLOG_PRIORITY = { crit: 2, err: 3, warning: 4, notice: 5, info: 6, debug: 7 } as const;
export type SyslogPriority = keyof typeof SYSLOG_PRIORITY;

export type LoggedEvent = Omit<JournalEntry, 'at'>;

/** These alarms always mean that clients cannot reach a package, or that this node may not serve any. */
const OUTAGE_ALARMS: readonly string[] = [
  'package-down',
  'net-down-nowhere-to-go',
  'check-failed-nowhere-to-go',
  'no-quorum',
] satisfies AlarmName[];

export function eventPriority(entry: LoggedEvent): SyslogPriority {
  if (isOutage(entry)) return 'err';
  if (isFault(entry)) return 'warning';
  const { event, from = '', to } = entry;
  const isRecovery = event === 'alarm-cleared' || from.startsWith('down') || from === 'fails' || from === 'lost';
  const isMove = event === 'switch-done' || (event === 'service' && to === 'served');
  return isRecovery || isMove || event === 'operator' ? 'notice' : 'info';
}

function isOutage({ event, cause, to, evidence }: LoggedEvent): boolean {
  if (event === 'alarm-raised') return OUTAGE_ALARMS.includes(cause) || catalogEntry(cause).danger !== undefined;
  // A node that is merely unreachable may still be serving, and an in-place repair is logged only after it has
  // succeeded, so neither is an outage.
  return (
    event === 'service' && to === 'down' && evidence?.['unheard'] !== true && !IN_PLACE_REPAIR_CAUSES.includes(cause)
  );
}

function isFault({ event, cause, to = '' }: LoggedEvent): boolean {
  switch (event) {
    case 'alarm-raised':
    case 'switch-failed':
    case 'switch-refused':
    case 'clash':
    case 'state-lost':
    case 'address-conflict':
    case 'rival':
    case 'fencing':
      return true;
    case 'nic-health':
    case 'port':
    case 'path':
    case 'service':
      return to.startsWith('down');
    case 'switch-done':
      return !['operator', 'switch-back', 'stop'].includes(cause);
    case 'placed':
      return moveKindOf(cause) === 'failure';
    case 'peer-health':
      return to === 'lost';
    case 'hook':
      return cause !== 'done';
    case 'check':
      return to === 'fails';
    case 'file':
      return to === 'going-back' || cause === 'went-back';
    case 'drill':
    case 'copy':
    case 'notify':
      return ['failed', 'refused', 'drift', 'rejected', 'begun-anew'].includes(cause);
    default:
      return to === 'failed' || to === 'unclean';
  }
}
