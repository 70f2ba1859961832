/** Whether anything is other than at the last look: most inputs change nothing that a decision stands on, and then it stands. */

/**
 * What a decision stood on, noted in one order: plain data that is never changed in place. No text is put together of it, for
 * that costs more than many a decision.
 */
export type Facts = unknown[];

/** Of plain data, however deep; what is undefined is as good as absent. */
export function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isComposed(one) || !isComposed(other)) return false;
  if (Array.isArray(one) || Array.isArray(other)) return isSameList(one, other);
  for (const key in one) if (!isSame(one[key], other[key])) return false;
  for (const key in other) if (one[key] === undefined && other[key] !== undefined) return false;
  return true;
}

function isSameList(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other) || one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at] && !isSame(one[at], other[at])) return false;
  return true;
}

function isComposed(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
