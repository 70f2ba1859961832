import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { CableHistory } from './cable-history.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { blamedParts, partOf, switchOf, type NetworkPart } from './network-parts.js';
import { isShortBurst, RECENT_MS } from './no-false-blame.js';

const LOOK_EVERY_MS: Ms = 1000;
/** The nodes have found each other after this many poll intervals. */
const STARTED_POLLS = 25;
const BACKGROUND_PERCENT_MAX = 0.1;

/** Returns whether the fault leaves every path as it is. */
function isNoise(fault: Fault): boolean {
  if (fault.fault === 'loss') return partOf(fault) === null && fault.percent <= BACKGROUND_PERCENT_MAX;
  return ['duplicate', 'reorder', 'drift', 'limit-pings', 'start'].includes(fault.fault);
}

/** Returns whether the fault is too brief or too mild to hide another one. A node that is offline witnesses nothing. */
function isMinor(fault: Fault, nodeTimeoutMs: Ms): boolean {
  if (fault.fault === 'freeze-for') return fault.forMs < nodeTimeoutMs;
  return isShortBurst(fault) || (fault.fault === 'delay' && fault.byMs <= 10);
}

/**
 * Rule S26 in a link monitor: each dead, lossy or slow place that a node's status names contains a part that has had a
 * fault, or one of its alternatives does. Two faults can look exactly like a third one, so the rule applies while at most
 * one part has had more than a minor fault.
 */
export class FaultLocatedInvariant implements Invariant {
  readonly name = 'S26';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #history: CableHistory;
  #isLooking = false;
  #isExcused: boolean;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    this.#history = new CableHistory(lab.network, []);
    const { topology, differs } = lab.scenario;
    this.#isExcused =
      Object.keys({ ...topology.lags, ...topology.vlans, ...differs }).length > 0 || topology.router !== undefined;
  }

  stepping(_node: string, { kind }: Input): void {
    if (kind === 'operator-asked' || kind === 'file-taken') this.#isExcused = true;
  }

  faulted(fault: Fault, isInjected: boolean): void {
    this.#history.record(fault, isInjected);
    if (this.#isLooking) return;
    this.#isLooking = true;
    this.#facts.after(LOOK_EVERY_MS, () => this.#look());
  }

  #look(): void {
    const { nodes, cluster } = this.#facts;
    const recent = this.#history.recent(RECENT_MS);
    const faults = recent.filter((fault) => !isNoise(fault));
    const parts = faults.map(partOf);
    const major = new Set(faults.filter((fault) => !isMinor(fault, cluster.timing.nodeTimeoutMs)).map(partOf));
    this.#isLooking = recent.length > 0 && !this.#isExcused && major.size <= 1 && !parts.includes(null);
    if (!this.#isLooking) return;
    const startedBy = this.#facts.now() - STARTED_POLLS * cluster.timing.pollMs;
    const starting = nodes.filter((node) => this.#facts.host(node).runsSince > startedBy);
    const faulty = [...parts, ...starting.map((node): NetworkPart => `node ${node}`)];
    const unpowered = faults.flatMap((fault) => (fault.fault === 'switch-off' ? fault.switch : []));
    for (const daemon of this.#lab.network.daemons.values()) {
      const status = daemon.status();
      if (status !== null) this.#check(status, faulty, unpowered);
    }
    this.#facts.after(LOOK_EVERY_MS, () => this.#look());
  }

  #check({ node, nets }: NodeStatus, faulty: readonly (NetworkPart | null)[], unpowered: readonly string[]): void {
    const { topology } = this.#lab.scenario;
    for (const { name, quality } of nets) {
      const nics = this.#facts.cluster.nodes.flatMap((member) =>
        member.nets
          .flatMap((it) => (it.net === name ? [it.primary, ...it.standby] : []))
          .map((nic) => `${member.name}/${nic}`),
      );
      const placed = Object.keys(quality?.attachments ?? {});
      // A NIC without a link vouches for no switch, and cannot point to one that has no name.
      const witnesses = nics.filter((nic) => placed.includes(nic) || !unpowered.includes(switchOf(topology, nic)));
      for (const fault of quality?.faults ?? []) {
        const blamed = blamedParts(topology, witnesses, fault, placed);
        if (blamed === null || blamed.some((part) => faulty.includes(part))) continue;
        const text = `${node} explained ${fault.state} paths by a healthy ${fault.kind} (${blamed.join(', ')})`;
        this.#facts.violated('S26', text, 'report');
      }
    }
  }
}
