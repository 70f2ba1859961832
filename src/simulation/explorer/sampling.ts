/** Provides random sampling functions on top of the seeded PRNG. */

import type { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';

export function chance(random: Random, probability: number): boolean {
  return random.unit() < probability;
}

export function pick<T>(random: Random, from: readonly T[]): T {
  return from[Math.floor(random.unit() * from.length)]!;
}

/** Picks a value at random from pairs of weight and value. */
export function pickWeighted<T>(random: Random, from: readonly (readonly [number, T])[]): T {
  let left = random.unit() * from.reduce((sum, [weight]) => sum + weight, 0);
  for (const [weight, value] of from) if ((left -= weight) < 0) return value;
  return from.at(-1)![1];
}

export function shuffled<T>(random: Random, from: readonly T[]): T[] {
  const left = [...from];
  const result: T[] = [];
  while (left.length > 0) result.push(...left.splice(Math.floor(random.unit() * left.length), 1));
  return result;
}

/** Returns a log-uniform random duration in whole milliseconds, so that each order of magnitude is equally likely. */
export function randomDuration(random: Random, [from, to]: readonly [Ms, Ms]): Ms {
  return Math.round(from * (to / from) ** random.unit());
}
