/** Some of what the speaker's host has of all that a package needs (part `equipment`), as JSON: `[package, { thing: digest }]`. */
import type { Equipment } from '../input.js';
import { bytesOf, isRecord, valueOf } from './json-part.js';
import { PART, type Part } from './part.js';

/** As many parts as it takes. A thing whose name alone is too long for one is left out. */
export function encodeEquipment(name: string, equipment: Equipment): Part[] {
  const bytes = bytesOf([name, equipment]);
  if (bytes !== null) return [{ kind: PART.equipment, bytes }];
  const things = Object.entries(equipment);
  return things.length < 2 ? [] : things.flatMap(([thing, digest]) => encodeEquipment(name, { [thing]: digest }));
}

/** Null: damaged. */
export function decodeEquipment(bytes: Uint8Array): [string, Equipment] | null {
  const value = valueOf(bytes);
  const [name, equipment] = Array.isArray(value) ? (value as unknown[]) : [];
  if (typeof name !== 'string' || !isRecord(equipment)) return null;
  const isSound = Object.values(equipment).every((digest) => digest === null || typeof digest === 'string');
  return isSound ? [name, equipment as Equipment] : null;
}
