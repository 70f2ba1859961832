/**
 * Makes a violation small: as few blows as fail the same way (delta debugging: Zeller and Hildebrandt, 2002), then a
 * smaller cluster, then rounder times. What is tried is a scenario, run as `baton scenario run` runs it.
 */
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { runDrill } from '../drill.js';
import type { Violation } from '../report.js';
import type { Scenario } from '../scenario.js';
import { scenarioOf, type Act, type Story } from './story.js';
import { withoutNode, withoutPackage, withoutPrivateNets } from './surgery.js';

class Reached extends Error {}

/** Does that scenario break the same rule? When, and how it tells it; null: it does not. */
export async function failsAgain(scenario: Scenario, invariant: string): Promise<Violation | null> {
  let found: Violation | null = null;
  const lab = new SimulatorLab({ seed: scenario.world?.seed ?? 1 });
  const report = await runDrill(scenario, lab, {
    onViolated: (violation) => {
      if (violation.invariant !== invariant) return;
      found ??= violation;
      throw new Reached();
    },
  });
  if (invariant !== 'crash' || found !== null) return found;
  const [text] = report.failures.filter((failure) => !/^[SL]\d+:|judged|in force/.test(failure));
  return text === undefined ? null : { invariant, at: report.endedAt, text };
}

/** The smallest found within that time; null: the story does not fail again as a scenario. */
export async function shrink(story: Story, invariant: string, withinMs: number): Promise<Scenario | null> {
  const deadline = Date.now() + withinMs;
  const first = await failsAgain(scenarioOf(story), invariant);
  if (first === null) return null;
  const shrinker = new Shrinker(first, deadline);
  let smaller = await shrinker.fewerBlows({ ...story, until: untilOf(story, first) });
  smaller = await shrinker.smallerCluster(smaller);
  smaller = await shrinker.fewerBlows(smaller);
  return scenarioOf(await shrinker.rounderTimes(smaller));
}

/** Nothing after the violation matters, but that what is demanded is judged. A story ends with its crash. */
function untilOf({ until, peace }: Story, { invariant, at }: Violation): number {
  return peace === null && invariant !== 'crash' ? Math.ceil(at) + 1 : until;
}

class Shrinker {
  readonly #first: Violation;
  readonly #deadline: number;

  constructor(first: Violation, deadline: number) {
    this.#first = first;
    this.#deadline = deadline;
  }

  /** What is done after the last heal stays: it undoes what came before, which would be blamed for staying. */
  async fewerBlows(story: Story): Promise<Story> {
    const lastHealAt = story.peace?.at ?? Infinity;
    const begun = story.acts.filter(({ at, heal }) => heal === undefined && at < lastHealAt);
    let blows = [...new Set(begun.map(({ blow }) => blow))];
    let kept = story;
    for (let parts = 2; blows.length > 0 && this.#hasTime();) {
      const size = Math.ceil(blows.length / parts);
      let isSmaller = false;
      for (let from = 0; from < blows.length && this.#hasTime(); from += size) {
        const left = [...blows.slice(0, from), ...blows.slice(from + size)];
        const tried = withoutBlows(kept, blows.slice(from, from + size));
        if (!(await this.#fails(tried))) continue;
        [kept, blows, isSmaller] = [tried, left, true];
        from -= size;
      }
      if (isSmaller) parts = Math.max(2, parts - 1);
      else if (size === 1) break;
      else parts = Math.min(blows.length, parts * 2);
    }
    return kept;
  }

  async smallerCluster(story: Story): Promise<Story> {
    let kept = story;
    const { scenario } = story;
    const packages = Object.keys(scenario.cluster['packages'] ?? {});
    const cuts = [
      ...Object.keys(scenario.topology.nodes).map((name) => (one: Story) => withoutNode(one, name)),
      ...packages.map((name) => (one: Story) => withoutPackage(one, name)),
      withoutPrivateNets,
      (one: Story): Story => ({ ...one, scenario: { ...one.scenario, later: {} } }),
      ...scenario.before.map((fault) => (one: Story): Story => {
        const before = one.scenario.before.filter((other) => other !== fault);
        return { ...one, scenario: { ...one.scenario, before } };
      }),
    ];
    for (const cut of cuts) {
      const tried = cut(kept);
      if (tried !== null && this.#hasTime() && (await this.#fails(tried))) kept = tried;
    }
    return kept;
  }

  async rounderTimes(story: Story): Promise<Story> {
    let kept = story;
    for (const gridMs of [1000, 100, 10]) {
      for (const [n, act] of story.acts.entries()) {
        if (act.at % gridMs === 0 || !this.#hasTime()) continue;
        const at = Math.round(act.at / gridMs) * gridMs;
        // A file with a step after its end is refused.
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

  async #fails(story: Story): Promise<boolean> {
    const { invariant, text } = this.#first;
    const again = await failsAgain(scenarioOf(story), invariant);
    // A smaller cluster may have a file that is refused, which is another crash.
    return again !== null && (invariant !== 'crash' || firstLine(again.text) === firstLine(text));
  }
}

function withoutBlows(story: Story, blows: readonly number[]): Story {
  return { ...story, acts: story.acts.filter(({ blow }) => !blows.includes(blow)) };
}

function firstLine(text: string): string {
  return text.split('\n')[0]!;
}

function isInOrder(acts: readonly Act[]): boolean {
  return acts.every(({ at }, n) => n === 0 || acts[n - 1]!.at <= at);
}
