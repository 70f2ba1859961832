/** One difference between two configuration files, described with the keys and values as they are written in the files. */

import { isDeepStrictEqual } from 'node:util';

export interface ConfigDifference {
  /** The path of the key that differs, such as `packages.web.resources`. */
  at: string;
  /** The old value. It is absent if the value was added. */
  from?: unknown;
  /** The new value. It is absent if the value was removed. */
  to?: unknown;
}

const isMapping = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/**
 * Compares the parsed YAML of two configuration files. The `key` setting is ignored, because each node may keep its key
 * file in a different place.
 */
export function diffConfigs(before: Record<string, unknown>, after: Record<string, unknown>): ConfigDifference[] {
  return diffValues('', { ...before, key: null }, { ...after, key: null });
}

function diffValues(at: string, from: unknown, to: unknown): ConfigDifference[] {
  if (isDeepStrictEqual(from, to)) return [];
  if (isMapping(from) && isMapping(to)) {
    const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])];
    return keys.flatMap((key) => diffValues(at === '' ? key : `${at}.${key}`, from[key], to[key]));
  }
  const members = Array.isArray(from) && Array.isArray(to) ? diffListMembers(at, from, to) : [];
  // If no member was added or removed, the lists differ in order, so report both values whole.
  return members.length > 0 ? members : [{ at, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }];
}

function diffListMembers(at: string, from: readonly unknown[], to: readonly unknown[]): ConfigDifference[] {
  const lacking = (some: readonly unknown[], others: readonly unknown[]): unknown[] => {
    const known = new Set(others.map((it) => JSON.stringify(it)));
    return some.filter((it) => !known.has(JSON.stringify(it)));
  };
  return [...lacking(from, to).map((it) => ({ at, from: it })), ...lacking(to, from).map((it) => ({ at, to: it }))];
}
