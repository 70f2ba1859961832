/**
 * Texts of cluster files. The machine never sees one: the driver reads it, and tells what it means. Who lacks a text fetches its parcel
 * from another node, a few leaves at a time.
 *
 *   wanted ──read-file──▶ read
 *                     └─▶ missing ──want──▶ another node ──leaves──▶ read-file, with the parcel ──▶ read
 */
import { encodeLeaf, type Leaf } from '../frame/letter.js';
import { keepOnly } from '../gone.js';
import { speak } from '../health/monitor.js';
import type { Input, Ms } from '../input.js';
import type { FileReading, TextId } from '../revision.js';
import { repeatMs, send, type Context, type Text } from './state.js';

const LEAVES_AT_ONCE = 8;
/** What was read is good for so long after its last use: from `plan` to the commit. */
const KEPT_MS: Ms = 30_000;

/** What the driver says of that text; null: not yet. A missing one is fetched from one of `sources`. To be asked again and again. */
export function obtain(context: Context, id: TextId, sources: readonly string[]): FileReading | null {
  const { state, now, out } = context;
  const text = state.texts[id];
  if (text === undefined) {
    state.texts[id] = { is: 'being-read', usedAt: now };
    out.push({ kind: 'read-file', id });
    return null;
  }
  text.usedAt = now;
  if (text.is === 'missing') fetch(context, id, text, sources);
  return text.is === 'read' ? text.reading : null;
}

function fetch(context: Context, id: TextId, text: Text & { is: 'missing' }, sources: readonly string[]): void {
  const { world, now } = context;
  if (sources.length === 0 || now - text.askedAt < repeatMs(world)) return;
  const isSilent = now - text.heardAt >= 2 * world.cluster.timing.nodeTimeoutMs;
  if (text.from === null || isSilent || !sources.includes(text.from)) {
    // Two nodes may pack one text differently, so leaves of both do not go together.
    const from = sources[(sources.indexOf(text.from ?? '') + 1) % sources.length]!;
    Object.assign(text, { from, leaves: [], heardAt: now });
  }
  want(context, id, text);
}

function want(context: Context, id: TextId, text: Text & { is: 'missing' }): void {
  text.askedAt = context.now;
  text.askedFor = text.leaves.length + LEAVES_AT_ONCE;
  send(context, text.from!, { says: 'want', id, from: text.leaves.length });
}

/** The next `obtain` has the driver look at it again. */
export function forgetText({ state }: Context, id: TextId): void {
  if (state.texts[id]?.is !== 'being-read') delete state.texts[id];
}

export function textRead({ world, state, now }: Context, { id, reading }: Input & { kind: 'file-read' }): void {
  // It was compared with a file that is not in force any more.
  if (reading?.change && reading.change.from !== world.cluster.digest) delete state.texts[id];
  else if (reading !== null) state.texts[id] = { is: 'read', reading, usedAt: now };
  else state.texts[id] = { is: 'missing', from: null, leaves: [], askedFor: 0, askedAt: 0, heardAt: now, usedAt: now };
}

export function hearWant(context: Context, node: string, id: TextId, from: number): void {
  const { world, health, now, out } = context;
  const reading = obtain(context, id, []);
  if (reading === null) return;
  const leaves = Array.from(
    { length: LEAVES_AT_ONCE },
    (_, i) => encodeLeaf(id, reading.parcel, from + i) ?? [],
  ).flat();
  if (leaves.length > 0) speak(world, health, now, node, leaves, out, true);
}

/** One that is not the next is left out, and comes again. */
export function hearLeaf(context: Context, node: string, { id, index, count, text: leaf }: Leaf): void {
  const { state, now, out } = context;
  const text = state.texts[id];
  if (text?.is !== 'missing' || text.from !== node || index !== text.leaves.length) return;
  text.leaves.push(leaf);
  text.heardAt = now;
  if (text.leaves.length >= count) {
    state.texts[id] = { is: 'being-read', usedAt: now };
    out.push({ kind: 'read-file', id, parcel: text.leaves.join('') });
  } else if (text.leaves.length === text.askedFor) want(context, id, text);
}

/** Returns when the next one is forgotten; null: there is none. */
export function expireTexts({ state, now }: Context): Ms | null {
  keepOnly(state.texts, (_, { usedAt }) => now < usedAt + KEPT_MS);
  const times = Object.values(state.texts).map(({ usedAt }) => usedAt + KEPT_MS);
  return times.length === 0 ? null : Math.min(...times);
}
