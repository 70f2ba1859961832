import type { Fault, LossFault, NicRef } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster, NodeNet, Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import { maxLossDetectionMs } from './bounds.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** With more loss than this range, the polls and heartbeats may declare the NIC or its node dead first. */
const LOSS_PERCENT = { min: 5, max: 40 };
const BACKGROUND_PERCENT_MAX = 0.1;

interface Obligation {
  fault: LossFault;
  at: NicRef;
  /** The addresses that must leave the NIC. */
  addresses: string[];
  withinMs: Ms;
}

/**
 * Rule L13: lasting loss of 5% or more on one cable is left in bounded time, if there is a clean alternative and enough
 * evidence to locate it. The rule applies to the first such fault of a run, while nothing worse than noise and short
 * stalls accompanies it, because earlier faults leave holds behind. Each disturbance starts the time again.
 */
export class LossyLinkLeftInvariant implements Invariant {
  readonly name = 'L13';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  #obligation: Obligation | null = null;
  #isExcused = false;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  stepping(_node: string, { kind }: Input): void {
    if (kind === 'operator-asked' || kind === 'file-taken') this.#isExcused = true;
  }

  faulted(fault: Fault, isInjected: boolean): void {
    if (isNoise(fault, this.#facts.cluster)) return;
    if (isInjected && this.#obligation === null && fault.fault === 'loss') this.#obligation = this.#obligationOf(fault);
    if (isInjected && this.#obligation?.fault === fault) this.#watch(this.#obligation);
    else this.#isExcused = true;
  }

  isWaiting(): boolean {
    if (this.#isExcused || this.#obligation === null) return false;
    const { at, addresses } = this.#obligation;
    const nic = this.#lab.network.hosts.get(at.node)!.nics.get(at.nic)!;
    return addresses.some((address) => nic.has(address));
  }

  #watch(obligation: Obligation): void {
    const { fault, at, withinMs } = obligation;
    const { disturbances } = this.#lab;
    this.#facts.after(withinMs, () => {
      if (!this.isWaiting()) return;
      if (this.#lab.disturbances !== disturbances) return this.#watch(obligation);
      const text = `${at.node} has stayed on ${at.nic} for ${(withinMs / 1000).toFixed(0)} s`;
      this.#facts.violated('L13', `${text}, although it loses ${fault.percent}% and a clean alternative exists`);
    });
  }

  #obligationOf(fault: LossFault): Obligation | null {
    const { cluster } = this.#facts;
    const { at, percent, forMs } = fault;
    if (at === undefined || forMs !== undefined || percent < LOSS_PERCENT.min || percent > LOSS_PERCENT.max) {
      return null;
    }
    const own = cluster.nodes.find(({ name }) => name === at.node)?.nets.find(({ primary }) => primary === at.nic);
    const net = cluster.nets.find(({ name }) => name === own?.net);
    if (own === undefined || net === undefined || net.quality !== undefined || net.mac === 'follow') return null;
    if (this.#facts.nodes.some((node) => this.#facts.host(node).awakeSince === Infinity)) return null;
    const members = cluster.nodes.flatMap(({ nets }) => nets.filter((it) => it.net === net.name));
    const partners = members.reduce((sum, { standby }) => sum + 1 + standby.length, -1);
    const hasTarget = (own.targets ?? net.targets).length > 0;
    // The probes of a routed network, and the requests to a ping target, are all small.
    if (fault.frames === 'large' ? net.routed || partners < 2 : partners < (hasTarget ? 1 : 2)) return null;
    const withinMs = maxLossDetectionMs(cluster.timing, fault, net, partners);
    return { fault, at, addresses: movableAddresses(cluster, own), withinMs };
  }
}

function isNoise(fault: Fault, { timing }: Cluster): boolean {
  if (fault.fault === 'loss') return (fault.at ?? fault.trunk) === undefined && fault.percent <= BACKGROUND_PERCENT_MAX;
  if (fault.fault === 'freeze-for') return fault.forMs <= timing.nodeTimeoutMs / 2;
  return fault.fault === 'drift' || fault.fault === 'duplicate';
}

function movableAddresses({ packages }: Cluster, own: NodeNet): string[] {
  if (own.standby.length > 0) return own.addresses.map(({ address }) => address);
  return packages
    .filter((pkg) => isFreeToMove(pkg, packages))
    .flatMap(({ resources }) =>
      resources.flatMap((it) => (it.kind === 'address' && it.net === own.net ? it.address.address : [])),
    );
}

/** Returns whether the package has only addresses, and no setting that could keep it on its node. */
function isFreeToMove(pkg: Package, all: readonly Package[]): boolean {
  return (
    pkg.nodes.length > 1 &&
    pkg.failover === 'configured-node' &&
    pkg.resources.every(({ kind }) => kind === 'address') &&
    (pkg.checks ?? pkg.reachability ?? pkg.providerAddresses) === undefined &&
    all.every(({ dependsOn, excludes }) => dependsOn.length + excludes.length === 0)
  );
}
