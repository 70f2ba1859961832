import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import {
  BLANK_VERSION,
  compareVersions,
  formatStateVersion,
  isAfterForce,
  type StateVersion,
} from '../../core/membership/replication/cluster-state.js';
import type { Node } from '../../core/node.js';
import { FencedNodeTracker } from './fenced-nodes.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/**
 * Rule S4: each epoch of a package (one numbered assignment to a node) has at most one owner and is never reused, so no
 * node starts serving in an epoch older than the newest. A node may finish what it began in an older epoch, and a
 * fenced node may start the package again for the rest of its lease. With `quorum: none`, partitioned nodes count terms
 * independently, and rule S1 (one owner per address) exempts them too.
 */
export class MonotonicEpochInvariant implements Invariant {
  readonly name = 'S4';
  readonly #facts: ClusterFacts;
  /**
   * Maps a package and its epoch (the number of one assignment to a node), such as `web 3.2`, to the node that served
   * it.
   */
  readonly #served = new Map<string, string>();
  readonly #newest = new Map<string, StateVersion>();
  #forcedVersion = BLANK_VERSION;

  readonly #fenced: FencedNodeTracker;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    this.#fenced = new FencedNodeTracker(facts);
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    this.#fenced.stepped(node, input, actions);
  }

  /**
   * Checks the package's epoch (the number of its assignment to a node) on each `package` event. That is enough,
   * because a node logs every change of a package's state.
   */
  journalled({ event, node, package: name = '', to, cause }: NodeEvent, machine: Node): void {
    const { document: clusterState } = machine.state.membership.record;
    const version = clusterState?.version ?? BLANK_VERSION;
    if (event === 'formed' && cause === 'forced') {
      this.#forcedVersion = version;
      // A force discards the history of an earlier force that the node has missed.
      for (const [it, epoch] of this.#newest) {
        if (isAfterForce(epoch, clusterState!.placements[it]?.epoch ?? epoch)) this.#newest.delete(it);
      }
    }
    if (event !== 'package' || this.#facts.cluster.quorum === 'none') return;
    const { state, epoch } = machine.state.jobs[name] ?? { state: 'halted', epoch: null };
    if (epoch === null || state === 'halted') return;
    const key = `${name} ${formatStateVersion(epoch)}`;
    const server = this.#served.get(key);
    // A recording that begins mid-run lacks the start to which this stop belongs.
    if (server === undefined && to === 'halting') return;
    if (server === node && (to !== 'starting' || this.#fenced.mayHoldOldLease(node))) return;
    if (server !== undefined && server !== node) {
      this.#facts.violated(
        'S4',
        `${node} started a package under the coordinator's assignment ${key}, which ${server} had already used`,
      );
    }
    this.#served.set(key, node);
    const newest = this.#newest.get(name);
    if (newest && compareVersions(epoch, newest) < 0) {
      this.#facts.violated(
        'S4',
        `${node} started a package under the outdated assignment ${key}, although the newer assignment ${formatStateVersion(newest)} had already been used`,
      );
    }
    // The epochs of a second quorum are discarded when it meets the forced nodes, so they outdate nothing.
    else if (!isAfterForce(this.#forcedVersion, version)) {
      this.#newest.set(name, epoch);
    }
  }
}
