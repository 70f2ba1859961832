import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { isFailover } from './back-off.js';
import { addressesOf } from './client-experience.js';
import { FAILBACK_HEALTHY_TIMEOUTS } from './healthy-target.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** The tolerance factor for clocks, which may run fast by 0.1%. */
const SLACK = 0.99;

/**
 * Returns a key that changes whenever the count of a package's moves starts over: with each new coordinator term, and
 * when an operator runs `package reset-failed` for the package.
 */
export function failoverCountResetKey({ node, package: name = '' }: NodeEvent, { state }: Node): string {
  const { document: clusterState } = state.membership.record;
  return `${node} ${clusterState?.version.term} ${clusterState?.orders.packages[name]?.resets ?? 0}`;
}

/**
 * Rule L6: a network fails back at most `flapMax` times within `flapWindow`, and no package fails back after `movesMax`
 * automatic moves within `movesWindow`. Each coordinator counts the moves that it has decided. Rule L2 checks that
 * nothing is left on a dead NIC.
 */
export class NoFlappingInvariant implements Invariant {
  readonly name = 'L6';
  readonly #facts: ClusterFacts;
  /** The times of the failbacks of a node's network, or of the automatic moves of a package under one coordinator. */
  readonly #times = new Map<string, Ms[]>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  journalled(entry: NodeEvent, machine: Node): void {
    const { event, node, net = '', cause } = entry;
    if (event === 'placed') this.#placed(entry, machine);
    if (event !== 'switch-started' || cause !== 'switch-back') return;
    const limits = this.#facts.cluster.nets.find((candidate) => candidate.name === net);
    if (limits === undefined) return;
    const { flapMax, flapWindowMs } = limits;
    const times = this.#count(`${node} ${net}`, flapWindowMs);
    if (times > flapMax) {
      this.#facts.violated(
        'L6',
        `network ${net} on ${node} failed back ${times} times within ${seconds(flapWindowMs)} s, but flapMax is ${flapMax}`,
      );
    }
  }

  /** A package that is away from its first node may yet fail back, and only then is that move judged. */
  isWaiting(begunBy: Ms): boolean {
    const facts = this.#facts;
    const { packages, timing } = facts.cluster;
    return packages.some((pkg) => {
      const first = pkg.nodes[0]!;
      if (pkg.failback !== 'automatic' || !facts.host(first).powered) return false;
      const dueAt =
        begunBy + (pkg.failbackDelayMs ?? FAILBACK_HEALTHY_TIMEOUTS * timing.nodeTimeoutMs) + timing.nodeTimeoutMs;
      return facts.now() < dueAt && addressesOf(pkg).some((address) => !facts.answering(address).includes(first));
    });
  }

  #placed(entry: NodeEvent, machine: Node): void {
    const { package: name = '', from, to, cause } = entry;
    const limits = machine.cluster.packages.find((candidate) => candidate.name === name);
    if (limits === undefined || to === 'halt') return;
    const key = `${name} ${failoverCountResetKey(entry, machine)}`;
    if (cause === 'operator') this.#times.delete(key);
    if (from === to || (cause !== 'failback' && !isFailover(entry))) return;
    const { movesMax, movesWindowMs } = limits;
    const before = this.#count(key, SLACK * movesWindowMs) - 1;
    if (cause === 'failback' && before >= movesMax) {
      this.#facts.violated(
        'L6',
        `package ${name} failed back after ${before} moves within ${seconds(movesWindowMs)} s, but movesMax is ${movesMax}`,
      );
    }
  }

  /** Records an occurrence, and returns how many there were within that time. */
  #count(key: string, withinMs: Ms): number {
    const now = this.#facts.now();
    const times = [...(this.#times.get(key) ?? []).filter((at) => now - at < withinMs), now];
    this.#times.set(key, times);
    return times.length;
  }
}

const seconds = (ms: Ms): string => (ms / 1000).toFixed(0);
