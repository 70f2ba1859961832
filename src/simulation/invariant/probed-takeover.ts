import type { Fault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Ms } from '../../base/time.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The faults that cannot keep a probe or its answer from arriving. */
const PROCESS_FAULTS: readonly Fault['fault'][] = ['freeze', 'freeze-for', 'kill', 'stop', 'restart', 'power-off'];

/**
 * Rule S1 for two nodes without a quorum (`quorum: none`): on a working network, no node begins to answer for an address
 * while the kernel of a node whose daemon hangs or is dead still answers for it (rule O7).
 */
export class ProbedTakeoverInvariant implements Invariant {
  readonly name = 'S1';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  /** The nodes that answered for each address before the latest change. */
  readonly #answering = new Map<string, readonly string[]>();
  /** The last time at which the network had a fault. It is Infinity while it has one. */
  #disturbedAt: Ms = -Infinity;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  changed(): void {
    const facts = this.#facts;
    if (this.#lab.activeFaults.some(({ fault }) => !PROCESS_FAULTS.includes(fault))) this.#disturbedAt = Infinity;
    else if (this.#disturbedAt === Infinity) this.#disturbedAt = facts.now();
    const isCalm = facts.now() - this.#disturbedAt > 2 * facts.cluster.timing.nodeTimeoutMs;
    for (const address of facts.floating) {
      const before = this.#answering.get(address) ?? [];
      const nodes = [...facts.answering(address)];
      this.#answering.set(address, nodes);
      if (!isCalm || before.length !== 1 || nodes.length < 2) continue;
      const { gateStands, awakeSince } = facts.host(before[0]!);
      if (gateStands && awakeSince === Infinity) {
        facts.violated('S1', `${address} was taken from ${before[0]!}, whose kernel still answers for it`);
      }
    }
  }
}
