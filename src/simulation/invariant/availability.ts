import type { NicRef } from '../../../drivers/scenario/fault-argument.js';
import { isProviderFault, type Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import { pingTargetsOf } from '../../base/configured/routed.js';
import type { Ms } from '../../base/time.js';
import type { ClusterState, OperatorOverrides } from '../../core/membership/replication/cluster-state.js';
import { totalMoveDelayFromProgramsMs, maxMoveDelayFromProgramsMs } from '../../core/placement/programs.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import { FailoverCounts, isFailover } from './back-off.js';
import { maxCheckDetectionMs } from './bounds.js';
import { actualServiceState } from './checked-service.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import type { VoterHistory } from './voter-history.js';

/**
 * The time within which a package must be up again, in units of `nodeTimeout`. It covers one or two failed elections,
 * the expiry of all old leases, and the package's start. An operator's request may stay pending for longer, but must
 * not delay the recovery.
 */
const WITHIN_TIMEOUTS = 7;
/**
 * The number of consecutive checks that must find a package down (then or since the previous check) before that is a
 * violation, so that the brief downtime of a planned move does not count.
 */
const FAILED_CHECKS_MAX = 4;
const CHECK_INTERVAL_MS: Ms = 500;

/** The parts of the cluster that the active faults have taken out. */
interface FaultImpact {
  nodes: ReadonlySet<string>;
  /** The nodes that have no power, or whose daemon is dead or frozen. */
  dead: ReadonlySet<string>;
  /** The nodes and packages, such as `alpha web`, for which the package's programs fail to start on that node. */
  failingStarts: ReadonlySet<string>;
  /** The NICs, such as `alpha.eth0`, that pass no frames, regardless of their carrier. */
  deaf: ReadonlySet<string>;
  hasArbiter: boolean;
}

/**
 * Rule L1: a package is up within the time limit whenever the unaffected nodes could serve it, with the arbiter's vote
 * if needed, regardless of what the other nodes can reach and whose votes they have. A package that keeps flapping is
 * not up. The rule is checked once the simulation has been stable for that long, and only for faults that take out whole
 * nodes, their cables, the arbiter, a checked service or the start of a program. Partial faults such as packet loss have no defined
 * outcome.
 *
 * Earlier moves excuse nothing except the back-off that applies to the next failover, and `stopAfterMoves`. While a
 * healthy node exists, a package that stays on a node whose check fails is not up.
 */
export class AvailabilityInvariant implements Invariant {
  readonly name = 'L1';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #history: VoterHistory;
  readonly #withinMs: Ms;
  #disturbances = -1;
  #disturbedAt: Ms = 0;
  readonly #failovers = new FailoverCounts();
  /** Maps each package to the times of its failovers since the last disturbance. */
  readonly #attempts = new Map<string, Ms[]>();
  /** Maps each address to the time since which some node has answered for it, or to Infinity if none does. */
  readonly #upSince = new Map<string, Ms>();

  constructor(facts: ClusterFacts, lab: SimulatorLab, history: VoterHistory) {
    this.#history = history;
    this.#facts = facts;
    this.#lab = lab;
    const { quorum, timing } = facts.cluster;
    const startWaitMs = typeof quorum === 'object' ? quorum.startWaitMs : 0;
    this.#withinMs = WITHIN_TIMEOUTS * timing.nodeTimeoutMs + startWaitMs + totalMoveDelayFromProgramsMs(facts.cluster);
  }

  changed(): void {
    for (const address of this.#facts.floating) {
      const isUp = this.#facts.answering(address).length > 0;
      if (isUp !== (this.#upSince.get(address) ?? Infinity) < Infinity) {
        this.#upSince.set(address, isUp ? this.#facts.now() : Infinity);
      }
    }
    if (this.#lab.disturbances === this.#disturbances) return;
    this.#disturbances = this.#lab.disturbances;
    this.#disturbedAt = this.#facts.now();
    this.#attempts.clear();
    this.#wait(this.#withinMs, new Map());
  }

  journalled(entry: NodeEvent): void {
    const pkg = isFailover(entry) ? this.#facts.cluster.packages.find(({ name }) => name === entry.package) : undefined;
    if (pkg === undefined) return;
    this.#failovers.add(pkg, entry.cause);
    this.#attempts.set(pkg.name, [...(this.#attempts.get(pkg.name) ?? []), entry.at]);
  }

  /** Schedules the next check. `downCounts` maps each package to the number of consecutive checks that found it down. */
  #wait(forMs: Ms, downCounts: Map<string, number>): void {
    const { disturbances } = this.#lab;
    this.#facts.after(forMs, () => {
      if (this.#lab.disturbances === disturbances) this.#check(downCounts);
    });
  }

  #check(before: ReadonlyMap<string, number>): void {
    const impact = classifyFaults(this.#lab.activeFaults, this.#facts);
    const core = impact === null ? [] : this.#facts.nodes.filter((name) => !impact.nodes.has(name));
    const downCounts = new Map<string, number>();
    if (impact !== null && core.length > 0 && this.#areHealthy(core) && this.#history.mustRecover(core, impact)) {
      for (const pkg of this.#facts.cluster.packages) {
        if (!this.#mustRun(pkg, core, impact) || this.#isServed(pkg, core, impact)) continue;
        const isOverdue = this.#facts.now() >= this.#dueAt(pkg, core, impact);
        downCounts.set(pkg.name, isOverdue ? (before.get(pkg.name) ?? 0) + 1 : 0);
      }
    }
    for (const [name, count] of downCounts) {
      if (count === FAILED_CHECKS_MAX) {
        this.#facts.violated(
          'L1',
          `package ${name} has been down or unstable for ${(this.#facts.now() - this.#disturbedAt).toFixed(0)} ms, although ${core.join(', ')} could run it`,
        );
      }
    }
    this.#wait(downCounts.size > 0 ? CHECK_INTERVAL_MS : this.#withinMs, downCounts);
  }

  /**
   * Returns the time by which the package has to be up. Each of its nodes may be tried once, and each attempt may wait
   * for the back-off (the growing delay between repeated failovers). A package that has only addresses leaves a dead
   * node without a back-off.
   */
  #dueAt(pkg: Package, core: readonly string[], { dead, failingStarts }: FaultImpact): Ms {
    const isNodeDead = dead.has(this.#documentOf(core)?.placements[pkg.name]?.node ?? '');
    const backOffMs = this.#failovers.longestBackOffMs(pkg, isNodeDead);
    const attempts = this.#attempts.get(pkg.name)?.slice(0, pkg.nodes.length) ?? [];
    const from = backOffMs > 0 ? (attempts.at(-1) ?? this.#disturbedAt) : this.#disturbedAt;
    // Allow time for restarts, because a program that exits at once is restarted up to `restarts` times before the
    // package fails.
    const restartsMs = failingStarts.size > 0 ? maxMoveDelayFromProgramsMs(pkg) : 0;
    return from + backOffMs + this.#withinMs + maxCheckDetectionMs(pkg.checks) + restartsMs;
  }

  #documentOf(core: readonly string[]): ClusterState | null {
    return this.#lab.network.daemons.get(core[0]!)!.node!.state.membership.record.document;
  }

  /**
   * Returns whether the nodes have been running for long enough, with the same configuration and keys and no blocking
   * operator order.
   */
  #areHealthy(core: readonly string[]): boolean {
    const since = this.#facts.now() - this.#withinMs;
    const { daemons } = this.#lab.network;
    const keys = daemons.get(core[0]!)!.node?.keys.join();
    return core.every((name) => {
      const node = daemons.get(name)!.node;
      const isAwake = this.#facts.host(name).awakeSince <= since && node !== null && node !== undefined;
      if (!isAwake || node.cluster.digest !== this.#facts.cluster.digest) return false;
      const { document: clusterState } = node.state.membership.record;
      return (
        node.keys.join() === keys && clusterState?.restarts === undefined && hasNoBlockingOrders(clusterState?.orders)
      );
    });
  }

  /**
   * Returns whether the package must be running. One with dependencies or exclusions may have no valid placement, and
   * an exclusive one waits for its old owner.
   */
  #mustRun(pkg: Package, core: readonly string[], impact: FaultImpact): boolean {
    const { name, enabled, failover, dependsOn, excludes, exclusive, stopAfterMoves = Infinity } = pkg;
    const { packages, nodes: all, fenceAgents, quorum } = this.#facts.cluster;
    const isFree =
      dependsOn.length === 0 && excludes.length === 0 && !packages.some((pkg) => pkg.excludes.includes(name));
    const hasRoom = all.every(({ capacity }) => capacity === undefined);
    const failovers = this.#documentOf(core)?.orders.packages[name]?.failovers?.count ?? 0;
    const goes = enabled && failover !== 'manual' && failover !== 'never' && failovers < stopAfterMoves;
    return (
      !exclusive &&
      isFree &&
      hasRoom &&
      goes &&
      fenceAgents.length === 0 &&
      quorum !== 'none' &&
      core.some((node) => this.#canRun(pkg, node, impact, 'required'))
    );
  }

  #canRun(pkg: Package, node: string, { failingStarts }: FaultImpact, checks: 'all' | 'required'): boolean {
    if (!pkg.nodes.includes(node) || failingStarts.has(`${node} ${pkg.name}`)) return false;
    return actualServiceState(this.#lab, node, pkg, checks).isOn;
  }

  #isServed(pkg: Package, core: readonly string[], impact: FaultImpact): boolean {
    const { deaf } = impact;
    const hasHealthyNode = core.some((node) => this.#canRun(pkg, node, impact, 'all'));
    const lastCheckAt = this.#facts.now() - CHECK_INTERVAL_MS;
    return floatingAddressesOfPackage(this.#facts.cluster, pkg.name).every(
      ({ id, prefix: { address } }) =>
        this.#upSince.get(id)! <= lastCheckAt &&
        this.#facts.answering(id).some((node) => {
          if (hasHealthyNode && !actualServiceState(this.#lab, node, pkg, 'all').isOn) return false;
          for (const { name: nic, addresses } of this.#facts.host(node).nics()) {
            if (deaf.has(`${node}.${nic}`) && addresses.some(({ local }) => local === address)) return false;
          }
          return true;
        }),
    );
  }
}

function hasNoBlockingOrders(overrides: OperatorOverrides | undefined): boolean {
  if (overrides === undefined || overrides.locks || overrides.kept) return false;
  const { clusterHalted, haltedNodes, removedNodes, packages } = overrides;
  // Only stopped or disabled packages are excused. An operator's request for a particular node is ignored, because it
  // is no reason for a package to be down.
  const mayRun = Object.values(packages).every(({ enabled, halted }) => enabled !== false && halted !== true);
  return !clusterHalted && haltedNodes.length + removedNodes.length === 0 && mayRun;
}

/** Determines what the faults have taken out. Returns null if any fault is of a kind that this rule does not cover. */
function classifyFaults(faults: readonly Fault[], { cluster }: ClusterFacts): FaultImpact | null {
  const nodes = new Set<string>();
  const dead = new Set<string>();
  const failingStarts = new Set<string>();
  const deaf = new Set<string>();
  // If a port drops frames but keeps its carrier, only a ping target can show which side has failed.
  const hasTargets = cluster.packages.every((pkg) =>
    pkg.resources.every(
      (it) => it.kind !== 'address' || pkg.nodes.every((node) => pingTargetsOf(cluster, node, it.net).length > 0),
    ),
  );
  const markNicDown = ({ node, nic }: NicRef): void => {
    nodes.add(node);
    deaf.add(`${node}.${nic}`);
  };
  for (const injected of faults) {
    // A package must run whatever the provider does.
    if (isProviderFault(injected)) continue;
    switch (injected.fault) {
      case 'power-off':
      case 'kill':
      case 'freeze':
      case 'stop':
        nodes.add(injected.node);
        dead.add(injected.node);
        break;
      // `actualServiceState` accounts for the failing health checks, and `hasArbiter` for the arbiter.
      case 'service-off':
      case 'arbiter-off':
        break;
      case 'program-fail':
      case 'program-hang':
        if (injected.command !== 'start') return null;
        failingStarts.add(`${injected.node} ${injected.package}`);
        break;
      // A node with a read-only disk still sends heartbeats and may or may not keep serving, but the other nodes are
      // able to serve.
      case 'disk-read-only':
      case 'disk-full':
        nodes.add(injected.node);
        break;
      case 'delay':
        if (injected.at === undefined) return null;
        nodes.add(injected.at.node);
        break;
      case 'cut':
      case 'admin-down':
        markNicDown(injected.at);
        break;
      case 'drop':
        if (injected.direction !== 'both' || !hasTargets) return null;
        markNicDown(injected.at);
        break;
      default:
        return null;
    }
  }
  // A fault on the cable of a client is not covered.
  if ([...nodes].some((name) => !cluster.nodes.some((node) => node.name === name))) return null;
  const isUsed = (net: string): boolean =>
    cluster.nets.find(({ name }) => name === net)!.heartbeat !== undefined ||
    cluster.packages.some(({ resources }) => resources.some((it) => it.kind === 'address' && it.net === net));
  // The rule applies only if each node has lost all of its NICs or none, because a partly reachable node influences
  // which side the cluster considers failed.
  const isWhole = [...nodes].every((name) => {
    const nets = cluster.nodes.find((node) => node.name === name)!.nets.filter(({ net }) => isUsed(net));
    const nics = nets.flatMap(({ primary, standby }) => [primary, ...standby]);
    const lost = nics.filter((nic) => deaf.has(`${name}.${nic}`)).length;
    return lost === 0 || lost === nics.length;
  });
  const hasArbiter = !faults.some(({ fault }) => fault === 'arbiter-off');
  return isWhole ? { nodes, dead, failingStarts, deaf, hasArbiter } : null;
}
