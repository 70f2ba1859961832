import type { Fault } from '../../../drivers/scenario/fault.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Node } from '../../core/node.js';
import { CableHistory, type NodeNic } from './cable-history.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** baton may act on a fault for this long after its end, because periodic bursts have long pauses. */
export const RECENT_MS: Ms = 120_000;
/** One burst of up to this length does not make a cable faulty. */
const SHORT_BURST_MS: Ms = 1000;
const BLAMING_VERDICTS: readonly string[] = ['up lossy', 'up small-frames', 'up impaired'];
const QUALITY_CAUSES: readonly string[] = ['lossy', 'small-frames', 'impaired'];

/**
 * Rule S26: no healthy NIC is blamed for loss, and neither addresses nor packages leave one because of loss. A NIC is
 * healthy unless its own cable has recently had a fault that other cables do not share. A NIC behind a faulty trunk may
 * be left, but it may be blamed only if no other live NIC on its side could have shown the difference.
 */
export class NoFalseBlameInvariant implements Invariant {
  readonly name = 'S26';
  readonly #facts: ClusterFacts;
  readonly #history: CableHistory;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#history = new CableHistory(lab.network);
  }

  faulted(fault: Fault, isInjected: boolean): void {
    this.#history.record(fault, isInjected);
  }

  journalled(
    { event, node, net = '', nic = '', from = '', to = '', cause, package: name }: NodeEvent,
    { cluster }: Node,
  ): void {
    if (
      event === 'nic-health' &&
      BLAMING_VERDICTS.includes(to) &&
      !this.#mayBeBlamed({ node, nic }, nicsOn(cluster, net))
    ) {
      this.#facts.violated('S26', `${node} blamed ${nic} (${to}), although its cable is healthy`, 'report');
    }
    if (event === 'switch-started' && QUALITY_CAUSES.includes(cause) && !this.#mayBeLeft({ node, nic: from })) {
      this.#facts.violated('S26', `${node} left ${from} because of loss, although that interface is healthy`);
    }
    if (event !== 'placed' || cause !== 'lossy-link') return;
    const nics = cluster.nets.flatMap((it) => nicsOn(cluster, it.name)).filter((it) => it.node === from);
    if (!nics.some((it) => this.#mayBeLeft(it))) {
      this.#facts.violated('S26', `package ${name} left ${from} because of loss, although its interfaces are healthy`);
    }
  }

  #faultsOnCableOf(at: NodeNic): Fault[] {
    return this.#history.recent(RECENT_MS).filter((fault) => this.#history.isOnCableOf(fault, at));
  }

  #isFaulty(at: NodeNic): boolean {
    const faults = this.#faultsOnCableOf(at);
    return faults.length > 1 || faults.some((fault) => !isShortBurst(fault));
  }

  #mayBeLeft(at: NodeNic): boolean {
    return this.#isFaulty(at) || this.#history.recent(RECENT_MS).some((it) => this.#history.sideOf(it, at) !== null);
  }

  #mayBeBlamed(at: NodeNic, members: readonly NodeNic[]): boolean {
    const others = members.filter((it) => (it.node !== at.node || it.nic !== at.nic) && this.#isLive(it));
    const isAloneBehind = (fault: Fault): boolean => {
      const side = this.#history.sideOf(fault, at);
      return side !== null && !others.some((it) => this.#history.switchesOf(it).some((name) => side.has(name)));
    };
    return this.#isFaulty(at) || this.#history.recent(RECENT_MS).some(isAloneBehind);
  }

  #isLive(at: NodeNic): boolean {
    const { nodes, cluster } = this.#facts;
    const awakeSince = nodes.includes(at.node) ? this.#facts.host(at.node).awakeSince : Infinity;
    return awakeSince < this.#facts.now() - 25 * cluster.timing.pollMs && this.#faultsOnCableOf(at).length === 0;
  }
}

export function isShortBurst(fault: Fault): boolean {
  return fault.fault === 'loss' && fault.everyMs === undefined && (fault.forMs ?? Infinity) <= SHORT_BURST_MS;
}

function nicsOn({ nodes }: Cluster, net: string): NodeNic[] {
  return nodes.flatMap(({ name: node, nets }) =>
    nets.flatMap((own) => (own.net === net ? [own.primary, ...own.standby].map((nic) => ({ node, nic })) : [])),
  );
}
