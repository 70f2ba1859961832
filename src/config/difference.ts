/** What differs between two cluster files, key by key, in the words of the files themselves. */
import { isDeepStrictEqual } from 'node:util';

export interface Difference {
  /** `packages.web.resources`. */
  at: string;
  /** Absent: it is added. */
  from?: unknown;
  /** Absent: it is removed. */
  to?: unknown;
}

const isMapping = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Of the files' values as YAML gives them. Where each node has its key is none of the cluster's business. */
export function differences(before: Record<string, unknown>, after: Record<string, unknown>): Difference[] {
  return between('', { ...before, key: null }, { ...after, key: null });
}

function between(at: string, from: unknown, to: unknown): Difference[] {
  if (isDeepStrictEqual(from, to)) return [];
  if (isMapping(from) && isMapping(to)) {
    const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])];
    return keys.flatMap((key) => between(at === '' ? key : `${at}.${key}`, from[key], to[key]));
  }
  const members = Array.isArray(from) && Array.isArray(to) ? ofMembers(at, from, to) : [];
  // Lists with the same members differ in their order.
  return members.length > 0 ? members : [{ at, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }];
}

function ofMembers(at: string, from: readonly unknown[], to: readonly unknown[]): Difference[] {
  const lacking = (some: readonly unknown[], others: readonly unknown[]): unknown[] => {
    const known = new Set(others.map((it) => JSON.stringify(it)));
    return some.filter((it) => !known.has(JSON.stringify(it)));
  };
  return [...lacking(from, to).map((it) => ({ at, from: it })), ...lacking(to, from).map((it) => ({ at, to: it }))];
}
