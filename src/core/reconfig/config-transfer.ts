/**
 * Caches configuration texts and transfers them between nodes. The state machine never parses a text: the driver reads
 * it and reports the result. A node that lacks a text fetches the payload from another node, a few chunks at a time.
 *
 *   requested ──read-file──▶ read
 *                         └─▶ missing ──want──▶ another node ──chunks──▶ read-file, with the payload ──▶ read
 */

import { retainEntries } from '../../base/configured/removed-names.js';
import type { ConfigReadResult, ConfigTextId } from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../action.js';
import { sendToPeer } from '../health/health.js';
import type { Input } from '../input.js';
import { encodeConfigChunk, type ConfigChunk } from '../wire/transfer-message.js';
import { resendIntervalMs, sendTransferMessage, type ReconfigContext, type CachedConfigText } from './state.js';

const CHUNKS_PER_REQUEST = 8;
/** How long a text stays cached after its last use. This covers the time from `plan` to the commit. */
const CACHE_TTL_MS: Ms = 30_000;

/**
 * Returns the driver's result for the configuration text, or null if it is not available yet. A missing text is fetched
 * from one of `sources`. The caller must call this repeatedly until it succeeds.
 */
export function loadConfigText(
  context: ReconfigContext,
  id: ConfigTextId,
  sources: readonly string[],
): ConfigReadResult | null {
  const { state, now, out } = context;
  const text = state.texts[id];
  if (text === undefined) {
    state.texts[id] = { is: 'being-read', usedAt: now };
    out.push(readAction(context, id));
    return null;
  }
  text.usedAt = now;
  if (text.is === 'missing') fetch(context, id, text, sources);
  return text.is === 'read' ? text.reading : null;
}

function readAction({ state }: ReconfigContext, id: ConfigTextId): Action & { kind: 'read-file' } {
  return { kind: 'read-file', id, ...(state.commandTest === id && { triesCommands: true }) };
}

function fetch(
  context: ReconfigContext,
  id: ConfigTextId,
  text: CachedConfigText & { is: 'missing' },
  sources: readonly string[],
): void {
  const { env, now } = context;
  if (sources.length === 0 || now - text.askedAt < resendIntervalMs(env)) return;
  const isSilent = now - text.heardAt >= 2 * env.cluster.timing.nodeTimeoutMs;
  if (text.from === null || isSilent || !sources.includes(text.from)) {
    // Two nodes may compress the same file differently, so discard the chunks received so far when switching to another
    // source.
    const from = sources[(sources.indexOf(text.from ?? '') + 1) % sources.length]!;
    Object.assign(text, { from, chunks: [], heardAt: now });
  }
  requestChunks(context, id, text);
}

function requestChunks(context: ReconfigContext, id: ConfigTextId, text: CachedConfigText & { is: 'missing' }): void {
  text.askedAt = context.now;
  text.askedFor = text.chunks.length + CHUNKS_PER_REQUEST;
  sendTransferMessage(context, text.from!, { says: 'want', id, from: text.chunks.length });
}

/** Removes a text from the cache, so that the next `loadConfigText` has the driver read it again. */
export function evictConfigText({ state }: ReconfigContext, id: ConfigTextId): void {
  if (state.texts[id]?.is !== 'being-read') delete state.texts[id];
}

export function handleConfigRead(
  { env, state, now }: ReconfigContext,
  { id, reading }: Input & { kind: 'file-read' },
): void {
  // Discard a result that was compared with a configuration that is no longer active.
  if (reading?.change && reading.change.from !== env.cluster.digest) delete state.texts[id];
  else if (reading !== null) state.texts[id] = { is: 'read', reading, usedAt: now };
  else state.texts[id] = { is: 'missing', from: null, chunks: [], askedFor: 0, askedAt: 0, heardAt: now, usedAt: now };
}

export function handleChunkRequest(context: ReconfigContext, node: string, id: ConfigTextId, from: number): void {
  const { env, health, now, out } = context;
  const reading = loadConfigText(context, id, []);
  if (reading === null) return;
  const parts = Array.from(
    { length: CHUNKS_PER_REQUEST },
    (_, i) => encodeConfigChunk(id, reading.parcel, from + i) ?? [],
  ).flat();
  if (parts.length > 0) sendToPeer(env, health, now, node, parts, out, true);
}

/** Handles one chunk of a configuration text. A chunk that arrives out of order is dropped and requested again later. */
export function handleChunk(
  context: ReconfigContext,
  node: string,
  { id, index, count, text: chunk }: ConfigChunk,
): void {
  const { state, now, out } = context;
  const text = state.texts[id];
  if (text?.is !== 'missing' || text.from !== node || index !== text.chunks.length) return;
  text.chunks.push(chunk);
  text.heardAt = now;
  if (text.chunks.length >= count) {
    state.texts[id] = { is: 'being-read', usedAt: now };
    out.push({ ...readAction(context, id), parcel: text.chunks.join('') });
  } else if (text.chunks.length === text.askedFor) {
    requestChunks(context, id, text);
  }
}

/** Removes expired texts from the cache. Returns the time at which the next text expires, or null if the cache is empty. */
export function expireConfigTexts({ state, now }: ReconfigContext): Ms | null {
  retainEntries(state.texts, (_, { usedAt }) => now < usedAt + CACHE_TTL_MS);
  const times = Object.values(state.texts).map(({ usedAt }) => usedAt + CACHE_TTL_MS);
  return times.length === 0 ? null : Math.min(...times);
}
