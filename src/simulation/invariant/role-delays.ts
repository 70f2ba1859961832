/** Restates when rules H1 and H2 may keep the coordinator's role from the active node, in terms of injected faults. */
import type { Fault } from '../../../drivers/scenario/fault.js';
import type { Ms } from '../../core/input.js';
import type { ClusterViewForInvariants } from './invariant.js';

/** A node that has lost its lease this often asks for the role only after `LEASE_TIMEOUTS` times `nodeTimeout`. */
const LEASE_LOSSES = 3;
/** It includes the time that the last lease takes to expire, and the time that the role takes to move. */
const LEASE_TIMEOUTS = 10 + 4;
/** A node that took the role and then reached no majority waits for this many times `nodeTimeout`. */
const RETRY_TIMEOUTS = 300;
/** The next daemon of the node has forgotten what happened before these faults. */
const DAEMON_ENDINGS: readonly Fault['fault'][] = ['power-off', 'kill', 'stop', 'restart'];

export class RoleDelays {
  readonly #facts: ClusterViewForInvariants;
  readonly #unstableUntil = new Map<string, Ms>();
  readonly #delayedUntil = new Map<string, Ms>();
  /** The times of the last few faults. Any of them may have cost a follower its lease. */
  #injectedAt: Ms[] = [];

  constructor(facts: ClusterViewForInvariants) {
    this.#facts = facts;
  }

  /** Returns whether the faults so far explain that the node keeps losing its lease. */
  mayLoseLeases(node: string): boolean {
    return this.#facts.now() < (this.#unstableUntil.get(node) ?? -Infinity);
  }

  /** Returns whether the faults so far explain that the node has not received the role. */
  mayLackRole(node: string): boolean {
    return this.mayLoseLeases(node) || this.#facts.now() < (this.#delayedUntil.get(node) ?? -Infinity);
  }

  noteInjection(): void {
    const now = this.#facts.now();
    this.#injectedAt = [...this.#injectedAt, now].slice(-LEASE_LOSSES);
    if (this.#injectedAt.length < LEASE_LOSSES || now - this.#injectedAt[0]! > this.#timeouts(LEASE_TIMEOUTS)) return;
    for (const node of this.#facts.nodes) this.#extend(this.#unstableUntil, node, this.#timeouts(LEASE_TIMEOUTS));
  }

  /** Records that a fault, or a pause if it is null, may harm the node or its quorum from now for `forMs`. */
  noteHarm(node: string, fault: Fault | null, forMs: Ms = 0): void {
    const facts = this.#facts;
    this.#extend(this.#unstableUntil, node, forMs + this.#timeouts(LEASE_TIMEOUTS));
    if (fault && DAEMON_ENDINGS.includes(fault.fault) && 'node' in fault && fault.node === node) return;
    // While other nodes serve everything, this node takes no role, and only a program's fault makes a start fail.
    const isStandby = facts.floating.every((address) => facts.answering(address).some((it) => it !== node));
    if (isStandby && !fault?.fault.startsWith('program-')) return;
    const barsMs = facts.cluster.packages.map(({ movesWindowMs }) => movesWindowMs);
    this.#extend(this.#delayedUntil, node, forMs + Math.max(this.#timeouts(RETRY_TIMEOUTS), ...barsMs));
  }

  #timeouts(count: number): Ms {
    return count * this.#facts.cluster.timing.nodeTimeoutMs;
  }

  #extend(ends: Map<string, Ms>, node: string, forMs: Ms): void {
    ends.set(node, Math.max(ends.get(node) ?? -Infinity, this.#facts.now() + forMs));
  }
}
