/**
 * Memoizes a function by its first argument, which must be immutable, such as a section of the configuration. It suits
 * derived values that are needed for every input but are not stored in the state. The arguments in `more` are not part
 * of the cache key, so they must derive from the same configuration.
 */
export function memoizeByObject<From extends object, More extends unknown[], Found>(
  compute: (from: From, ...more: More) => Found,
): (from: From, ...more: More) => Found {
  const known = new WeakMap<From, { found: Found }>();
  return (from, ...more) => {
    let kept = known.get(from);
    if (kept === undefined) {
      kept = { found: compute(from, ...more) };
      known.set(from, kept);
    }
    return kept.found;
  };
}
