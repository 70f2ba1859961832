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
export function isDeepEqual(first: unknown, second: unknown): boolean {
  if (first === second) return true;
  if (!isObject(first) || !isObject(second)) return false;
  if (Array.isArray(first) || Array.isArray(second)) return isDeepEqualArray(first, second);
  for (const key in first) if (!isDeepEqual(first[key], second[key])) return false;
  for (const key in second) if (first[key] === undefined && second[key] !== undefined) return false;
  return true;
}

function isDeepEqualArray(first: unknown, second: unknown): boolean {
  if (!Array.isArray(first) || !Array.isArray(second) || first.length !== second.length) return false;
  for (let at = 0; at < first.length; at++) {
    if (first[at] !== second[at] && !isDeepEqual(first[at], second[at])) return false;
  }
  return true;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
