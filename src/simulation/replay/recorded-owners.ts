/**
 * Tracks the owners of virtual IPs over time. A node owns an address while its kernel has the address and its
 * nftables rules let the traffic through.
 */

import type { OwnershipInterval, SplitBrainInterval } from '../../../drivers/lab.js';
import type { Ms } from '../../base/time.js';

/** The facts from which ownership is derived. */
interface Scene {
  readonly floating: Iterable<string>;
  /** The nodes whose daemon has exited. */
  readonly ended: { has(node: string): boolean };
  now(): Ms;
  /** Returns the nodes that would answer for the address. */
  answering(address: string): Iterable<string>;
  host(node: string): { readonly gateStands: boolean };
}

export class RecordedAddressOwnership {
  readonly #scene: Scene;
  readonly #from: Ms;
  readonly #done: OwnershipInterval[] = [];
  /** The ongoing ownership periods, keyed by address and node, such as `10.77.0.100 alpha`. */
  readonly #open = new Map<string, OwnershipInterval>();

  /** Creates the tracker. All reported times are relative to `from`. */
  constructor(scene: Scene, from: Ms) {
    this.#scene = scene;
    this.#from = from;
  }

  update(): void {
    const at = this.#scene.now() - this.#from;
    const held = new Set<string>();
    for (const address of this.#scene.floating) {
      for (const node of this.#scene.answering(address)) {
        if (!this.#isKnown(node)) continue;
        const key = `${address} ${node}`;
        held.add(key);
        if (!this.#open.has(key)) this.#open.set(key, { address, node, fromMs: at, toMs: at });
      }
    }
    for (const [key, hold] of this.#open) {
      hold.toMs = at;
      if (held.has(key)) continue;
      this.#open.delete(key);
      this.#done.push(hold);
    }
  }

  /** Returns all ownership periods. Ongoing periods end at the current time. */
  all(): OwnershipInterval[] {
    this.update();
    return [...this.#done, ...this.#open.values()]
      .filter(({ fromMs, toMs }) => toMs > fromMs)
      .sort((a, b) => a.fromMs - b.fromMs);
  }

  /**
   * Returns whether it is known which addresses the node serves. After its daemon exits, that is known only if its
   * nftables rules block them when the lease expires.
   */
  #isKnown(node: string): boolean {
    return !this.#scene.ended.has(node) || this.#scene.host(node).gateStands;
  }
}

/** Returns the periods in which two nodes owned one address for longer than the uncertainty between their clocks. */
export function findOwnerOverlaps(ownerships: readonly OwnershipInterval[], uncertaintyMs: Ms): SplitBrainInterval[] {
  return ownerships.flatMap((hold, i) =>
    ownerships.slice(i + 1).flatMap((other) => {
      const [fromMs, toMs] = [Math.max(hold.fromMs, other.fromMs), Math.min(hold.toMs, other.toMs)];
      if (hold.address !== other.address || hold.node === other.node || toMs - fromMs <= uncertaintyMs) return [];
      return [{ address: hold.address, nodes: [hold.node, other.node], fromMs, toMs }];
    }),
  );
}
