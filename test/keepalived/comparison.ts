/** Takes keepalived and the imported baton through the steps of a case side by side, and compares them after each. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { parseCluster } from '../../src/config/parse.js';
import type { ComparisonCase, Step } from './cases.js';
import { NODES, Pair, type NodeName } from './pair.js';

const POLL_MS = 300;
/** After a virtual IP has moved, a step ends when both pairs have agreed for this long. */
const QUIET_MS = 2000;
/** keepalived preempts within four advertisement intervals, after a track script has taken two seconds to change. */
const KEEPALIVED_REACTS_MS = 6000;
/** Pairs that still disagree when nothing has changed for this long are reported as different. */
const GIVE_UP_MS = 30_000;

export const activePairs = new Set<Pick<Pair, 'destroy'>>();

export interface Comparison {
  /** The differences that the manual does not list. */
  mismatches: string[];
  /** The heading of a deliberate difference, for each time that it occurred. */
  deliberate: string[];
  steps: number;
  /** The number of calls of notify scripts under keepalived. */
  notifications: number;
}

type Observation = Record<NodeName, { virtualIps: string[]; notifications: string[] }>;

/** Follows one pair through one step. */
class StepObserver {
  readonly #pair: Pair;
  readonly #before: Observation;
  readonly #startedAt = performance.now();
  latest: Observation;
  changedAt = performance.now();
  /** The time from the start of the step until a virtual IP was first seen to have moved, or null if none has. */
  movedAfterMs: number | null = null;

  constructor(pair: Pair, before: Observation) {
    this.#pair = pair;
    this.#before = this.latest = before;
  }

  async update(): Promise<void> {
    const now = await observe(this.#pair);
    if (!isDeepStrictEqual(now, this.latest)) this.changedAt = performance.now();
    if (NODES.some((node) => !isDeepStrictEqual(now[node].virtualIps, this.#before[node].virtualIps))) {
      this.movedAfterMs ??= performance.now() - this.#startedAt;
    }
    this.latest = now;
  }

  /** Whether the pair has reacted. A virtual IP that has left one node and reached no other may still fail over. */
  get hasMoved(): boolean {
    const addressesIn = (observation: Observation): string[] => NODES.flatMap((node) => observation[node].virtualIps);
    const held = addressesIn(this.latest);
    return this.movedAfterMs !== null && addressesIn(this.#before).every((address) => held.includes(address));
  }

  /**
   * Returns this step's notifications on the node, grouped by their first two arguments, such as `INSTANCE VI_1`.
   * keepalived runs the scripts of different groups concurrently, so only the order within a group is defined.
   */
  notified(node: NodeName): Map<string, string[]> {
    const groups = new Map<string, string[]>();
    for (const line of this.latest[node].notifications.slice(this.#before[node].notifications.length)) {
      const words = line.split(' ');
      const key = words.slice(0, 2).join(' ');
      groups.set(key, [...(groups.get(key) ?? []), words.slice(2).join(' ')]);
    }
    return groups;
  }
}

async function observe(pair: Pair): Promise<Observation> {
  const of = async (node: NodeName) => ({
    virtualIps: await pair.virtualIps(node),
    notifications: pair.notifications(node),
  });
  return { alpha: await of('alpha'), beta: await of('beta') };
}

const withoutFirstPriority = ([first = '', ...rest]: string[]): string[] => [first.replace(/ \d+$/, ''), ...rest];

function judge(
  step: Step,
  keepalived: StepObserver,
  baton: StepObserver,
): Pick<Comparison, 'mismatches' | 'deliberate'> {
  const [mismatches, deliberate]: [string[], string[]] = [[], []];
  const holders = NODES.filter((node) => keepalived.latest[node].virtualIps.length > 0);
  if (!isDeepStrictEqual(holders, step.holders)) {
    mismatches.push(`keepalived serves on [${holders.join(', ')}] instead of [${step.holders.join(', ')}]`);
  }
  for (const [software, { movedAfterMs }] of Object.entries({ keepalived, baton })) {
    if (movedAfterMs === null) continue;
    const difference = software === 'baton' ? step.batonSkipsWait : undefined;
    const isEarly = movedAfterMs < (step.notBeforeMs ?? 0);
    if (isEarly !== (difference !== undefined)) {
      mismatches.push(
        `${software} moved a virtual IP too ${isEarly ? 'early' : 'late'}, after ${Math.round(movedAfterMs)} ms`,
      );
    } else if (difference !== undefined) {
      deliberate.push(difference);
    }
  }
  if (keepalived.movedAfterMs === null && baton.movedAfterMs !== null) mismatches.push('only baton moved a virtual IP');
  for (const node of NODES) {
    const differ = (what: string, theirs: string[], ours: string[]): number =>
      mismatches.push(`${what} on ${node}: keepalived [${theirs.join(', ')}], baton [${ours.join(', ')}]`);
    const [theirIps, ourIps] = [keepalived.latest[node].virtualIps, baton.latest[node].virtualIps];
    if (!isDeepStrictEqual(theirIps, ourIps)) differ('virtual IPs', theirIps, ourIps);
    const [theirGroups, ourGroups] = [keepalived.notified(node), baton.notified(node)];
    for (const group of new Set([...theirGroups.keys(), ...ourGroups.keys()])) {
      const [theirs, ours] = [theirGroups.get(group) ?? [], ourGroups.get(group) ?? []];
      if (isDeepStrictEqual(theirs, ours)) continue;
      const { earlyWeights } = step;
      if (
        earlyWeights?.nodes.includes(node) &&
        isDeepStrictEqual(withoutFirstPriority(theirs), withoutFirstPriority(ours))
      ) {
        deliberate.push(earlyWeights.heading);
      } else {
        differ(group, theirs, ours);
      }
    }
  }
  return { mismatches, deliberate };
}

/** Returns how long the pairs must be watched to be sure that neither is about to fail back. */
function longestReactionMs(baton: Pair): number {
  const { packages, timing } = parseCluster(baton.imported.text);
  const delays = packages.map(({ failbackDelayMs }) => failbackDelayMs ?? 5 * timing.nodeTimeoutMs);
  return Math.max(KEEPALIVED_REACTS_MS, ...delays) + QUIET_MS;
}

async function compareStep(step: Step, pairs: [Pair, Pair]): Promise<Pick<Comparison, 'mismatches' | 'deliberate'>> {
  const keepalived = new StepObserver(pairs[0], await observe(pairs[0]));
  const baton = new StepObserver(pairs[1], await observe(pairs[1]));
  await Promise.all(pairs.flatMap((pair) => step.actions.map((action) => pair.perform(action))));
  const [performedAt, reactionMs] = [performance.now(), longestReactionMs(pairs[1])];
  for (;;) {
    await sleep(POLL_MS);
    await Promise.all([keepalived.update(), baton.update()]);
    const verdict = judge(step, keepalived, baton);
    const quietMs = performance.now() - Math.max(performedAt, keepalived.changedAt, baton.changedAt);
    const neededMs = verdict.mismatches.length > 0 ? GIVE_UP_MS : keepalived.hasMoved ? QUIET_MS : reactionMs;
    if (quietMs < neededMs) continue;
    // An address that baton's nftables rules block is on the node, but does not answer.
    for (const text of NODES.flatMap((node) => baton.latest[node].virtualIps)) {
      if (!(await pairs[1].answers(text.split('/')[0]!))) {
        verdict.mismatches.push(`${text} does not answer under baton`);
      }
    }
    return verdict;
  }
}

/** Runs a case and reports each finished step through `log`. After a mismatch, `details` gets the import and the logs. */
export async function compareWithKeepalived(
  given: ComparisonCase,
  log: (line: string) => void = () => undefined,
  details: (text: string) => void = () => undefined,
): Promise<Comparison> {
  const pairs: [Pair, Pair] = [new Pair('keepalived'), new Pair('baton')];
  const result: Comparison = { mismatches: [], deliberate: [], steps: 0, notifications: 0 };
  try {
    for (const pair of pairs) {
      activePairs.add(pair);
      await pair.build(given.keepalivedConf);
    }
    for (const step of given.steps) {
      const { mismatches, deliberate } = await compareStep(step, pairs);
      const title = `step ${++result.steps} (${step.actions.join(', ')})`;
      result.mismatches.push(...mismatches.map((text) => `${title}: ${text}`));
      result.deliberate.push(...deliberate);
      log(`${title}: ${[...mismatches, ...new Set(deliberate)].join('; ') || 'the same'}`);
    }
    result.notifications = NODES.flatMap((node) => pairs[0].notifications(node)).length;
    if (result.mismatches.length > 0) {
      const logs = pairs.flatMap((pair) => NODES.map((node) => `${pair.software} on ${node}:\n${pair.log(node)}`));
      details([pairs[1].imported.output, pairs[1].imported.text, ...logs].join('\n'));
    }
    return result;
  } finally {
    for (const pair of pairs) {
      await pair.destroy();
      activePairs.delete(pair);
    }
  }
}
