import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/**
 * The causes of a move that network noise could trigger. All other moves come from an operator or from the configured
 * placement.
 */
const UNWANTED: readonly string[] = [
  'address-refused',
  'lossy-link',
  'node-lost',
  'node-left',
  'net-down',
  'not-started',
  'probe-failed',
  'moved-back',
];

/**
 * Rule S10: up to 20% frame loss between two nodes, spread equally over all cables, duplication, reordering and clock drift within limits cause
 * no interface failover and no unrequested move. The rule applies after the first placement, when the scenario or
 * generator declares that nothing worse happens. Also, a node whose daemon has been running for `nodeTimeout` is never
 * declared offline: if one of two nodes was frozen, only the other may declare it offline.
 */
export class NoFalseFailoverInvariant implements Invariant {
  readonly name = 'S10';
  readonly #facts: ClusterFacts;
  #armed = false;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  arm(): void {
    this.#armed = true;
  }

  journalled({ event, node, package: placed, to, cause, peer = '' }: NodeEvent): void {
    if (!this.#armed) return;
    if (event === 'peer-health' && to === 'lost' && this.#isAwake(peer)) {
      this.#facts.violated('S10', `${node} declared ${peer} offline, although ${peer} was running`);
    }
    if (event === 'placed' && UNWANTED.includes(cause)) {
      this.#facts.violated('S10', `${node} needlessly placed package ${placed} on ${to ?? 'no node'} (${cause})`);
    }
    if (event === 'switch-started') {
      this.#facts.violated('S10', `${node} needlessly moved its addresses to ${to ?? '?'} (${cause})`);
    }
  }

  #isAwake(node: string): boolean {
    const { nodeTimeoutMs } = this.#facts.cluster.timing;
    return this.#facts.nodes.includes(node) && this.#facts.host(node).awakeSince < this.#facts.now() - nodeTimeoutMs;
  }
}
