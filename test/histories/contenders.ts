/** Builds the versions of the state machine that can play a history. All of them run in today's simulator. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { MutantBuilder } from '../mutants/build.js';
import { withReleasedDaemons } from '../mutants/mixed-versions.js';
import type { Mutant } from '../mutants/mutant.js';
import { LAST_RELEASE } from '../release.js';
import { PLANTED_RULES, type PlantedRule } from './planted-rules.js';
import type { play, playGroup } from './players.js';

/** `current` is the source as it is, and `staying-put` is that source without its optional moves. A planted rule is added to it. */
export type ContenderName = 'current' | 'staying-put' | PlantedRule | typeof LAST_RELEASE;
const PLANTED = Object.keys(PLANTED_RULES) as PlantedRule[];
export const CONTENDER_NAMES: readonly ContenderName[] = ['current', 'staying-put', ...PLANTED, LAST_RELEASE];

const isPlanted = (name: ContenderName): name is PlantedRule => name in PLANTED_RULES;

export interface Contender {
  name: ContenderName;
  play: typeof play;
  playGroup: typeof playGroup;
}

const STAYING_PUT: Pick<Mutant, 'name' | 'edits'> = {
  name: 'staying-put',
  edits: [{ file: 'src/core/placement/decision.ts', find: 'decideOptionalMove(inputs, node);', replace: 'null;' }],
};

function changeFor(name: ContenderName): Pick<Mutant, 'name' | 'edits'> | null {
  if (name === 'current') return null;
  if (isPlanted(name)) return { name, edits: PLANTED_RULES[name] };
  return name === 'staying-put' ? STAYING_PUT : withReleasedDaemons('true');
}

/** The candidate is compared with several references, but has to play each history only once. */
function rememberingPlays<H extends object, Result>(
  playAnew: (history: H, timingSeed: number) => Promise<Result>,
): (history: H, timingSeed?: number) => Promise<Result> {
  const plays = new WeakMap<H, Result[]>();
  return async (history, timingSeed = 0) => {
    const known = plays.get(history) ?? [];
    plays.set(history, known);
    known[timingSeed] ??= await playAnew(history, timingSeed);
    return known[timingSeed];
  };
}

export async function buildContender(name: ContenderName): Promise<Contender> {
  const builder = new MutantBuilder('test/histories/players.ts');
  const folder = createTempDirectory('contender');
  try {
    const file = join(folder, 'play.mjs');
    writeFileSync(file, await builder.build(changeFor(name)));
    const bundle = (await import(pathToFileURL(file).href)) as Omit<Contender, 'name'>;
    return { name, play: rememberingPlays(bundle.play), playGroup: rememberingPlays(bundle.playGroup) };
  } finally {
    removeDirectory(folder);
    await builder.end();
  }
}
