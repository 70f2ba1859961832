/**
 * Builds a common clock for the recordings of several nodes. There are three kinds:
 * - `told`: each line records the common time (simulator).
 * - `shared`: all recordings come from one kernel and boot, so their monotonic clocks are the same (kernel lab).
 * - `estimated`: the offset is derived from heartbeats in both directions, which are matched by channel and counter. In
 *   each two-second window, the fastest heartbeat each way gives the offset, with an error of at most half their round
 *   trip. The offset is interpolated linearly between windows, which tracks clock drift.
 */

import type { Ms } from '../../base/time.js';
import type { RecordedInput } from '../../core/io/recording.js';
import { RecordingPlayer } from './player.js';
import { readRecordedInputs, RecordingError, type RecordingFile } from './recording-file.js';

const SPAN_MS: Ms = 2000;
/** The number of inputs between two progress reports. */
export const INPUTS_PER_PROGRESS_REPORT = 10_000;

export interface CrossNodeClockAlignment {
  kind: 'told' | 'shared' | 'estimated';
  /** The maximum error between the times of two nodes. */
  uncertaintyMs: Ms;
  /** Converts the time of an entry in the given recording to common time. */
  of(tape: RecordingFile, entry: Pick<RecordedInput, 'at' | 'commonAt'>): Ms;
}

const CLOCK_DESCRIPTIONS: Record<CrossNodeClockAlignment['kind'], string> = {
  told: 'all nodes used the same clock',
  shared: 'all nodes ran on the same kernel and used its clock',
  estimated: 'the clocks were aligned by comparing heartbeats',
};

export function describeClockAlignment({
  kind,
  uncertaintyMs,
}: Pick<CrossNodeClockAlignment, 'kind' | 'uncertaintyMs'>): string {
  return `${CLOCK_DESCRIPTIONS[kind]}${uncertaintyMs > 0 ? `, with an error of up to ${uncertaintyMs.toFixed(1)} ms` : ''}`;
}

/** A time on a node's own clock, and the offset to subtract from it. */
interface Offset {
  at: Ms;
  offsetMs: Ms;
}

/**
 * Builds the common clock. Throws a `RecordingError` if the recordings of two hosts share no heartbeats. `onProgress`
 * receives the number of inputs read so far.
 */
export async function alignRecordingClocks(
  tapes: readonly RecordingFile[],
  onProgress: (inputs: number) => void = () => undefined,
): Promise<CrossNodeClockAlignment> {
  if (tapes.every(({ start }) => start.commonAt !== undefined)) {
    return { kind: 'told', uncertaintyMs: 0, of: (_, entry) => entry.commonAt ?? entry.at };
  }
  const boots = Map.groupBy(tapes, ({ start }) => start.boot ?? `${start.node} ${start.incarnation}`);
  if (boots.size === 1) return { kind: 'shared', uncertaintyMs: 0, of: (_, { at }) => at };
  return estimated([...boots.values()], onProgress);
}

/** The times at which each message was sent and received. */
interface HeartbeatTimes {
  sent: Map<string, Ms>;
  heard: Map<string, Ms>;
}

async function collectHeartbeatTimes(group: readonly RecordingFile[], onInput: () => void): Promise<HeartbeatTimes> {
  const heartbeats: HeartbeatTimes = { sent: new Map(), heard: new Map() };
  for (const tape of group) {
    const player = new RecordingPlayer(tape, {
      sealed: (message, at) => void heartbeats.sent.set(message, at),
      opened: (message, at) => void (heartbeats.heard.has(message) || heartbeats.heard.set(message, at)),
    });
    for await (const entry of readRecordedInputs(tape)) {
      player.step(entry);
      onInput();
      // Stop once the replay disagrees with the recording, because the simulated heartbeats are then no longer the ones
      // that the node sent.
      if (player.differs !== null) break;
    }
  }
  return heartbeats;
}

async function estimated(
  groups: readonly (readonly RecordingFile[])[],
  onProgress: (inputs: number) => void,
): Promise<CrossNodeClockAlignment> {
  const heartbeats: HeartbeatTimes[] = [];
  let inputs = 0;
  const count = (): void => void (++inputs % INPUTS_PER_PROGRESS_REPORT === 0 && onProgress(inputs));
  for (const group of groups) heartbeats.push(await collectHeartbeatTimes(group, count));
  const offsets = new Map<readonly RecordingFile[], Offset[]>([[groups[0]!, [{ at: 0, offsetMs: 0 }]]]);
  let uncertaintyMs = 0;
  // Repeatedly align the clocks of recordings that share heartbeats with an already aligned one, until no more can be
  // aligned.
  for (let grown = true; grown;) {
    grown = false;
    for (const [i, group] of groups.entries()) {
      if (offsets.has(group)) continue;
      const near = groups.findIndex(
        (other, k) => offsets.has(other) && estimateOffset(heartbeats[k]!, heartbeats[i]!) !== null,
      );
      if (near < 0) continue;
      const { found, halfMs } = estimateOffset(heartbeats[near]!, heartbeats[i]!)!;
      const base = offsets.get(groups[near]!)!;
      offsets.set(
        group,
        found.map(({ at, offsetMs }) => ({ at, offsetMs: offsetMs + offsetAt(base, at - offsetMs) })),
      );
      uncertaintyMs = Math.max(uncertaintyMs, halfMs);
      grown = true;
    }
  }
  const lost = groups.find((group) => !offsets.has(group));
  if (lost !== undefined) throw new RecordingError(apartText(lost[0]!, groups));
  const groupOf = new Map(groups.flatMap((group) => group.map((tape) => [tape, offsets.get(group)!])));
  return { kind: 'estimated', uncertaintyMs, of: (tape, { at }) => at - offsetAt(groupOf.get(tape)!, at) };
}

function apartText({ path, start: { node } }: RecordingFile, groups: readonly (readonly RecordingFile[])[]): string {
  if (groups.flat().every((tape) => tape.start.node === node)) {
    return `${node} rebooted between ${groups[0]![0]!.path} and ${path}, so the two files have no common clock. Replay the files of each boot separately, or add the recordings of a node that kept running.`;
  }
  return `${path} cannot be merged with the other recordings, because the replay found no heartbeats between ${node} and the other nodes to align their clocks. Replay this file separately.`;
}

/**
 * Returns the offsets to subtract from the times of `b` to get the times of `a`, and their maximum error. Returns null
 * unless heartbeats passed in both directions.
 */
function estimateOffset(a: HeartbeatTimes, b: HeartbeatTimes): { found: Offset[]; halfMs: Ms } | null {
  const spans = new Map<number, { there: Ms; back: Ms }>();
  const note = (at: Ms, direction: 'there' | 'back', ms: Ms): void => {
    const span = Math.floor(at / SPAN_MS);
    const known = spans.get(span) ?? { there: Infinity, back: Infinity };
    known[direction] = Math.min(known[direction], ms);
    spans.set(span, known);
  };
  for (const [message, sentAt] of a.sent) {
    const at = b.heard.get(message);
    if (at !== undefined) note(at, 'there', at - sentAt);
  }
  for (const [message, sentAt] of b.sent) {
    const at = a.heard.get(message);
    if (at !== undefined) note(sentAt, 'back', at - sentAt);
  }
  const both = [...spans]
    .filter(([, { there, back }]) => there < Infinity && back < Infinity)
    .sort((x, y) => x[0] - y[0]);
  if (both.length === 0) return null;
  return {
    found: both.map(([span, { there, back }]) => ({ at: (span + 0.5) * SPAN_MS, offsetMs: (there - back) / 2 })),
    halfMs: Math.max(...both.map(([, { there, back }]) => (there + back) / 2)),
  };
}

function offsetAt(offsets: readonly Offset[], at: Ms): Ms {
  const next = offsets.findIndex((one) => one.at >= at);
  if (next === 0 || offsets.length === 1) return offsets[0]!.offsetMs;
  if (next < 0) return offsets.at(-1)!.offsetMs;
  const [before, after] = [offsets[next - 1]!, offsets[next]!];
  const part = (at - before.at) / (after.at - before.at);
  return before.offsetMs + part * (after.offsetMs - before.offsetMs);
}
