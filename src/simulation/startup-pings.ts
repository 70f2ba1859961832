/**
 * A client starts to ping a virtual IP before the cluster has formed. That wait is not listed as an outage, so the
 * pings that are lost in it must be left out of the totals too.
 */

import type { ScenarioTestEnvironment, ClientProbeReport } from '../../drivers/lab.js';
import { longestOutageMs, withoutStartupDowntime } from './expectations.js';

function keyOf({ client, address }: ClientProbeReport): string {
  return `${client} ${address}`;
}

export class StartupPingLossTracker {
  readonly #lab: ScenarioTestEnvironment;
  readonly #floating: readonly string[];
  readonly #sampled = new Map<string, number>();

  constructor(lab: ScenarioTestEnvironment, floating: readonly string[]) {
    this.#lab = lab;
    this.#floating = floating;
  }

  /**
   * Reads the ping counters of each address as soon as it first answers. Call it whenever time has advanced. It is
   * needed because on a real kernel the client starts before the run's clock does, so the length of the wait is
   * unknown.
   */
  sample(): void {
    if (this.#lab.name !== 'kernel') return;
    for (const probe of this.#lab.probes()) {
      const isFirst = probe.answered > 0 && !this.#sampled.has(keyOf(probe));
      if (isFirst && withoutStartupDowntime(probe).gaps.length === 0) {
        this.#sampled.set(keyOf(probe), probe.sent - probe.answered);
      }
    }
  }

  /**
   * Returns how many pings were lost before a virtual IP first answered. Returns 0 if it never did, and for any
   * other address.
   */
  lostBy(probe: ClientProbeReport): number {
    if (!this.#floating.includes(probe.address) || probe.answered === 0) return 0;
    const { gaps } = this.#lab.probes().find((other) => keyOf(other) === keyOf(probe)) ?? probe;
    const listed = withoutStartupDowntime({ ...probe, gaps }).gaps;
    // If the ping counters were not sampled, assume one lost ping per millisecond until the first answer, which is
    // exact in the simulator.
    const waitMs = longestOutageMs({ ...probe, gaps: gaps.filter((gap) => !listed.includes(gap)) });
    return this.#sampled.get(keyOf(probe)) ?? Math.min(probe.sent - probe.answered, Math.round(waitMs));
  }
}
