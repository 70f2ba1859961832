import type { Fault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import { diagnose } from '../../render/diagnosis/diagnose.js';
import { addressesOf } from './client-experience.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The status has settled this long after the start, and evictions are over this long after a loss, in multiples of `nodeTimeout`. */
const SETTLED_TIMEOUTS = 3;
const SURVIVES_WITHIN_TIMEOUTS = 15;

/**
 * Rule L16: if a settled status reports no problem, a package that may fail over survives its node's power loss. Only the
 * first fault of a run is judged, so that no other can be hidden from baton. The status is the claim under test, and the
 * network shows whether it was true.
 */
export class ReadyMeansSurvivesInvariant implements Invariant {
  readonly name = 'L16';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  #isExcused = false;
  /** The packages that must survive. It is null until the power loss. */
  #promised: Package[] | null = null;
  /** The node that last answered for each package, because one that has lost its power answers for none. */
  readonly #served = new Map<Package, string | undefined>();

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  stepping(_node: string, { kind }: Input): void {
    if (kind === 'operator-asked' || kind === 'file-taken') this.#isExcused = true;
  }

  changed(): void {
    if (this.#isExcused || this.#promised !== null) return;
    for (const pkg of this.#facts.cluster.packages) {
      const [node] = this.#facts.answering(addressesOf(pkg)[0] ?? '');
      if (node !== undefined) this.#served.set(pkg, node);
    }
  }

  faulted(fault: Fault, isInjected: boolean): void {
    if (fault.fault === 'drift' || this.#isExcused) return;
    if (this.#promised === null && isInjected && fault.fault === 'power-off' && this.#reportsNoProblem(fault.node)) {
      this.#watch(fault.node);
    } else {
      this.#isExcused = true;
    }
  }

  isWaiting(): boolean {
    return this.#stillDown().length > 0;
  }

  #stillDown(): Package[] {
    const isDown = (address: string): boolean => this.#facts.answering(address).length === 0;
    return this.#isExcused ? [] : (this.#promised ?? []).filter((pkg) => addressesOf(pkg).some(isDown));
  }

  /** The other nodes have not noticed the loss yet, so their statuses still describe the time before it. */
  #reportsNoProblem(lost: string): boolean {
    const facts = this.#facts;
    const settledBy = facts.now() - SETTLED_TIMEOUTS * facts.cluster.timing.nodeTimeoutMs;
    return facts.nodes.every((node) => {
      if (node === lost) return true;
      const status = facts.host(node).awakeSince <= settledBy ? this.#lab.network.daemons.get(node)?.status() : null;
      return status != null && diagnose(status).length === 0;
    });
  }

  #watch(lost: string): void {
    const facts = this.#facts;
    const { packages, timing } = facts.cluster;
    this.#promised = packages.filter((pkg) => this.#served.get(pkg) === lost && mayFailOver(pkg, packages));
    const withinMs: Ms = SURVIVES_WITHIN_TIMEOUTS * timing.nodeTimeoutMs;
    const { disturbances } = this.#lab;
    facts.after(withinMs, () => {
      for (const { name } of this.#lab.disturbances === disturbances ? this.#stillDown() : []) {
        facts.violated('L16', `the status reported no problem, but ${name} did not survive the loss of ${lost}`);
      }
      this.#isExcused = true;
    });
  }
}

/** Programs take their own time to start, and a leader check leaves the failover to the service. */
function mayFailOver(pkg: Package, all: readonly Package[]): boolean {
  const { nodes, enabled, failover, givesWay, resources, checks = [], dependsOn } = pkg;
  const isAutomatic = enabled && failover !== 'manual' && failover !== 'never' && nodes.length > 1 && !givesWay;
  const isPlain = resources.every(({ kind }) => kind === 'address') && checks.every(({ leader }) => !leader);
  return isAutomatic && isPlain && all.every((other) => !dependsOn.includes(other.name) || mayFailOver(other, all));
}
