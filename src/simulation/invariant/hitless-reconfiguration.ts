import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { floatingAddresses, findFloatingAddress } from '../../core/takeover/floating/floating-address.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/**
 * The length, in units of `nodeTimeout`, of the fault-free period before a change, and of the period in which the
 * address is watched afterward.
 */
const TIMEOUTS = 3;

interface Watched {
  node: string;
  package: string;
  hasMac: boolean;
  calmSince: Ms;
  until: Ms;
}

/**
 * Rule S15: applying a configuration while no fault is active loses no packet for an address that is the same in both
 * files, unless the coordinator moves its package.
 */
export class HitlessReconfigurationInvariant implements Invariant {
  readonly name = 'S15';
  readonly #facts: ClusterFacts;
  /** The addresses that are being watched, keyed by address. */
  readonly #watched = new Map<string, Watched>();
  /** Maps each package to the time at which it was last placed or stopped. */
  readonly #placedAt = new Map<string, Ms>();

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepping(node: string, input: Input, machine: Node): void {
    if (input.kind !== 'file-taken' || input.file.departs !== undefined) return;
    const now = this.#facts.now();
    const forMs = TIMEOUTS * machine.cluster.timing.nodeTimeoutMs;
    const calmSince = this.#facts.calmSince();
    if (calmSince > now - forMs) return;
    for (const was of floatingAddresses(machine.cluster)) {
      const address = was.id;
      const isAlike = isDeepEqual(findFloatingAddress(input.cluster, address), was);
      const isSettled = (this.#placedAt.get(was.package) ?? -Infinity) < now - forMs;
      const mayStay = input.cluster.packages.some(({ name, nodes }) => name === was.package && nodes.includes(node));
      if (isAlike && isSettled && mayStay && this.#facts.answering(address).includes(node)) {
        this.#watched.set(address, {
          node,
          package: was.package,
          hasMac: was.mac !== undefined,
          calmSince,
          until: now + forMs,
        });
      }
    }
  }

  /** Stops watching a node's addresses when it applies another configuration, which may change them. */
  stepped(node: string, _input: Input, actions: readonly Action[]): void {
    if (this.#watched.size === 0) return;
    for (const action of actions) if (action.kind === 'take-file') this.#forget((watched) => watched.node === node);
  }

  journalled({ event, node, package: name }: NodeEvent): void {
    // Stop watching addresses that an interface failover may interrupt, as when the new file names another primary NIC.
    // A MAC cannot be on two ports, so an address with its own MAC is briefly on neither.
    if (event === 'switch-started') this.#forget((watched) => watched.node === node && watched.hasMac);
    if (event !== 'placed' || name === undefined) return;
    this.#placedAt.set(name, this.#facts.now());
    this.#forget((watched) => watched.package === name);
  }

  changed(): void {
    if (this.#watched.size === 0) return;
    this.#forget(({ calmSince, until }) => calmSince !== this.#facts.calmSince() || this.#facts.now() > until);
    for (const [address, { node }] of this.#watched) {
      if (this.#facts.answering(address).includes(node)) continue;
      this.#watched.delete(address);
      this.#facts.violated(
        'S15',
        `${node} stopped answering for ${address}, although the configuration change did not affect that address`,
      );
    }
  }

  #forget(isOver: (watched: Watched) => boolean): void {
    for (const [address, watched] of this.#watched) if (isOver(watched)) this.#watched.delete(address);
  }
}
