import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Network } from '../../../drivers/simulator/network/network.js';
import type { Ms } from '../../base/time.js';
import { providerTargets } from '../../core/takeover/provider/state.js';
import type { ClusterFacts, Invariant } from './invariant.js';

/** The longest delay before a node claims an address again, and the interval between its verifications. */
const BACK_OFF_MAX_MS: Ms = 60_000;
const VERIFY_SPACING_MS: Ms = 2000;

/** Describes each provider address of a running package that the provider does not direct to the package's node. */
export function findMisdirectedAddresses({ provider, daemons }: Network): string[] {
  if (provider === null) return [];
  return [...daemons].flatMap(([name, { node, awake }]) =>
    (node && awake ? providerTargets(node.cluster) : []).flatMap(({ label, package: pkg }) => {
      const assigned = provider.assignedNode(label);
      if (node!.state.jobs[pkg]?.state !== 'running' || assigned === name) return [];
      return [`the provider directs ${label} to ${assigned ?? 'no node'}, but the active node is ${name}`];
    }),
  );
}

/**
 * Rule L11: once the faults are over, the provider directs each of its addresses to the active node, even if a late
 * claim has taken the address away. This checker allows for the longest back-off, so only long runs reach its limit.
 * The check for a steady state at the end of each explored run demands the same much sooner.
 */
export class ProviderAssignmentInvariant implements Invariant {
  readonly name = 'L11';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #withinMs: Ms;
  #wrongSince: Ms | null = null;

  constructor(facts: ClusterFacts, lab: SimulatorLab) {
    this.#facts = facts;
    this.#lab = lab;
    const { answersIn, takes } = lab.network.provider!.delays;
    const entries = providerTargets(facts.cluster).map(({ entry }) => entry);
    const waits = entries.map(({ verifyEveryMs, timeoutMs }) => Math.max(verifyEveryMs, BACK_OFF_MAX_MS) + timeoutMs);
    this.#withinMs = Math.max(0, ...waits) + entries.length * VERIFY_SPACING_MS + 2 * (2 * answersIn + takes);
  }

  changed(): void {
    const now = this.#facts.now();
    const calmSince = Math.max(this.#lab.calmSince(), this.#lab.network.provider!.limitedUntil);
    const [problem] = calmSince > now ? [] : findMisdirectedAddresses(this.#lab.network);
    this.#wrongSince = problem === undefined ? null : Math.max(this.#wrongSince ?? now, calmSince);
    if (this.#wrongSince === null || now - this.#wrongSince < this.#withinMs) return;
    this.#wrongSince = null;
    this.#facts.violated('L11', problem!);
  }
}
