/**
 * What follows from something that never changes, as from a part of the cluster file, reckoned once for each: it is no state,
 * and every input asks for it. `more` follows from the same file.
 */
export function computedOnce<From extends object, More extends unknown[], Found>(
  reckon: (from: From, ...more: More) => Found,
): (from: From, ...more: More) => Found {
  const known = new WeakMap<From, { found: Found }>();
  return (from, ...more) => {
    let kept = known.get(from);
    if (kept === undefined) {
      kept = { found: reckon(from, ...more) };
      known.set(from, kept);
    }
    return kept.found;
  };
}
