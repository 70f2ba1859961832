import type { Ms } from '../../input.js';
import type { Facts, Invariant, Told } from './invariant.js';

/** What follows from an operator's word. */
const BY_HAND: ReadonlySet<string> = new Set([
  ...['operator', 'package-halted', 'node-halted', 'node-removed', 'node-leaving', 'cluster-halted', 'follows'],
]);

/**
 * L6: no flapping: within `flapWindow` at most `flapMax` switches back of a net, within `movesWindow` at most `movesMax` moves of
 * a package that nobody asked for, whichever node decides them. That nothing is left on a dead NIC is looked at with L2.
 */
export class NoFlapping implements Invariant {
  readonly name = 'L6';
  readonly #facts: Facts;
  /** `alpha public`, `web` → when. */
  readonly #times = new Map<string, Ms[]>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  journalled({ event, node, net = '', package: name = '', from, to, cause }: Told): void {
    const { cluster } = this.#facts;
    if (event === 'switch-started' && cause === 'switch-back') {
      const limits = cluster.nets.find((candidate) => candidate.name === net);
      if (limits) this.#count(`${net} of ${node} is switched back`, limits.flapMax, limits.flapWindowMs);
    }
    if (event !== 'placed') return;
    const what = `${name} is moved`;
    // From there on it counts anew.
    if (cause === 'operator') this.#times.delete(what);
    const isMove = from !== undefined && to !== undefined && to !== 'halt' && from !== to;
    const limits = cluster.packages.find((candidate) => candidate.name === name);
    if (isMove && limits && !BY_HAND.has(cause)) this.#count(what, limits.movesMax, limits.movesWindowMs);
  }

  #count(what: string, most: number, withinMs: Ms): void {
    const now = this.#facts.now();
    const times = [...(this.#times.get(what) ?? []).filter((at) => now - at < withinMs), now];
    this.#times.set(what, times);
    if (times.length > most)
      this.#facts.violated(
        'L6',
        `${what} ${times.length} times within ${(withinMs / 1000).toFixed(0)} s, ${most} are allowed`,
      );
  }
}
