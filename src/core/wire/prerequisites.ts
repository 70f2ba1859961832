/**
 * Encodes some of the prerequisites that the sender's host has for a package (heartbeat part `prerequisites`). The format
 * is JSON: `[package, { prerequisite: digest }]`.
 */

import { isRecord } from '../../base/guards.js';
import type { PackagePrerequisites } from '../input.js';
import { encodeJsonPart, decodeJsonPart } from './json-part.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/**
 * Encodes a package's prerequisites in as many parts as necessary. A prerequisite whose name alone does not fit in a
 * part is omitted.
 */
export function encodePrerequisites(name: string, prerequisites: PackagePrerequisites): HeartbeatPart[] {
  const bytes = encodeJsonPart([name, prerequisites]);
  if (bytes !== null) return [{ kind: PART_KIND.prerequisites, bytes }];
  const entries = Object.entries(prerequisites);
  return entries.length < 2 ? [] : entries.flatMap(([thing, digest]) => encodePrerequisites(name, { [thing]: digest }));
}

/** Decodes a package name and its prerequisites. Returns null if the data is malformed. */
export function decodePrerequisites(bytes: Uint8Array): [string, PackagePrerequisites] | null {
  const value = decodeJsonPart(bytes);
  const [name, prerequisites] = Array.isArray(value) ? (value as unknown[]) : [];
  if (typeof name !== 'string' || !isRecord(prerequisites)) return null;
  const isValid = Object.values(prerequisites).every((digest) => digest === null || typeof digest === 'string');
  return isValid ? [name, prerequisites as PackagePrerequisites] : null;
}
