import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import { TEST_WRITE_ID } from '../../core/membership/peers/disk-test.js';
import type { Node } from '../../core/node.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** By default, a package fails back once its primary node has been healthy for this many times `nodeTimeout`. */
export const FAILBACK_HEALTHY_TIMEOUTS = 5;
/**
 * The tolerance factor for clocks, which may drift by 0.1%. The next constant allows for a daemon noticing a NIC change
 * one poll later.
 */
const SLACK = 0.99;
const SEEN_WITHIN_MS: Ms = 100;

/**
 * Rule L6: nothing moves to a target where it cannot stay. A network never fails over to a NIC without a carrier, and
 * fails back only after the primary has had one for `upDelay`. A package fails back only after the primary node's
 * daemon has run for the required time, and never moves to a node that has had time to report an unwritable state
 * directory. The deciding node uses its own configuration, and knows only of carrier changes that happened while it was
 * not frozen.
 */
export class HealthyTargetInvariant implements Invariant {
  readonly name = 'L6';
  readonly #facts: ClusterFacts;
  /** Maps a NIC such as `alpha.eth0` to whether it has a carrier, and since when. */
  readonly #carrier = new Map<string, { lit: boolean; since: Ms }>();
  /** Maps each node to the time since which all writes of its daemon have failed. */
  readonly #storesNothing = new Map<string, Ms>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  changed(touched: ReadonlySet<string>): void {
    for (const node of touched) {
      for (const { name, admin, carrier } of this.#facts.host(node).nics()) {
        const key = `${node}.${name}`;
        const lit = admin && carrier;
        if (this.#carrier.get(key)?.lit !== lit) this.#carrier.set(key, { lit, since: this.#facts.now() });
      }
    }
  }

  stepping(node: string, input: Input): void {
    if (input.kind === 'started' || (input.kind === 'persisted' && !input.failed)) {
      this.#storesNothing.delete(node);
    } else if (input.kind === 'persisted' && input.id !== TEST_WRITE_ID && !this.#storesNothing.has(node)) {
      this.#storesNothing.set(node, this.#facts.now());
    }
  }

  journalled({ event, node, net = '', from, to = '', cause, package: name = '' }: NodeEvent, { cluster }: Node): void {
    // Read the NICs' carriers again before checking the failover. This checker is notified of changes only after the
    // current simulated instant, but a daemon that polls in that instant already knows of them.
    if (event === 'switch-started') {
      this.changed(new Set([node]));
      this.#checkNicFailover(cluster, node, net, to, cause);
    }
    if (event === 'placed' && from !== to) this.#checkPlacement(cluster, name, to);
    if (event === 'placed' && cause === 'failback' && this.#facts.nodes.includes(to)) {
      this.#checkFailback(cluster, name, to);
    }
  }

  #checkNicFailover({ nets, timing }: Cluster, node: string, net: string, to: string, cause: string | undefined): void {
    const known = this.#carrier.get(`${node}.${to}`);
    if (known === undefined || cause === 'operator') return;
    const forMs = this.#facts.now() - known.since;
    const where = `${node} moved the addresses of network ${net} to ${to}`;
    const unseenMs = Math.min(forMs, this.#facts.now() - this.#facts.host(node).awakeSince);
    if (!known.lit && unseenMs > 2 * timing.carrierPollMs + SEEN_WITHIN_MS) {
      this.#facts.violated('L6', `${where}, which had had no carrier for ${forMs.toFixed(0)} ms`);
    }
    const delayMs = nets.find((candidate) => candidate.name === net)?.upDelayMs ?? 0;
    if (known.lit && cause === 'switch-back' && forMs < SLACK * delayMs) {
      this.#facts.violated(
        'L6',
        `${where}, the primary interface, which had had a carrier for only ${forMs.toFixed(0)} ms`,
      );
    }
  }

  /**
   * Checks that the node that is given a package can write its state to disk. A coordinator that considers the node
   * alive must know of write failures older than `nodeTimeout`.
   */
  #checkPlacement({ timing }: Cluster, name: string, to: string): void {
    const forMs = this.#facts.now() - (this.#storesNothing.get(to) ?? Infinity);
    if (forMs > timing.nodeTimeoutMs) {
      this.#facts.violated(
        'L6',
        `package ${name} was placed on ${to}, which had been unable to write its state for ${forMs.toFixed(0)} ms`,
      );
    }
  }

  #checkFailback({ timing, packages }: Cluster, name: string, to: string): void {
    const healthyMs = this.#facts.now() - this.#facts.host(to).runsSince;
    // Excuse the move if the destination's daemon has just exited, because no other node can know that yet.
    if (healthyMs === -Infinity) return;
    const { failbackDelayMs = FAILBACK_HEALTHY_TIMEOUTS * timing.nodeTimeoutMs } = packages.find(
      (it) => it.name === name,
    )!;
    if (healthyMs < SLACK * failbackDelayMs) {
      this.#facts.violated(
        'L6',
        `package ${name} failed back to ${to}, which had been healthy for only ${healthyMs.toFixed(0)} ms`,
      );
    }
  }
}
