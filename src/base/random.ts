/**
 * A seeded pseudorandom number generator (mulberry32). Its whole state is one number, so it can be stored in the node's
 * plain-data state.
 */

/** Returns the next random number in [0, 1) and advances the state. */
export function nextRandom(state: { seed: number }): number {
  state.seed = (state.seed + 0x6d2b79f5) | 0;
  let mixed = Math.imul(state.seed ^ (state.seed >>> 15), 1 | state.seed);
  mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
  return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
}
