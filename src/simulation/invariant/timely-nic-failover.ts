import type { Nic } from '../../../drivers/simulator/kernel/nic.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { Port } from '../../../drivers/simulator/network/bridge.js';
import type { NodeNet } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { configuredNicNames } from '../../core/health/interfaces/nic-index.js';
import { maxNicFailoverMs } from './bounds.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

/** The number of polling windows after a start in which links come up and their health is determined. */
const START_WINDOWS = 5;
/**
 * The number of polls at the normal rate that are needed to detect a NIC that passes only small frames. One poll in 25
 * is MTU-sized, and several of those must be lost.
 */
const LONG_POLLS = 6 * 25;

/**
 * Rule L2: an interface failover completes within its time limit. Rule L6: addresses never stay on a NIC without a
 * carrier while a better one exists, that is, a standby whose cable and switch have passed frames both ways for long
 * enough to be evaluated.
 * The exemptions are NICs that an operator has locked, a standby to which a failover recently failed, networks that are
 * not served, and networks whose MAC moves too, which is tested first.
 * A NIC that passes only small frames must also be abandoned, though later, if another node's large frames can reveal
 * the fault, unless an operator chose it or the network has `reportOnly`. Only the simulator knows about cables and
 * switches.
 */
export class TimelyNicFailoverInvariant implements Invariant {
  readonly name = 'L2';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #overdue: ConditionTimeLimitTracker;
  readonly #overdueSmall: ConditionTimeLimitTracker;
  readonly #nets: { node: string; own: NodeNet }[] = [];

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const { timing, nets, nodes } = facts.cluster;
    const upDelayMs = Math.max(0, ...nets.map((net) => net.upDelayMs));
    const startMs: Ms = START_WINDOWS * timing.pollMs * timing.pollMisses;
    this.#overdue = new ConditionTimeLimitTracker(facts, maxNicFailoverMs(timing) + upDelayMs + startMs);
    this.#overdueSmall = new ConditionTimeLimitTracker(
      facts,
      LONG_POLLS * timing.pollMs + maxNicFailoverMs(timing) + upDelayMs,
    );
    const follow = new Set(nets.flatMap(({ name, mac }) => (mac === 'follow' ? [name] : [])));
    for (const { name, nets: owned } of nodes) {
      for (const own of owned) {
        if (own.standby.length > 0 && own.addresses.length > 0 && !follow.has(own.net)) {
          this.#nets.push({ node: name, own });
        }
      }
    }
  }

  changed(): void {
    for (const { node, own } of this.#nets) {
      const host = this.#lab.network.hosts.get(node)!;
      const [address] = own.addresses;
      const { nodes } = this.#lab.network.daemons.get(node)?.cluster ?? this.#facts.cluster;
      const named = configuredNicNames(nodes.find(({ name }) => name === node)!);
      const nics = [own.primary, ...own.standby].flatMap((nic) => (named.includes(nic) && host.nics.get(nic)) || []);
      const on = nics.find((nic) => nic.has(address!.address));
      const isDead = on !== undefined && host.powered && !(on.admin && on.carrier);
      const better = isDead ? nics.filter((nic) => nic !== on && isLinkWorking(nic)) : [];
      const isLeft = better.length > 0 && this.#maySwitch(node, own.net, on!, better);
      this.#overdue.note(node, `${node} ${own.net}`, isLeft, () =>
        this.#facts.violated(
          'L2',
          `${node} left network ${own.net} on ${on!.name}, which has no carrier, although a standby interface has one`,
        ),
      );
      const isHanging = on !== undefined && this.#dropsOnlyLargeFrames(node, own.net, on, nics);
      this.#overdueSmall.note(node, `${node} ${own.net}`, isHanging, () =>
        this.#facts.violated(
          'L6',
          `${node} left network ${own.net} on ${on!.name}, which drops large frames, although a better standby interface exists`,
        ),
      );
    }
  }

  /**
   * Returns whether the NIC's only fault is dropping large frames, a better NIC exists, and another node can reveal the
   * difference.
   */
  #dropsOnlyLargeFrames(node: string, net: string, on: Nic, nics: readonly Nic[]): boolean {
    if (
      !isLinkWorking(on) ||
      passesLargeFrames(on) ||
      !this.#lab.activeFaults.every(({ fault }) => fault === 'small-frames')
    ) {
      return false;
    }
    const isChosen = this.#lab.network.daemons.get(node)?.node?.state.takeover.nets[net]?.outcomes.manual;
    if (isChosen || this.#facts.cluster.nets.find(({ name }) => name === net)?.quality?.reportOnly) return false;
    const better = nics.filter((nic) => isLinkWorking(nic) && passesLargeFrames(nic));
    const hasWitnessNode = this.#facts.cluster.nodes.some(({ name, nets }) => {
      const primary = nets.find((other) => other.net === net)?.primary ?? '';
      const nic = this.#lab.network.hosts.get(name)!.nics.get(primary);
      return name !== node && nic !== undefined && isLinkWorking(nic) && passesLargeFrames(nic);
    });
    return hasWitnessNode && better.length > 0 && this.#maySwitch(node, net, on, better);
  }

  /** Returns whether nothing else, such as a lock or a retry delay, keeps the daemon from failing over. */
  #maySwitch(node: string, name: string, on: Nic, better: readonly Nic[]): boolean {
    const daemon = this.#lab.network.daemons.get(node)!;
    if (daemon.node === null) return true;
    const { stopping, locks, unfit, nets } = daemon.node.state.takeover;
    const net = nets[name];
    if (stopping !== null || on.name in locks || net === undefined || net.evaluation.unsuitable !== null) return false;
    const now = daemon.now();
    return (
      now >= net.outcomes.retryAt && better.some((nic) => !(nic.name in locks) && now >= (unfit[nic.name]?.until ?? 0))
    );
  }
}

function isLinkWorking(nic: Nic): boolean {
  const { cable } = nic;
  if (!nic.admin || !nic.carrier || !cable?.passes(0) || !cable.passes(1)) return false;
  return cable.ends.every((end) => !(end instanceof Port) || (end.bridge.powered && !end.bridge.mute));
}

function passesLargeFrames({ cable }: Nic): boolean {
  return cable?.longest === Infinity;
}
