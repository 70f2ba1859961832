/**
 * Tracks alarms about the daemon's own files and port, which the state machine does not know about. They are reported
 * like the state machine's alarms.
 */

import { monotonicMs } from '../../drivers/linux/runtime/wake-timer.js';
import type { AlarmFacts, DaemonAlarm } from '../core/reporting/alarm.js';
import {
  alarmClearedEvent,
  alarmEvent,
  alarmStatus,
  buildAlarm,
  updatedAlarm,
  type RaisedAlarm,
} from '../core/reporting/journal.js';
import type { Alarm, JournalEntry } from '../core/status.js';
import { alarmWords } from '../render/alarm/catalog.js';

export class DaemonAlarms {
  readonly #raised = new Map<DaemonAlarm, RaisedAlarm>();
  readonly #logEvent: (entry: JournalEntry) => void;

  /** `logEvent` writes an entry to the event log and the daemon's log. */
  constructor(logEvent: (entry: JournalEntry) => void) {
    this.#logEvent = logEvent;
  }

  /** Raises an alarm. If it is already raised, it is only updated. */
  raise<Code extends DaemonAlarm>(what: Code, facts: AlarmFacts[Code]): void {
    const known = this.#raised.get(what);
    const alarm = buildAlarm(what, known?.since ?? monotonicMs(), facts, alarmWords(what, facts));
    this.#raised.set(what, updatedAlarm(known, alarm));
    if (known === undefined) this.#logEvent(alarmEvent('alarm-raised', alarm.since, alarm));
  }

  clear(what: DaemonAlarm): void {
    const known = this.#raised.get(what);
    if (known === undefined) return;
    this.#raised.delete(what);
    this.#logEvent(alarmClearedEvent(monotonicMs(), known));
  }

  /** Returns a function that raises the alarm with an error, or clears it if given null. */
  reporter<Code extends DaemonAlarm>(
    what: Code,
    facts: Omit<AlarmFacts[Code], 'error'>,
  ): (error: Error | string | null) => void {
    return (error) =>
      error === null
        ? this.clear(what)
        : this.raise(what, { ...facts, error: typeof error === 'string' ? error : error.message } as AlarmFacts[Code]);
  }

  /** Returns these alarms together with the state machine's (`others`), with the oldest first. */
  mergedWith(others: readonly Alarm[]): Alarm[] {
    return [...others, ...Array.from(this.#raised.values(), alarmStatus)].sort((a, b) => a.since - b.since);
  }
}
