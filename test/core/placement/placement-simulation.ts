/**
 * Simulates package placement over time, assuming that every decision is carried out and each start or stop takes a
 * moment.
 */

import type { Package } from '../../../src/base/cluster.js';
import { decidePlacements } from '../../../src/core/placement/decision.js';
import type { ClusterSnapshot } from '../../../src/core/placement/state.js';
import { EMPTY_ORDERS, makeSnapshot, formatPlacementChanges, type SnapshotSetup } from './snapshots.js';

const MOMENT_MS = 100;

export class PlacementSimulation {
  /** All changes to the cluster state, as formatted by `shown`. */
  readonly changes: string[] = [];
  readonly #snapshot: ClusterSnapshot;
  #since: Record<string, number> = {};

  constructor(packages: Package[], setup: SnapshotSetup = {}) {
    this.#snapshot = makeSnapshot({ ...setup, packages });
  }

  /** The placement of every package that was ever placed, such as `web@alpha` or `web@alpha halt`. */
  get placements(): string[] {
    return formatPlacementChanges({ verdicts: {}, change: this.#snapshot.clusterState.placements });
  }

  /** Returns the node on which the package runs or is about to run, or null if there is none. */
  nodeOf(name: string): string | null {
    const { node = null, state = 'halt' } = this.#snapshot.clusterState.placements[name] ?? {};
    return state === 'run' ? node : null;
  }

  /**
   * Changes a node's state from now on. An offline node releases its packages, and a returning node runs whatever is
   * still placed on it.
   */
  set(node: string, is: Partial<ClusterSnapshot['nodes'][string]>): void {
    const there = this.#snapshot.nodes[node]!;
    Object.assign(there, is);
    if (is.health === undefined) return;
    there.jobs = {};
    for (const [name, { node: at, state, epoch }] of Object.entries(this.#snapshot.clusterState.placements)) {
      if (at !== node) continue;
      this.#snapshot.released[name] = is.health === 'lost' || state === 'halt';
      if (is.health === 'alive' && state === 'run') there.jobs[name] = { state: 'running', epoch, held: true };
    }
  }

  /** Runs until no decision is pending. Returns false if placement has not converged after `changesMax` changes. */
  settle(changesMax: number): boolean {
    const snapshot = this.#snapshot;
    for (const last = this.changes.length + changesMax; this.changes.length <= last;) {
      const since: Record<string, number> = {};
      let dueAt = Infinity;
      snapshot.lasts = (condition, forMs) => {
        const at = (since[condition] ??= this.#since[condition] ?? snapshot.now) + forMs;
        if (snapshot.now < at) dueAt = Math.min(dueAt, at);
        return snapshot.now >= at;
      };
      const decided = decidePlacements(snapshot, EMPTY_ORDERS);
      this.#since = since;
      this.changes.push(...formatPlacementChanges(decided));
      if (Object.keys(decided.change).length === 0 && dueAt === Infinity) return true;
      snapshot.now = Object.keys(decided.change).length === 0 ? dueAt : snapshot.now + MOMENT_MS;
      this.#carryOut(decided.change);
    }
    return false;
  }

  #carryOut(change: ReturnType<typeof decidePlacements>['change']): void {
    const { clusterState, nodes, released } = this.#snapshot;
    for (const [name, next] of Object.entries(change)) {
      const epoch = { term: 4, revision: this.changes.length };
      Object.assign(clusterState.placements, { [name]: { node: next.node, state: next.state, epoch } });
      for (const { jobs } of Object.values(nodes)) delete jobs[name];
      released[name] = next.state === 'halt';
      const there = nodes[next.node!]!;
      if (next.state === 'run' && there.health === 'alive') there.jobs[name] = { state: 'running', epoch, held: true };
    }
  }
}
