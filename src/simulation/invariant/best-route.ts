import type { SimulatedRouter } from '../../../drivers/simulator/network/router.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { maxKernelChangeMs } from './bounds.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { ConditionTimeLimitTracker } from './overdue.js';

/**
 * Rule L10: on a routed network, the router's best route to a virtual IP leads to the node that answers for it, even
 * while other nodes still advertise the address. The time limit is that of one kernel change and one routing update. It
 * applies while the node has a working BGP session. As in rule S1 (one owner per address), a node whose nftables rules
 * were flushed is exempt.
 */
export class BestRouteInvariant implements Invariant {
  readonly name = 'L10';
  readonly #facts: ClusterFacts;
  readonly #router: SimulatedRouter;
  readonly #addresses: readonly string[];
  readonly #overdue: ConditionTimeLimitTracker;

  constructor(facts: ClusterFacts, router: SimulatedRouter) {
    this.#facts = facts;
    this.#router = router;
    this.#addresses = floatingAddresses(facts.cluster)
      .filter(({ net, prefix }) => isRoutedNet(facts.cluster, net) && router.assignedNode(prefix.address) === undefined)
      .map(({ prefix }) => prefix.address);
    this.#overdue = new ConditionTimeLimitTracker(facts, maxKernelChangeMs() + router.updateMs);
  }

  changed(): void {
    for (const address of this.#addresses) {
      for (const node of this.#facts.nodes) {
        this.#overdue.note(node, `${node} ${address}`, this.#isBypassed(node, address), () => {
          if (!this.#isBypassed(node, address)) return;
          const best = this.#router.bestRoute(address)?.session.node.name ?? 'no node';
          this.#facts.violated('L10', `the best route to ${address} leads to ${best}, but the active node is ${node}`);
        });
      }
    }
  }

  #isBypassed(node: string, address: string): boolean {
    const answering = this.#facts.answering(address);
    if (answering.length !== 1 || answering[0] !== node || !this.#facts.host(node).gateStands) return false;
    const session = this.#router.sessionOf(node, address);
    return session?.isSteady === true && this.#router.bestRoute(address)?.session !== session;
  }
}
