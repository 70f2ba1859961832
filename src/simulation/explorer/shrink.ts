/**
 * Minimizes the scenario of a violation. It first finds the fewest injections that fail the same way (delta debugging:
 * Zeller and Hildebrandt, 2002), then a smaller cluster, then rounder times. Each candidate is run as `baton scenario
 * run` would run it.
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Violation } from '../report.js';
import { runScenario } from '../scenario-run.js';
import { toScenario, type RecordedStep, type RecordedScenario } from './recorded-scenario.js';
import { withoutNode, withoutPackage, withoutPrivateNets } from './shrink-cluster.js';

class ViolationReached extends Error {}

/** Runs the scenario and returns its violation of the given invariant, or null if there is none. */
export async function reproduceViolation(scenario: Scenario, invariant: string): Promise<Violation | null> {
  let found: Violation | null = null;
  const lab = new SimulatorLab({ seed: scenario.world?.seed ?? 1 });
  const report = await runScenario(scenario, lab, {
    onViolated: (violation) => {
      if (violation.invariant !== invariant) return;
      found ??= violation;
      throw new ViolationReached();
    },
  });
  if (invariant !== 'crash' || found !== null) return found;
  const text = report.failed?.find(
    ({ code }) => code === 'error' || code === 'command' || code === 'expectation',
  )?.text;
  return text === undefined ? null : { invariant, at: report.endedAt, text };
}

/**
 * Returns the smallest failing scenario found within the time budget, or null if the failure does not reproduce as a
 * scenario.
 */
export async function shrinkScenario(
  trace: RecordedScenario,
  invariant: string,
  withinMs: number,
): Promise<Scenario | null> {
  const deadline = Date.now() + withinMs;
  const first = await reproduceViolation(toScenario(trace), invariant);
  if (first === null) return null;
  const shrinker = new Shrinker(first, deadline);
  let smaller = await shrinker.removeInjections({ ...trace, until: endTime(trace, first) });
  smaller = await shrinker.smallerCluster(smaller);
  smaller = await shrinker.removeInjections(smaller);
  return toScenario(await shrinker.rounderTimes(smaller));
}

/**
 * Returns when the shrunk scenario ends: right after the violation, unless the steady state must still be checked or
 * the run already ended with a crash.
 */
function endTime({ until, peace }: RecordedScenario, { invariant, at }: Violation): number {
  return peace === null && invariant !== 'crash' ? Math.ceil(at) + 1 : until;
}

class Shrinker {
  readonly #first: Violation;
  readonly #deadline: number;

  constructor(first: Violation, deadline: number) {
    this.#first = first;
    this.#deadline = deadline;
  }

  /**
   * Removes as many injections as possible. Steps after the last heal are kept, because they undo earlier ones whose
   * lasting effects would otherwise count as a violation.
   */
  async removeInjections(trace: RecordedScenario): Promise<RecordedScenario> {
    const lastHealAt = trace.peace?.at ?? Infinity;
    const begun = trace.acts.filter(({ at, heal }) => heal === undefined && at < lastHealAt);
    let injections = [...new Set(begun.map(({ injectionId }) => injectionId))];
    let kept = trace;
    for (let parts = 2; injections.length > 0 && this.#hasTime();) {
      const size = Math.ceil(injections.length / parts);
      let isSmaller = false;
      for (let from = 0; from < injections.length && this.#hasTime(); from += size) {
        const left = [...injections.slice(0, from), ...injections.slice(from + size)];
        const tried = withoutInjections(kept, injections.slice(from, from + size));
        if (!(await this.#fails(tried))) continue;
        [kept, injections, isSmaller] = [tried, left, true];
        from -= size;
      }
      if (isSmaller) parts = Math.max(2, parts - 1);
      else if (size === 1) break;
      else parts = Math.min(injections.length, parts * 2);
    }
    return kept;
  }

  async smallerCluster(trace: RecordedScenario): Promise<RecordedScenario> {
    let kept = trace;
    const { scenario } = trace;
    const packages = Object.keys(scenario.cluster['packages'] ?? {});
    const cuts = [
      ...Object.keys(scenario.topology.nodes).map(
        (name) => (candidate: RecordedScenario) => withoutNode(candidate, name),
      ),
      ...packages.map((name) => (candidate: RecordedScenario) => withoutPackage(candidate, name)),
      withoutPrivateNets,
      (candidate: RecordedScenario): RecordedScenario => ({
        ...candidate,
        scenario: { ...candidate.scenario, later: {} },
      }),
      ...scenario.before.map((fault) => (candidate: RecordedScenario): RecordedScenario => {
        const before = candidate.scenario.before.filter((other) => other !== fault);
        return { ...candidate, scenario: { ...candidate.scenario, before } };
      }),
    ];
    for (const cut of cuts) {
      const tried = cut(kept);
      if (tried !== null && this.#hasTime() && (await this.#fails(tried))) kept = tried;
    }
    return kept;
  }

  async rounderTimes(trace: RecordedScenario): Promise<RecordedScenario> {
    let kept = trace;
    for (const gridMs of [1000, 100, 10]) {
      for (const [n, act] of trace.acts.entries()) {
        if (act.at % gridMs === 0 || !this.#hasTime()) continue;
        const at = Math.round(act.at / gridMs) * gridMs;
        // Skip this candidate time for the step, because a scenario with a step after its end is invalid.
        if (at > kept.until) continue;
        const acts = kept.acts.map((one, m) => (m === n ? { ...one, at } : one));
        const tried = { ...kept, acts };
        if (kept.acts[n]!.at === act.at && isInOrder(acts) && (await this.#fails(tried))) kept = tried;
      }
    }
    return kept;
  }

  #hasTime(): boolean {
    return Date.now() < this.#deadline;
  }

  async #fails(trace: RecordedScenario): Promise<boolean> {
    const { invariant, text } = this.#first;
    const again = await reproduceViolation(toScenario(trace), invariant);
    // Compare the crash messages, because a smaller cluster may have an invalid configuration, which is a different
    // crash.
    return again !== null && (invariant !== 'crash' || firstLine(again.text) === firstLine(text));
  }
}

function withoutInjections(trace: RecordedScenario, injections: readonly number[]): RecordedScenario {
  return { ...trace, acts: trace.acts.filter(({ injectionId }) => !injections.includes(injectionId)) };
}

function firstLine(text: string): string {
  return text.split('\n')[0]!;
}

function isInOrder(acts: readonly RecordedStep[]): boolean {
  return acts.every(({ at }, n) => n === 0 || acts[n - 1]!.at <= at);
}
