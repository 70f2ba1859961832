import type { SplitBrainInterval } from '../../../drivers/lab.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import type { ClusterFacts, Invariant } from './invariant.js';

export function describeSplitBrain({ address, nodes, fromMs, toMs }: SplitBrainInterval): string {
  const lengthMs = (toMs - fromMs).toFixed(1);
  return `${nodes.join(' and ')} both answered for ${address} for ${lengthMs} ms, starting at ${fromMs.toFixed(0)} ms`;
}

/**
 * Checks over a whole run that no two nodes answered for the same address (rule S1), from the overlaps that were
 * observed on the wire. `allowedMs` is the total overlap permitted where an exception to S1 applies.
 */
export function checkSplitBrainLimit(overlaps: readonly SplitBrainInterval[], allowedMs: Ms): string[] {
  const totalMs = overlaps.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const isWrong = totalMs > allowedMs || (overlaps.length > 0 && allowedMs === 0);
  return isWrong ? [`S1: ${overlaps.map(describeSplitBrain).join('; ')}`] : [];
}

/**
 * Rule S1: no two nodes answer for the same virtual IP. A node whose gate (baton's nftables rules) was flushed is
 * exempt until it is restored, because nothing filters its traffic. Configurations without a gate or without a quorum
 * (`quorum: none`) are exempt too, and a scenario states its own limits for them.
 */
export class SingleOwnerInvariant implements Invariant {
  readonly name = 'S1';
  readonly #facts: ClusterFacts;

  /** Whether a cluster that began with `quorum: none` has switched to a quorum on any node (rule F13). */
  #hasSwitched = false;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
  }

  stepped(_node: string, _input: Input, _actions: readonly Action[], { state }: Node): void {
    const { kind, record } = state.membership;
    if (kind === 'voting' && record.document !== null && record.document.alone !== true) this.#hasSwitched = true;
  }

  changed(): void {
    const { cluster, floating } = this.#facts;
    if (cluster.quorum === 'none' && !this.#hasSwitched) return;
    for (const address of floating) {
      const nodes = this.#facts.answering(address);
      if (nodes.length < 2) continue;
      const gated = nodes.filter((name) => this.#facts.host(name).gateStands);
      if (gated.length > 1) {
        this.#facts.violated('S1', `${gated.join(' and ')} both answer for ${address} (split brain)`);
      }
    }
  }
}
