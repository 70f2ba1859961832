/**
 * Detects whether anything has changed since the last evaluation. Most inputs change nothing that a decision depends
 * on, so the decision can be reused.
 */

/**
 * The values that a decision depended on, in a fixed order, which are compared to see whether it must be recomputed.
 * They are plain data and are never mutated. They are not serialized into a string, because that costs more than many
 * of the decisions.
 */
export type DecisionInputs = unknown[];

/** Compares plain data to any depth. A property that is undefined equals one that is absent. */
export function isDeepEqual(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isObject(one) || !isObject(other)) return false;
  if (Array.isArray(one) || Array.isArray(other)) return isDeepEqualArray(one, other);
  for (const key in one) if (!isDeepEqual(one[key], other[key])) return false;
  for (const key in other) if (one[key] === undefined && other[key] !== undefined) return false;
  return true;
}

function isDeepEqualArray(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other) || one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at] && !isDeepEqual(one[at], other[at])) return false;
  return true;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
