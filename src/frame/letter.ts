/**
 * What nodes say to each other about a cluster file. Letters are JSON. The text itself travels as a parcel, cut into leaves:
 *
 *   leaf   id of the text 16 · index 1 · count 1 · bytes of the parcel
 *
 * Any of them may be lost or come twice. Who asks goes on asking until it has an answer.
 */
import type { FileVerdict, TextId } from '../revision.js';
import { bytesOf, isRecord, valueOf } from './json-part.js';
import { hexAt, putHex } from './octet.js';
import { PART, PART_MAX, type Part } from './part.js';

const LEAF_HEADER = 18;
export const LEAF_LENGTH = PART_MAX - LEAF_HEADER;
/** About 56 kB: a file with 64 nodes and 2000 addresses takes 8. */
export const PARCEL_MAX = 64 * LEAF_LENGTH;

export type Letter =
  /** Send the leaves of that text, from this one on. */
  | { says: 'want'; id: TextId; from: number }
  /** What is wrong with that text on your host? `afresh`: look again, whatever you found a moment ago. */
  | { says: 'check'; token: string; id: TextId; afresh: boolean }
  | ({ says: 'verdict'; token: string } & FileVerdict)
  /** To the coordinator: commit that text, if revision `base` is still the newest. `checked`: how many nodes have read it. */
  | { says: 'propose'; token: string; id: TextId; base: number; checked: number; cold: boolean; confirmMs: number }
  /** To the coordinator: an operator confirms that revision. */
  | { says: 'keep'; token: string; number: number }
  | { says: 'refusal'; token: string; text: string };

export interface Leaf {
  id: TextId;
  index: number;
  count: number;
  /** One character is one byte. */
  text: string;
}

const isText = (value: unknown): value is string => typeof value === 'string';
const FITS = {
  id: (value: unknown) => isText(value) && /^[0-9a-f]{32}$/.test(value),
  text: isText,
  texts: (value: unknown) => Array.isArray(value) && value.every(isText),
  count: (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0,
  switch: (value: unknown) => typeof value === 'boolean',
};

const SHAPES: Readonly<Record<Letter['says'], Record<string, keyof typeof FITS>>> = {
  want: { id: 'id', from: 'count' },
  check: { token: 'text', id: 'id', afresh: 'switch' },
  verdict: { token: 'text', problems: 'texts', warnings: 'texts' },
  propose: { token: 'text', id: 'id', base: 'count', checked: 'count', cold: 'switch', confirmMs: 'count' },
  keep: { token: 'text', number: 'count' },
  refusal: { token: 'text', text: 'text' },
};

/** Sentences that do not fit into a part are cut short, and the last ones left out. */
export function encodeLetter(letter: Letter): Part {
  const bytes = bytesOf(letter);
  return bytes === null ? encodeLetter(shorter(letter)) : { kind: PART.letter, bytes };
}

function shorter(letter: Letter): Letter {
  const halved = (text: string): string => `${text.slice(0, text.length / 2)} ...`;
  if (letter.says === 'refusal') return { ...letter, text: halved(letter.text) };
  if (letter.says !== 'verdict') throw new RangeError(`a letter "${letter.says}" is too long`);
  const { problems, warnings } = letter;
  if (warnings.length > 0) return { ...letter, warnings: warnings.slice(0, -1) };
  return { ...letter, problems: problems.length > 1 ? problems.slice(0, -1) : problems.map(halved) };
}

/** Null: damaged, or of a later version. */
export function decodeLetter({ bytes }: Part): Letter | null {
  const value = valueOf(bytes);
  if (!isRecord(value) || !isText(value['says']) || !Object.hasOwn(SHAPES, value['says'])) return null;
  const fields = Object.entries(SHAPES[value['says'] as Letter['says']]);
  if (isText(value['token']) && value['token'].length > 64) return null;
  return fields.every(([name, kind]) => FITS[kind](value[name])) ? (value as unknown as Letter) : null;
}

/** Null: the parcel has no leaf of that index. */
export function encodeLeaf(id: TextId, parcel: string, index: number): Part | null {
  const count = Math.ceil(parcel.length / LEAF_LENGTH);
  if (index >= count) return null;
  const text = parcel.slice(index * LEAF_LENGTH, (index + 1) * LEAF_LENGTH);
  const bytes = new Uint8Array(LEAF_HEADER + text.length);
  bytes.set([index, count], putHex(bytes, 0, id, 16));
  for (let i = 0; i < text.length; i++) bytes[LEAF_HEADER + i] = text.charCodeAt(i);
  return { kind: PART.leaf, bytes };
}

/** Null: damaged. */
export function decodeLeaf({ bytes }: Part): Leaf | null {
  if (bytes.length <= LEAF_HEADER || bytes.length > PART_MAX || bytes[16]! >= bytes[17]!) return null;
  const text = String.fromCharCode(...bytes.subarray(LEAF_HEADER));
  return { id: hexAt(bytes, 0, 16), index: bytes[16]!, count: bytes[17]!, text };
}
