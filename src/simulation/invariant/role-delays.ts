/** Restates when rules H1 and H2 may keep the coordinator's role from the active node, in terms of injected faults. */

import type { Fault } from '../../../drivers/scenario/fault.js';
import type { Ms } from '../../base/time.js';
import type { ClusterFacts, NodeEvent } from './invariant.js';

/** A node that has lost its lease this often asks for the role only after `LEASE_TIMEOUTS` times `nodeTimeout`. */
const LEASE_LOSSES = 3;
/** It includes the time that the last lease takes to expire, and the time that the role takes to move. */
const LEASE_TIMEOUTS = 10 + 4;
/** A node that took the role and then reached no majority waits for this many times `nodeTimeout`. */
const RETRY_TIMEOUTS = 300;

export class RoleDelays {
  readonly #facts: ClusterFacts;
  readonly #unstableUntil = new Map<string, Ms>();
  readonly #delayedUntil = new Map<string, Ms>();
  readonly #harmedUntil = new Map<string, Ms>();
  readonly #takingRoleUntil = new Map<string, Ms>();
  /** The times of the last few faults. Any of them may have cost a follower its lease. */
  #injectedAt: Ms[] = [];

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  /** Returns whether the faults so far explain that the node keeps losing its lease. */
  mayLoseLeases(node: string): boolean {
    return this.#lasts(this.#unstableUntil, node);
  }

  /** Returns whether the faults so far explain that the node has not received the role. */
  mayLackRole(node: string): boolean {
    return this.mayLoseLeases(node) || this.#lasts(this.#delayedUntil, node);
  }

  noteInjection(): void {
    const now = this.#facts.now();
    this.#injectedAt = [...this.#injectedAt, now].slice(-LEASE_LOSSES);
    if (this.#injectedAt.length < LEASE_LOSSES || now - this.#injectedAt[0]! > this.#timeouts(LEASE_TIMEOUTS)) return;
    for (const node of this.#facts.nodes) this.#extend(this.#unstableUntil, node, this.#timeouts(LEASE_TIMEOUTS));
  }

  /** Records that a fault, or a pause if it is null, may harm the node or its quorum from now for `forMs`. */
  noteHarm(node: string, fault: Fault | null, forMs: Ms = 0): void {
    this.#extend(this.#unstableUntil, node, forMs + this.#timeouts(LEASE_TIMEOUTS));
    this.#extend(this.#harmedUntil, node, forMs + this.#timeouts(1));
    if (fault?.fault.startsWith('program-')) this.#noteFailedStart(forMs);
    this.#noteHarmedTransfer(node);
  }

  /** An event only tells what a fault has hit. Without a fault, it explains nothing. */
  journalled({ node, event, to, cause }: NodeEvent): void {
    if (cause === 'not-started' && this.#facts.nodes.some((it) => this.mayLoseLeases(it))) this.#noteFailedStart(0);
    if (event !== 'role' || to !== 'coordinator' || cause !== 'role-transferred') return;
    this.#extend(this.#takingRoleUntil, node, this.#timeouts(1));
    this.#noteHarmedTransfer(node);
  }

  /** Rule H1: only a fault at the time when the node takes the role can keep it from reaching a majority. */
  #noteHarmedTransfer(node: string): void {
    if (this.#lasts(this.#harmedUntil, node) && this.#lasts(this.#takingRoleUntil, node)) {
      this.#extend(this.#delayedUntil, node, this.#timeouts(RETRY_TIMEOUTS));
    }
  }

  /** Rule H2: the coordinator keeps the role while it bars a package from a node. */
  #noteFailedStart(forMs: Ms): void {
    const barMs = Math.max(...this.#facts.cluster.packages.map(({ movesWindowMs }) => movesWindowMs));
    for (const node of this.#facts.nodes) this.#extend(this.#delayedUntil, node, forMs + barMs);
  }

  #lasts(ends: Map<string, Ms>, node: string): boolean {
    return this.#facts.now() < (ends.get(node) ?? -Infinity);
  }

  #timeouts(count: number): Ms {
    return count * this.#facts.cluster.timing.nodeTimeoutMs;
  }

  #extend(ends: Map<string, Ms>, node: string, forMs: Ms): void {
    ends.set(node, Math.max(ends.get(node) ?? -Infinity, this.#facts.now() + forMs));
  }
}
