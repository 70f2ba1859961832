/** Formats the timeline and the result of a replay. */

import type { Ms } from '../../base/time.js';
import { eventSentence } from '../../render/events/sentence.js';
import type { Colorizer } from '../../render/text/colors.js';
import { describeEventLogEntry } from '../../simulation/expectations.js';
import { describeClockAlignment } from '../../simulation/replay/clock.js';
import type { ReplayedRecording, ReplayedEventLogEntry, ReplayReport } from '../../simulation/replay/replay.js';
import { describeReplayLimitations, secondsText } from '../../simulation/replay/wording.js';

/** Formats one line of the timeline. With `explain`, it adds the evidence that led to the state change. */
export function replayLineText(
  { at, node, entry }: ReplayedEventLogEntry,
  paint: Colorizer,
  explain: boolean,
): string[] {
  const time = `${(at / 1000).toFixed(3).padStart(10)} s`;
  const codes = describeEventLogEntry({ ...entry, node }).slice(node.length + 1);
  const line = `${paint.dim(time)}  ${node}  ${eventSentence({ ...entry, node })} ${paint.dim(`[${codes}]`)}`;
  const evidence = Object.entries(explain ? (entry.evidence ?? {}) : {});
  return [line, ...evidence.map(([key, value]) => paint.dim(`${' '.repeat(14)}${key}: ${JSON.stringify(value)}`))];
}

/** Marks the place in the timeline at which the simulation ends. */
export function simulationEndText(at: Ms, paint: Colorizer): string {
  const text = '--- The simulation ends here. The events below were recorded, but the replay cannot check them. ---';
  return `${paint.dim(secondsText(at).padStart(12))}  ${text}`;
}

export function replayVerdictText(report: ReplayReport, paint: Colorizer, explain = false): string[] {
  const { recordings, clock, violation, invariants, simulatedToMs } = report;
  const lines = recordings.flatMap((recording) => recordingText(recording, explain));
  if (recordings.length > 1) {
    lines.push(
      `Merged ${recordings.length} recordings of cluster ${report.cluster}: ${describeClockAlignment(clock)}.`,
    );
  }
  if (violation) {
    lines.push(
      paint.bad(`Invariant ${violation.invariant} was violated at ${secondsText(violation.at)}: ${violation.text}`),
    );
  } else {
    lines.push(`No invariant was violated up to ${secondsText(simulatedToMs)} (checked: ${invariants.join(' ')}).`);
  }
  return [...lines, ...describeReplayLimitations(report)];
}

function recordingText(
  { path, node, inputs, cutShort, differs, reworded }: ReplayedRecording,
  explain: boolean,
): string[] {
  const tail = cutShort ? ' The last line of the file is incomplete and was ignored.' : '';
  if (differs === undefined) {
    const match = reworded ? 'matches the recording, except for wording and added details' : 'matches the recording';
    return [`${path}: replayed ${inputs} inputs of ${node}. The simulation ${match}.${tail}`];
  }
  const where = `${secondsText(differs.at)} (input ${differs.input} of ${inputs})`;
  const summary = `${path}: the simulation of ${node} differs from the recording at ${where}.${tail}`;
  if (!explain) return [`${summary} Add --explain to see the difference.`];
  return [summary, `  Recorded: ${differs.recorded}`, `  Simulated (this did not happen): ${differs.replayed}`];
}
