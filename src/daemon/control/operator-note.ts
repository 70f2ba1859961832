/**
 * Checks the event log entries that a client other than root wants to add. `baton drill` runs in the user's own process,
 * so batond does not take its word for a result, and measures a passed drill again from its own events.
 */

import { Refused } from '../../client/errors.js';
import { measureDrillMove, type DrillMoveMeasurement } from '../../companion/drill/leg.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import type { CompanionEvent, JournalLine } from '../../core/reporting/daemon-status.js';

/** Returns the entry to log in place of `note`. Throws an error with the reason if the note is refused. */
export function verifyOperatorNote(
  note: CompanionEvent,
  user: string,
  journal: readonly JournalLine[],
): CompanionEvent {
  const { event, cause, package: name, from, to } = note;
  if (event !== 'drill' || name === undefined) {
    throw new Refused('permission denied: only root may add this entry to the event log', 'permission-denied');
  }
  // Other evidence is dropped. In particular, `due` would make the schedule skip its next drill.
  const { text, by, pid, withinMs, legs } = note.evidence ?? {};
  const entry = (verdict: string, evidence: object): CompanionEvent => ({
    event,
    cause: verdict,
    package: name,
    evidence: { by, user, withinMs, ...evidence },
  });
  const quoted = `${typeof text === 'string' ? text : cause} (reported by ${user})`;
  if (cause === 'announced' && from !== undefined && to !== undefined && from !== to) {
    return { ...entry(cause, { text: quoted, pid }), from, to };
  }
  if (cause === 'skipped') return entry(cause, { text: quoted, legs: [] });

  const lines = journal.filter((line) => line.package === name);
  const start = lines.findLastIndex((line) => line.event === 'drill');
  if (lines[start]?.cause !== 'announced') {
    throw new Refused(`the result was not recorded, because no drill of ${name} is in progress`, 'wrong-state');
  }
  if (cause === 'failed') return entry(cause, { text: quoted, legs });

  const measured = measureRoundTrip(lines[start], lines.slice(start + 1), user);
  if (cause !== 'passed' || measured === null || typeof withinMs !== 'number' || !(withinMs > 0)) {
    throw new Refused(
      `the result was not recorded, because batond did not see this drill move ${name} and move it back`,
      'wrong-state',
    );
  }
  const verdict = measured.every(({ outageMs }) => outageMs <= withinMs) ? 'passed' : 'failed';
  const times = measured.map((leg) => `${Math.round(leg.outageMs)} ms moving to ${leg.to}`).join(' and ');
  const summary = `downtime was ${times} (limit: ${formatConfigDuration(withinMs)}); ${name} is running on ${measured[1]!.to}`;
  return entry(verdict, { text: `drill of ${name} ${verdict}: ${summary}`, legs: measured });
}

/** Measures the two announced moves. Returns null unless the user ordered exactly these, and both took place. */
function measureRoundTrip(
  { from: home = '', to: standby = '', evidence }: JournalLine,
  lines: readonly JournalLine[],
  user: string,
): DrillMoveMeasurement[] | null {
  const orders = lines.flatMap((line, i) =>
    line.event === 'request' && line.cause === 'package-move' && line.evidence?.['by'] === user ? [i] : [],
  );
  if (evidence?.['user'] !== user || orders.length !== 2) return null;
  const legs = orders.flatMap((order, i) => {
    const [from, to] = i === 0 ? [home, standby] : [standby, home];
    const after = lines.slice(order, orders[i + 1]);
    const end = after.findIndex((line) => line.event === 'service' && line.to === 'served' && line.peer === to);
    return end < 0 ? [] : { from, to, ...measureDrillMove(after.slice(0, end + 1), after[0]!.at, after[end]!.at) };
  });
  return legs.length === 2 ? legs : null;
}
