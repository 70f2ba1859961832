/** Lists the families of histories, and compares two contenders on one seed of a family. */

import { writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { totalLength } from '../../src/simulation/downtime/downtime.js';
import type { Contender } from './contenders.js';
import { generateLockHistory, withCutsForLocks } from './generate-locks.js';
import { generatePullHistory } from './generate-pulls.js';
import { generateHistory } from './generate.js';
import { experienceOf, type GroupExperience } from './groups/experience.js';
import { generateGroupHistory } from './groups/generate.js';
import { describeGroupHistory, describeRuns, type GroupHistory } from './groups/history.js';
import { judgeGroup, type GroupHarmKind, type GroupVerdict } from './groups/judge.js';
import { GROUP_TRADE_OFFS, type GroupComparison } from './groups/trade-offs.js';
import { describeFaults, scenarioOf, type History } from './history.js';
import { judgeHistory, TIMING_SEEDS, type HarmKind, type Verdict } from './judge.js';
import { shortenGroupHistory, shortenHistory } from './shorten.js';
import { acceptedAgainst } from './trade-offs.js';

export interface Pairing {
  candidate: Contender;
  reference: Contender;
}

export type Finding =
  | { is: 'no-worse' }
  | { is: 'trade-off'; kinds: string[] }
  | {
      is: 'worse';
      kind: HarmKind | GroupHarmKind;
      description: string;
      /** Shortens the history, saves it under that path with an extension added, and returns a line about it. */
      save: (path: string) => Promise<string>;
    };

type Harm = Extract<Verdict, { is: 'worse' }>;

function describeHarm({ kind, candidateMs, referenceMs, endsDown }: Harm, reference: Contender): string {
  return `${kind}, with ${candidateMs} ms of downtime against ${referenceMs} ms for ${reference.name}${endsDown ? ', and down at the end' : ''}`;
}

async function saveScenario(history: History, found: Harm, pairing: Pairing, file: string): Promise<string> {
  const { candidate, reference } = pairing;
  let harm = found;
  const shortest = await shortenHistory(history, async (simpler) => {
    const verdict = await judgeHistory(simpler, candidate, reference);
    if (verdict.is !== 'worse' || verdict.kind !== found.kind) return false;
    harm = verdict;
    return true;
  });
  const scenario = stringify(scenarioOf(shortest, TIMING_SEEDS[0]!), { aliasDuplicateObjects: false });
  writeFileSync(file, `# The result of ${candidate.name} is ${describeHarm(harm, reference)}.\n${scenario}`);
  return `${file} needs only: ${describeFaults(shortest)}`;
}

async function compareSites(history: History, pairing: Pairing): Promise<Finding> {
  const verdict = await judgeHistory(history, pairing.candidate, pairing.reference);
  if (verdict.is !== 'worse') return verdict;
  return {
    is: 'worse',
    kind: verdict.kind,
    description: `${describeHarm(verdict, pairing.reference)}: ${describeFaults(history)}`,
    save: (path) => saveScenario(history, verdict, pairing, `${path}.yaml`),
  };
}

/** A locked interface must cost the clients no more than one without a cable, so the reference plays that instead. */
function compareLocks(history: History, { candidate, reference }: Pairing): Promise<Finding> {
  const play: Contender['play'] = (locked, timingSeed) => reference.play(withCutsForLocks(locked), timingSeed);
  return compareSites(history, { candidate, reference: { ...reference, play } });
}

async function playBoth(history: GroupHistory, { candidate, reference }: Pairing): Promise<GroupComparison> {
  return {
    history,
    candidate: experienceOf(history, await candidate.playGroup(history)),
    reference: experienceOf(history, await reference.playGroup(history)),
  };
}

async function judgeGroupHistory(history: GroupHistory, pairing: Pairing): Promise<GroupVerdict> {
  return judgeGroup(await playBoth(history, pairing), acceptedAgainst(pairing.reference.name, GROUP_TRADE_OFFS));
}

/** A group history has no scenario, so the file lists its events and the times at which the packages ran. */
async function saveRuns(history: GroupHistory, kind: GroupHarmKind, pairing: Pairing, file: string): Promise<string> {
  const shortest = await shortenGroupHistory(history, async (simpler) => {
    const verdict = await judgeGroupHistory(simpler, pairing);
    return verdict.is === 'worse' && verdict.kind === kind;
  });
  const lines = [describeGroupHistory(shortest)];
  for (const { name, playGroup } of [pairing.candidate, pairing.reference]) {
    lines.push(`${name}: ${describeRuns(await playGroup(shortest))}`);
  }
  writeFileSync(file, `${lines.join('\n')}\n`);
  return `${file} needs only: ${describeGroupHistory(shortest)}`;
}

async function compareGroups(history: GroupHistory, pairing: Pairing): Promise<Finding> {
  // The rule for groups is not an optional move, so these two contenders would play alike.
  if (pairing.candidate.name === 'current' && pairing.reference.name === 'staying-put') return { is: 'no-worse' };
  const verdict = await judgeGroupHistory(history, pairing);
  if (verdict.is !== 'worse') return verdict;
  const { candidate, reference } = await playBoth(history, pairing);
  const describe = ({ outages, restarts }: GroupExperience): string =>
    `${Math.round(totalLength(outages) / 1000)} s of outages and ${restarts.length} restarts of the database`;
  const harm = `${verdict.kind}, with ${describe(candidate)} against ${describe(reference)} for ${pairing.reference.name}`;
  return {
    ...verdict,
    description: `${harm}: ${describeGroupHistory(history)}`,
    save: (path) => saveRuns(history, verdict.kind, pairing, `${path}.txt`),
  };
}

/** Generates the history of a seed once, so that the candidate plays it once for all references. */
function family<H>(generate: (seed: number) => H, compare: (history: H, pairing: Pairing) => Promise<Finding>) {
  return (seed: number): ((pairing: Pairing) => Promise<Finding>) => {
    const history = generate(seed);
    return (pairing) => compare(history, pairing);
  };
}

/** Each family has a random stream of its own, so a change to one leaves the histories of the others as they are. */
export const FAMILIES = {
  faults: family(generateHistory, compareSites),
  pulls: family(generatePullHistory, compareSites),
  locks: family(generateLockHistory, compareLocks),
  groups: family(generateGroupHistory, compareGroups),
};

export type Family = keyof typeof FAMILIES;
