import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../base/cluster.js';
import { hasVotingArbiter } from '../../base/configured/arbiter-location.js';
import { macvlanName } from '../../base/macvlan.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import { ARBITER_VOTER_NAME } from '../../core/membership/replication/cluster-state.js';
import { requireClusterNode } from '../../core/node.js';
import { findFloatingAddress } from '../../core/takeover/floating/floating-address.js';
import { maxKernelChangeMs } from './bounds.js';
import { addressesOf, type ClientExperience } from './client-experience.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { NodeOrders } from './node-orders.js';
import { ConditionTimeLimitTracker } from './overdue.js';
import { RoleDelays } from './role-delays.js';

/** The time, in multiples of `nodeTimeout`, in which a cluster adapts to a fault, a repair or a move. */
const SETTLE_TIMEOUTS = 4;
/** Rule V2: the part of a change of voters that does not depend on `nodeTimeout`. */
const VOTER_CHANGE_MS: Ms = 1100;
const DISK_FAULTS: readonly Fault['fault'][] = ['disk-slow', 'disk-frozen', 'disk-full', 'disk-read-only'];
/** Rule V5: a stopping node lends its vote in place of a voter that has been missing for this long. */
const LONG_ABSENCE_MS: Ms = 600_000;
/** The causes of a failover that blame the active node. Any other move was due whatever the faults did. */
const BLAMING_CAUSES = ['node-lost', 'no-answer', 'cannot-store', 'net-down'];

/** An active node that must keep answering. */
interface ProtectedNode {
  addresses: string[];
  /** Whether the node runs every package, so that it is the coordinator or should be. */
  isOnlyActive: boolean;
  /** Maps each voter that a fault has touched to the time from which it counts again. */
  absentUntil: Map<string, Ms>;
  /** The addresses whose virtual MAC must leave a standby interface before it can return to the primary one. */
  onStandby: Set<string>;
}

/**
 * Rule S25: a fault that touches neither the active node's client network, its service, its daemon nor its quorum causes
 * no outage. A node is protected once it has served for a while in a calm cluster, and until anything else happens.
 */
export class NoNeedlessOutageInvariant implements Invariant {
  readonly name = 'S25';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #clients: ClientExperience;
  readonly #protected = new Map<string, ProtectedNode>();
  readonly #orders = new NodeOrders();
  readonly #roleDelays: RoleDelays;
  readonly #switchingBack: ConditionTimeLimitTracker;
  readonly #injectedAt = new WeakMap<Fault, Ms>();
  #disturbances = 0;
  #changedAt: Ms;

  constructor(facts: ClusterFacts, lab: SimulatorLab, clients: ClientExperience) {
    this.#facts = facts;
    this.#lab = lab;
    this.#clients = clients;
    this.#changedAt = facts.now();
    this.#switchingBack = new ConditionTimeLimitTracker(facts, maxKernelChangeMs());
    this.#roleDelays = new RoleDelays(facts);
    clients.onSample(() => {
      this.#noteFencing();
      this.#noteHarm(lab.activeFaults);
      this.#protectIfCalm();
    });
  }

  stepping(node: string, input: Input): void {
    this.#orders.stepping(node, input);
    if (input.kind === 'file-taken') this.#excuseAll();
    if (input.kind !== 'operator-asked') return;
    const { request } = input;
    const haltsStandby = request.ask === 'node-halt' && this.#protected.size > 0 && !this.#protected.has(request.node);
    if (!haltsStandby) this.#excuseAll();
  }

  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    this.#orders.stepped(node, actions);
  }

  journalled(entry: NodeEvent): void {
    this.#roleDelays.journalled(entry);
    const { event, cause = '', from = '' } = entry;
    if (event !== 'placed') return;
    const isUnfounded = cause === 'loses-lease' && !this.#roleDelays.mayLoseLeases(from);
    if (!BLAMING_CAUSES.includes(cause) && !isUnfounded) this.#excuseAll();
    else if (!this.#protected.has(from)) this.#changedAt = this.#facts.now();
  }

  changed(): void {
    this.#notePauses(0);
    for (const [node, known] of this.#protected) {
      for (const address of known.addresses) {
        const isAnswered = this.#facts.answering(address).includes(node);
        if (isAnswered) this.#noteInterface(node, known, address);
        if (!isAnswered && !known.onStandby.has(address)) return this.#violated(node, address);
        this.#switchingBack.note(node, `${node} ${address}`, !isAnswered, () => {
          if (this.#protected.get(node) === known) this.#violated(node, address);
        });
      }
    }
  }

  #violated(node: string, address: string): void {
    const faults = this.#lab.activeFaults.map(({ fault }) => fault).join(', ');
    this.#facts.violated('S25', `${node} stopped answering for ${address}, although it kept its quorum (${faults})`);
    this.#excuseAll();
  }

  /** Records whether an address that the node answers for has a virtual MAC that is away from the primary interface. */
  #noteInterface(node: string, { onStandby }: ProtectedNode, address: string): void {
    const cluster = this.#configurationOf(node);
    const { mac, net } = findFloatingAddress(cluster, address) ?? {};
    if (mac === undefined) return;
    const { standby } = requireClusterNode(cluster, node).nets.find((it) => it.net === net)!;
    const macvlans = standby.map((nic) => macvlanName(nic, mac));
    const isOnStandby = [...this.#facts.host(node).nics()].some(
      ({ name, admin, addresses }) => admin && macvlans.includes(name) && addresses.some((it) => it.local === address),
    );
    if (isOnStandby) onStandby.add(address);
    else onStandby.delete(address);
  }

  get #settleMs(): Ms {
    const { nodeTimeoutMs } = this.#facts.cluster.timing;
    return Math.max(SETTLE_TIMEOUTS * nodeTimeoutMs, 2 * nodeTimeoutMs + VOTER_CHANGE_MS);
  }

  #excuseAll(): void {
    this.#protected.clear();
    this.#changedAt = this.#facts.now();
  }

  /** The explorer pauses daemons without a fault, which shows only in the number of disturbances. */
  #notePauses(explained: number): void {
    if (this.#lab.disturbances > this.#disturbances + explained) {
      this.#excuseAll();
      for (const node of this.#facts.nodes) this.#roleDelays.noteHarm(node, null);
    }
    this.#disturbances = this.#lab.disturbances;
  }

  #protectIfCalm(): void {
    this.#notePauses(0);
    const now = this.#facts.now();
    const from = now - this.#settleMs;
    if (this.#protected.size > 0 || this.#changedAt > from || this.#facts.cluster.fence !== 'gate') return;
    if (this.#lab.activeFaults.some(({ fault }) => fault !== 'drift')) return;
    if (this.#facts.nodes.some((node) => this.#facts.host(node).awakeSince > from)) return;
    if (new Set(this.#facts.nodes.map((node) => this.#configurationOf(node).digest)).size > 1) return;
    const { packages } = this.#clients;
    const served = packages.filter((pkg) => this.#clients.wasServedThroughout(pkg, from, now));
    for (const node of this.#facts.nodes) {
      const here = served.filter((pkg) => this.#facts.answering(addressesOf(pkg)[0]!)[0] === node);
      if (here.length === 0) continue;
      const addresses = here.flatMap(addressesOf).filter((it) => this.#facts.floating.includes(it));
      const isDeniedRole = this.#roleDelays.mayLackRole(node) && this.#coordinatorOf(node) !== node;
      const isOnlyActive = here.length === packages.length && !isDeniedRole;
      const known: ProtectedNode = { addresses, isOnlyActive, absentUntil: new Map(), onStandby: new Set() };
      for (const address of addresses) this.#noteInterface(node, known, address);
      this.#protected.set(node, known);
    }
  }

  /** Fencing takes a voter away without a fault, and may end long after the pause that caused it. */
  #noteFencing(): void {
    const devices = [...this.#lab.network.fences.values()];
    const fenced = this.#facts.nodes.filter((node) => devices.some((device) => device.hasFenced(node)));
    for (const { absentUntil } of this.#protected.values()) {
      for (const node of fenced) {
        absentUntil.set(node, Math.max(absentUntil.get(node) ?? 0, this.#facts.now() + this.#settleMs));
      }
    }
  }

  /** Tells `RoleDelays` of the faults that may harm a node, alone or together with the active ones. */
  #noteHarm(faults: readonly Fault[]): void {
    if (faults.length === 0) return;
    for (const node of this.#facts.nodes) {
      const hasQuorum = this.#hasQuorum(node, { absentUntil: new Map() });
      for (const fault of faults) {
        if (!hasQuorum || this.#votersTouchedBy(fault, node) === null || this.#mayDelayLeases(fault)) {
          this.#roleDelays.noteHarm(node, fault, ('forMs' in fault && fault.forMs) || 0);
        }
      }
    }
  }

  /** These faults spare a coordinator that serves, but can cost a follower one lease after another. */
  #mayDelayLeases({ fault }: Fault): boolean {
    return DISK_FAULTS.includes(fault) || fault === 'arbiter-slow';
  }

  /** What S25 reads from a daemon can withdraw an excuse that the faults give, but not add one. */
  #coordinatorOf(node: string): string | null {
    const state = this.#lab.network.daemons.get(node)!.node?.state.membership;
    return state?.election.role === 'coordinator' ? node : (state?.contact.coordinator ?? null);
  }

  faulted(fault: Fault, isInjected: boolean): void {
    this.#notePauses(1);
    this.#noteFencing();
    const now = this.#facts.now();
    const hasDiskFault = this.#lab.activeFaults.some((it) => DISK_FAULTS.includes(it.fault));
    const isSettled = now - this.#changedAt >= this.#settleMs;
    if (isInjected) this.#injectedAt.set(fault, now);
    if (isInjected && fault.fault !== 'drift') this.#roleDelays.noteInjection();
    this.#noteHarm([fault]);
    this.#changedAt = now;
    for (const [node, known] of this.#protected) {
      const hadQuorum = this.#hasQuorum(node, known, fault);
      const touched = this.#votersTouchedBy(fault, node);
      const untilMs = 'forMs' in fault ? fault.forMs : 0;
      for (const voter of touched ?? []) known.absentUntil.set(voter, now + untilMs + this.#settleMs);
      const lendsVote = isInjected && isSettled && !hasDiskFault && this.#lendsVote(fault, node);
      const keepsQuorum = lendsVote ? hadQuorum : this.#hasQuorum(node, known);
      if (touched === null || !keepsQuorum || this.#isException(node, known, hasDiskFault)) {
        this.#protected.delete(node);
      }
    }
  }

  /** Rule V5: returns whether the fault is an orderly stop after which the node must do without that vote. */
  #lendsVote(fault: Fault, node: string): boolean {
    if (fault.fault !== 'stop' && fault.fault !== 'restart') return false;
    if (this.#orders.halted.has(fault.node)) return true;
    // A daemon announces a restart only if it will come back with the same configuration.
    if (fault.fault === 'restart') return this.#lab.network.daemons.get(fault.node)!.files.isUnchanged;
    const missing = this.#lab.activeFaults.filter((it) => it !== fault && this.#votersTouchedBy(it, node)?.length);
    const longAgo = this.#facts.now() - LONG_ABSENCE_MS - this.#settleMs;
    return missing.length > 0 && missing.every((it) => this.#injectedAt.get(it)! <= longAgo);
  }

  #isException(node: string, { isOnlyActive, absentUntil }: ProtectedNode, hasDiskFault: boolean): boolean {
    if (hasDiskFault && (!isOnlyActive || this.#lab.network.sharedDisk !== null)) return true;
    return !isOnlyActive && absentUntil.has(this.#coordinatorOf(node) ?? '');
  }

  /** Returns whether a majority of the configured voters is left. The arbiter votes only in a cluster of even size. */
  #hasQuorum(node: string, { absentUntil }: Pick<ProtectedNode, 'absentUntil'>, ignored?: Fault): boolean {
    const { quorum, nodes } = this.#configurationOf(node);
    if (quorum === 'none') return true;
    const { activeFaults } = this.#lab;
    const failing = activeFaults.flatMap((it) => (it !== ignored && this.#votersTouchedBy(it, node)) || []);
    // A voter that has returned may not get its vote back while a disk fails.
    const now = activeFaults.some(({ fault }) => DISK_FAULTS.includes(fault)) ? -Infinity : this.#facts.now();
    const isPresent = (name: string): boolean =>
      !failing.includes(name) && !this.#orders.removed.has(name) && (absentUntil.get(name) ?? -Infinity) <= now;
    const voters = nodes.map(({ name }) => name);
    if (hasVotingArbiter(this.#configurationOf(node)) && voters.length % 2 === 0) voters.push(ARBITER_VOTER_NAME);
    return 2 * voters.filter(isPresent).length > voters.length;
  }

  #configurationOf(node: string): Cluster {
    return this.#lab.network.daemons.get(node)!.cluster;
  }

  /** Returns the voters that the fault takes away from the node, or null if it may harm the node in another way. */
  #votersTouchedBy(fault: Fault, node: string): string[] | null {
    if (DISK_FAULTS.includes(fault.fault)) return [];
    const other = (name: string): string[] | null => (name === node ? null : [name]);
    const { quorum, nets } = this.#facts.cluster;
    // Both sides of a partition may serve without a quorum, and only a ping target proves which side deserves an arbiter.
    const isDecided = quorum !== 'none' && (!quorum?.arbiter || nets.some(({ targets }) => targets.length > 0));
    switch (fault.fault) {
      case 'drift':
        return Math.abs(fault.ppm) <= 1000 ? [] : null;
      case 'service-off':
        return other(fault.node) && [];
      case 'power-off':
      case 'kill':
      case 'stop':
      case 'restart':
      case 'freeze':
      case 'freeze-for':
        return other(fault.node);
      case 'cut':
      case 'drop':
        return isDecided ? other(fault.at.node) : null;
      case 'split': {
        const beyond = fault.groups.filter((group) => !group.includes(node)).flat();
        const isListed = fault.groups.flat().includes(node);
        return isDecided && isListed ? beyond.map((it) => (it === 'arbiter' ? ARBITER_VOTER_NAME : it)) : null;
      }
      case 'arbiter-off':
      case 'arbiter-freeze':
      case 'arbiter-slow':
        return [ARBITER_VOTER_NAME];
      default:
        return null;
    }
  }
}
