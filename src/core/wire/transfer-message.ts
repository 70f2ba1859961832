/**
 * Encodes the messages that nodes exchange about a configuration file. Control messages are JSON. The text itself is
 * sent as a compressed, encrypted payload that is split into chunks:
 *
 *   chunk   text ID 16 · index 1 · count 1 · payload bytes
 *
 * Any message may be lost or duplicated, so the requester retries until it has an answer.
 */

import type { NodeConfigValidation, ConfigTextId } from '../../base/configured/revision.js';
import { isRecord, isText } from '../../base/guards.js';
import { encodeJsonPart, decodeJsonPart } from './json-part.js';
import { hexAt, putHex } from './octet.js';
import { PART_KIND, PART_MAX_BYTES, type HeartbeatPart } from './part.js';

const CHUNK_HEADER_LENGTH = 18;
export const CONFIG_CHUNK_LENGTH = PART_MAX_BYTES - CHUNK_HEADER_LENGTH;
/** The maximum size of a transferred configuration, about 56 kB. A file with 64 nodes and 2000 addresses needs 8 kB. */
export const CONFIG_PAYLOAD_MAX_BYTES = 64 * CONFIG_CHUNK_LENGTH;

export type ConfigTransferMessage =
  /** Requests the chunks of that configuration text, starting at the index `from`. */
  | { says: 'want'; id: ConfigTextId; from: number }
  /**
   * Asks a node to validate that text against its host. With `afresh`, it must not reuse a recent result. With
   * `forRestart`, it omits what only rules out a change while the cluster runs. The verdict repeats that field.
   * Only with `triesCommands` may the node run the text's `command` checks.
   */
  | { says: 'check'; token: string; id: ConfigTextId; afresh: boolean; forRestart?: true; triesCommands?: true }
  | ({ says: 'verdict'; token: string; forRestart?: true } & NodeConfigValidation)
  /**
   * Asks the coordinator to commit that text if revision `base` is still the newest. `checked` is the number of nodes
   * that validated it.
   */
  | {
      says: 'propose';
      token: string;
      id: ConfigTextId;
      base: number;
      checked: number;
      cold: boolean;
      confirmMs: number;
    }
  /** Tells the coordinator that an operator wants to keep that configuration revision, so that it is not rolled back. */
  | { says: 'keep'; token: string; number: number }
  | { says: 'refusal'; token: string; text: string };

export interface ConfigChunk {
  id: ConfigTextId;
  index: number;
  count: number;
  /** The chunk's bytes, with one character per byte. */
  text: string;
}

const VALIDATORS = {
  id: (value: unknown) => isText(value) && /^[0-9a-f]{32}$/.test(value),
  text: isText,
  texts: (value: unknown) => Array.isArray(value) && value.every(isText),
  count: (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0,
  switch: (value: unknown) => typeof value === 'boolean',
};

const SHAPES: Readonly<Record<ConfigTransferMessage['says'], Record<string, keyof typeof VALIDATORS>>> = {
  want: { id: 'id', from: 'count' },
  check: { token: 'text', id: 'id', afresh: 'switch' },
  verdict: { token: 'text', problems: 'texts', warnings: 'texts' },
  propose: { token: 'text', id: 'id', base: 'count', checked: 'count', cold: 'switch', confirmMs: 'count' },
  keep: { token: 'text', number: 'count' },
  refusal: { token: 'text', text: 'text' },
};

/**
 * Encodes a configuration transfer message. If it does not fit in one heartbeat part, its last warnings and problems
 * are dropped and its text is truncated.
 */
export function encodeTransferMessage(message: ConfigTransferMessage): HeartbeatPart {
  const bytes = encodeJsonPart(message);
  return bytes === null ? encodeTransferMessage(shorten(message)) : { kind: PART_KIND.letter, bytes };
}

function shorten(message: ConfigTransferMessage): ConfigTransferMessage {
  const halved = (text: string): string => `${text.slice(0, text.length / 2)} ...`;
  if (message.says === 'refusal') return { ...message, text: halved(message.text) };
  if (message.says !== 'verdict') {
    throw new RangeError(`a configuration message of type "${message.says}" is too long to send`);
  }
  const { problems, warnings } = message;
  if (warnings.length > 0) return { ...message, warnings: warnings.slice(0, -1) };
  return { ...message, problems: problems.length > 1 ? problems.slice(0, -1) : problems.map(halved) };
}

/** Decodes a configuration transfer message. Returns null if it is malformed or comes from a later version of baton. */
export function decodeTransferMessage({ bytes }: HeartbeatPart): ConfigTransferMessage | null {
  const value = decodeJsonPart(bytes);
  if (!isRecord(value) || !isText(value['says']) || !Object.hasOwn(SHAPES, value['says'])) return null;
  const fields = Object.entries(SHAPES[value['says'] as ConfigTransferMessage['says']]);
  if (isText(value['token']) && value['token'].length > 64) return null;
  return fields.every(([name, kind]) => VALIDATORS[kind](value[name]))
    ? (value as unknown as ConfigTransferMessage)
    : null;
}

/** Encodes one chunk of a configuration payload. Returns null if the payload has no chunk with that index. */
export function encodeConfigChunk(id: ConfigTextId, payload: string, index: number): HeartbeatPart | null {
  const count = Math.ceil(payload.length / CONFIG_CHUNK_LENGTH);
  if (index >= count) return null;
  const text = payload.slice(index * CONFIG_CHUNK_LENGTH, (index + 1) * CONFIG_CHUNK_LENGTH);
  const bytes = new Uint8Array(CHUNK_HEADER_LENGTH + text.length);
  bytes.set([index, count], putHex(bytes, 0, id, 16));
  for (let i = 0; i < text.length; i++) bytes[CHUNK_HEADER_LENGTH + i] = text.charCodeAt(i);
  return { kind: PART_KIND.leaf, bytes };
}

/** Decodes a configuration chunk. Returns null if it is malformed. */
export function decodeConfigChunk({ bytes }: HeartbeatPart): ConfigChunk | null {
  if (bytes.length <= CHUNK_HEADER_LENGTH || bytes.length > PART_MAX_BYTES || bytes[16]! >= bytes[17]!) return null;
  const text = String.fromCharCode(...bytes.subarray(CHUNK_HEADER_LENGTH));
  return { id: hexAt(bytes, 0, 16), index: bytes[16]!, count: bytes[17]!, text };
}
