import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Node } from '../../core/node.js';
import { maxCheckDetectionMs } from './bounds.js';
import { actualServiceState } from './checked-service.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';
import { hasRequiredCheck } from './required-check.js';

/**
 * Rule L6: a health check must not cause a pointless move. A package must not leave a node whose service has long been
 * healthy with no fault active, nor go to a node whose service was already down when the service failed on the node
 * that it leaves. Recent changes are excused, because a check needs time to run, change its result and be reported.
 */
export class HealthCheckFailoverInvariant implements Invariant {
  readonly name = 'L6';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
  }

  journalled({ event, from = '', to = '', cause, package: name = '' }: NodeEvent, { cluster }: Node): void {
    if (event !== 'placed' || cause !== 'check-failed' || from === to) return;
    const { packages, timing } = cluster;
    const pkg = packages.find((it) => it.name === name)!;
    const knownMs = maxCheckDetectionMs(pkg.checks) + 2 * timing.nodeTimeoutMs;
    const weighted = actualServiceState(this.#lab, from, pkg, 'weighted');
    // A failing weighted check explains the move, and the next node may rightly be one that fails another.
    const mayFollowPriorities = pkg.nodePriorities !== undefined && pkg.failback === 'automatic';
    const changedAt = Math.max(weighted.since, this.#facts.calmSince());
    if (mayFollowPriorities && (!weighted.isOn || this.#facts.now() - changedAt <= knownMs)) return;
    const left = actualServiceState(this.#lab, from, pkg, 'all');
    const next = actualServiceState(this.#lab, to, pkg, 'all');
    if (left.isOn && this.#facts.now() - Math.max(left.since, this.#facts.calmSince()) > knownMs) {
      this.#facts.violated(
        'L6',
        `package ${name} left ${from} because of a health check, although its service is healthy there`,
      );
    }
    // Packages with a required check are exempt, because they may rightly move from a node that fails it to one that
    // fails only an optional check. Rule S17 (no serving without passing required checks) covers them.
    if (!hasRequiredCheck(pkg) && !left.isOn && !next.isOn && next.since <= left.since) {
      this.#facts.violated(
        'L6',
        `package ${name} moved to ${to} because of a health check, although its service had already failed there`,
      );
    }
  }
}
