/**
 * Tracks alarms about the daemon's own files and port, which the state machine does not know about. They are reported
 * like the state machine's alarms.
 */
import { monotonicMs } from '../../drivers/linux/wake-timer.js';
import type { DaemonAlarm } from '../core/cause.js';
import type { Alarm, JournalEntry } from '../core/status.js';

export class DaemonAlarms {
  readonly #raised = new Map<DaemonAlarm, Alarm>();
  readonly #logEvent: (entry: JournalEntry) => void;

  /** `logEvent` writes an entry to the event log and the daemon's log. */
  constructor(logEvent: (entry: JournalEntry) => void) {
    this.#logEvent = logEvent;
  }

  /** Raises an alarm. If it is already raised, only its text is updated. */
  raise(what: DaemonAlarm, text: string): void {
    const known = this.#raised.get(what);
    const now = monotonicMs();
    this.#raised.set(what, { since: known?.since ?? now, what, text, about: {} });
    if (known === undefined) this.#logEvent({ at: now, event: 'alarm-raised', cause: what, evidence: { text } });
  }

  clear(what: DaemonAlarm): void {
    const known = this.#raised.get(what);
    if (known === undefined) return;
    this.#raised.delete(what);
    const now = monotonicMs();
    const evidence = { text: known.text, forMs: now - known.since };
    this.#logEvent({ at: now, event: 'alarm-cleared', cause: what, evidence });
  }

  /** Returns these alarms together with the state machine's (`others`), with the oldest first. */
  mergedWith(others: readonly Alarm[]): Alarm[] {
    return [...others, ...this.#raised.values()].sort((a, b) => a.since - b.since);
  }
}
