import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { totalMoveDelayFromProgramsMs } from '../../core/placement/programs.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import { maxCheckDetectionMs } from './bounds.js';
import { actualServiceState } from './checked-service.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/**
 * The time to react to a failed check, in units of `nodeTimeout`. The result reaches the coordinator and its order
 * comes back, or else the lease ends.
 */
const REACTS_WITHIN_TIMEOUTS = 3;

/**
 * The faults under which the time limit for reacting to a failed check still holds, because a message or a command
 * either works at its normal speed or not at all.
 */
const CLEAN_FAULTS: readonly Fault['fault'][] = [
  ...(['service-off', 'power-off', 'kill', 'stop'] as const),
  ...(['cut', 'admin-down', 'split', 'switch-off', 'drift'] as const),
];

export const hasRequiredCheck = ({ checks }: Package): boolean => checks?.some(({ required }) => required) ?? false;

/**
 * Rule S17: no node begins to serve a package without having passed its required checks, and none answers for the
 * package for longer than detection takes while one of them fails there. Locks and maintenance suspend the second part.
 */
export class RequiredCheckInvariant implements Invariant {
  readonly name = 'S17';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #packages: readonly Package[];
  /** Maps each package to the nodes that answered for it at the last change. */
  readonly #owners = new Map<string, string[]>();
  /** Maps each boot of a node to the time at which its daemon first started. */
  readonly #firstRun = new Map<string, Ms>();
  #disturbances = -1;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.#packages = facts.cluster.packages.filter(hasRequiredCheck);
  }

  changed(touched: ReadonlySet<string>): void {
    for (const node of touched) {
      const { runsSince } = this.#facts.host(node);
      if (runsSince < Infinity && !this.#firstRun.has(this.#bootOf(node))) {
        this.#firstRun.set(this.#bootOf(node), runsSince);
      }
    }
    const { disturbances } = this.#lab;
    for (const pkg of this.#packages) {
      const answering = this.#answering(pkg);
      for (const node of answering) if (!this.#owners.get(pkg.name)?.includes(node)) this.#begins(pkg, node);
      this.#owners.set(pkg.name, answering);
      if (disturbances !== this.#disturbances) this.#checkLater(pkg, disturbances);
    }
    this.#disturbances = disturbances;
  }

  #bootOf(node: string): string {
    return `${node} ${this.#facts.host(node).powerLosses}`;
  }

  #begins(pkg: Package, node: string): void {
    const { isOn, since } = actualServiceState(this.#lab, node, pkg, 'required');
    if (isOn || !this.#hasFirstFile(node)) return;
    const hasNeverPassed = since <= (this.#firstRun.get(this.#bootOf(node)) ?? -Infinity);
    if (hasNeverPassed || (this.#mustKnow(pkg, node, since) && this.#obeysChecks(node))) {
      this.#facts.violated(
        'S17',
        `${node} started to serve package ${pkg.name}, although a required health check is failing there`,
      );
    }
  }

  #checkLater(pkg: Package, disturbances: number): void {
    this.#facts.after(this.#withinMs(pkg), () => {
      if (this.#lab.disturbances !== disturbances) return;
      const failing = pkg.nodes.filter((node) => !actualServiceState(this.#lab, node, pkg, 'required').isOn);
      if (failing.length === 0) return;
      for (const node of this.#answering(pkg)) {
        if (failing.includes(node) && this.#mustKnow(pkg, node, -Infinity) && this.#obeysChecks(node)) {
          this.#facts.violated(
            'S17',
            `${node} still answers for package ${pkg.name}, although a required health check has been failing there for ${this.#withinMs(pkg).toFixed(0)} ms`,
          );
        }
      }
      this.#checkLater(pkg, disturbances);
    });
  }

  #withinMs({ checks }: Package): Ms {
    const { cluster } = this.#facts;
    return (
      maxCheckDetectionMs(checks) +
      REACTS_WITHIN_TIMEOUTS * cluster.timing.nodeTimeoutMs +
      totalMoveDelayFromProgramsMs(cluster)
    );
  }

  /** Returns whether the node has had the time to notice a failure that began at `since`, and to act on it. */
  #mustKnow(pkg: Package, node: string, since: Ms): boolean {
    const forMs = this.#facts.now() - Math.max(since, this.#facts.host(node).awakeSince);
    return forMs >= this.#withinMs(pkg) && this.#lab.activeFaults.every(({ fault }) => CLEAN_FAULTS.includes(fault));
  }

  #obeysChecks(node: string): boolean {
    const clusterState = this.#lab.network.daemons.get(node)!.node?.state.membership.record.document;
    return (
      this.#hasFirstFile(node) && !clusterState?.orders.locks && !clusterState?.orders.kept && !clusterState?.restarts
    );
  }

  /** Returns whether the node still runs the initial configuration. A different file may have different checks. */
  #hasFirstFile(node: string): boolean {
    return this.#lab.network.daemons.get(node)?.node?.cluster.digest === this.#facts.cluster.digest;
  }

  /**
   * Returns the nodes that answer for the package and have baton's nftables rules in place. A node whose firewall was
   * flushed is left out, because it answers for any address that is added there.
   */
  #answering({ name }: Package): string[] {
    const addresses = floatingAddressesOfPackage(this.#facts.cluster, name);
    const nodes = new Set(addresses.flatMap(({ id }) => this.#facts.answering(id)));
    return [...nodes].filter((node) => this.#facts.host(node).gateStands);
  }
}
