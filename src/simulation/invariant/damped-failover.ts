import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import { sourceNodeOfRevertibleMove } from '../../core/membership/membership.js';
import type { Node } from '../../core/node.js';
import {
  backOffMs,
  failoverBackOffKindForCause,
  isFailover,
  LONGEST_BACK_OFF_MS,
  type FailureKind,
} from './back-off.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { failoverCountResetKey } from './no-flapping.js';

/** The tolerance factor for clocks, which may run fast by 0.1%. */
const SLACK = 0.99;

/** A series of consecutive failovers of one kind that the same coordinator has decided. */
interface Series {
  reign: string;
  node: string;
  kind: FailureKind;
  count: number;
  lastAt: Ms;
  /**
   * Whether the last failover is a prepared move (the old node serves until the new one is ready) that has not
   * completed. Canceling such a move is never delayed.
   */
  mayBeCalledOff: boolean;
}

/**
 * Rule L6: repeated failovers of a package must wait for the back-off, a delay that grows with each one. Only the
 * failovers of one election term are compared, because a proposal of an earlier coordinator may never have been
 * committed.
 */
export class FailoverBackOffInvariant implements Invariant {
  readonly name = 'L6';
  readonly #facts: ClusterFacts;
  readonly #series = new Map<string, Series>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(node: string, _: Input, { state }: Node): void {
    for (const [name, series] of this.#series) {
      if (series.mayBeCalledOff && series.node === node) {
        series.mayBeCalledOff = sourceNodeOfRevertibleMove(state.membership, name) !== null;
      }
    }
  }

  journalled(entry: NodeEvent, machine: Node): void {
    const { event, cause, node, package: name = '' } = entry;
    if (event === 'file') this.#series.clear();
    if (event === 'placed' && cause === 'operator') this.#series.delete(name);
    const pkg = isFailover(entry) ? machine.cluster.packages.find((it) => it.name === name) : undefined;
    if (pkg === undefined) return;
    const kind = failoverBackOffKindForCause(pkg, cause);
    if (kind === null) {
      // This failover has no back-off. If the package sets `stopAfterMoves`, baton still counts it, which ends the
      // series of consecutive failovers of one kind.
      if (pkg.stopAfterMoves !== undefined) this.#series.delete(name);
      return;
    }
    const now = this.#facts.now();
    const reign = failoverCountResetKey(entry, machine);
    const before = this.#series.get(name);
    let count = 1;
    if (before?.reign === reign && before.kind === kind) {
      const afterMs = now - before.lastAt;
      const dueMs = backOffMs(pkg, before.count);
      if (afterMs < SLACK * dueMs && !before.mayBeCalledOff) {
        this.#facts.violated(
          'L6',
          `package ${name} failed over (${cause}) only ${afterMs.toFixed(0)} ms after attempt ${before.count}, although the back-off is ${dueMs} ms`,
        );
      }
      if (afterMs < SLACK * Math.min(pkg.movesWindowMs, dueMs + LONGEST_BACK_OFF_MS)) count += before.count;
    }
    this.#series.set(name, { reign, node, kind, count, lastAt: now, mayBeCalledOff: true });
  }
}
