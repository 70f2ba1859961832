/** Repeats a fault at several moments, because its downtime depends on when it occurs between two heartbeats, polls or checks. */

import type { Ms } from '../../../base/time.js';
import { servicesLostIn, type AuditCaseResult } from '../audit-case.js';
import type { CaseSimulator } from '../audit.js';
import type { WhatIfSituation } from '../situation.js';

const RUNS = 7;

/** Holds the runs of each fault of one cluster. Each fault is identified by the result of its first run. */
export class FaultSamples {
  readonly #situation: WhatIfSituation;
  readonly #simulate: CaseSimulator;
  readonly #repeats = new Map<AuditCaseResult, AuditCaseResult[]>();

  constructor(situation: WhatIfSituation, simulate: CaseSimulator) {
    this.#situation = situation;
    this.#simulate = simulate;
  }

  async repeat(caseResults: readonly AuditCaseResult[]): Promise<void> {
    const fresh = [...new Set(caseResults)].filter((caseResult) => !this.#repeats.has(caseResult));
    const seeds = Array.from({ length: RUNS - 1 }, (_, i) => i + 2);
    const cases = fresh.flatMap(({ parts, faults }) => seeds.map((seed) => ({ parts, faults, seed })));
    const results = await this.#simulate(this.#situation, cases);
    for (const caseResult of fresh) this.#repeats.set(caseResult, results.splice(0, seeds.length));
  }

  runs(caseResult: AuditCaseResult): AuditCaseResult[] {
    return [caseResult, ...(this.#repeats.get(caseResult) ?? [])];
  }

  /** Returns the downtime of the package or address in each run of the fault, from the shortest to the longest. */
  downtimes(caseResult: AuditCaseResult, subject: string): Ms[] {
    return this.runs(caseResult)
      .map((run) => downtimeIn(run, subject))
      .sort((a, b) => (a === b ? 0 : a - b));
  }
}

/** Returns Infinity if the package or address stays down until the fault is repaired. */
export function downtimeIn(caseResult: AuditCaseResult, subject: string): Ms {
  if (servicesLostIn(caseResult).includes(subject)) return Infinity;
  return caseResult.effects.find((effect) => effect.subject === subject)?.downtimeMs ?? 0;
}

/** Returns the packages or addresses that were served before the fault. */
export function subjectsOf({ effects }: AuditCaseResult): string[] {
  return effects.flatMap(({ subject, before }) => (before === null ? [] : subject));
}
