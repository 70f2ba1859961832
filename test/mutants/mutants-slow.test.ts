/**
 * Checks that each planted bug is still caught by its recorded seed, and that the same seed finds no violation without
 * the bug. `npm run mutants` searches for the seeds. A fraction in `BATON_REPEAT` selects a sample of the bugs that CI leaves out.
 */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { afterAll, describe, expect, test } from 'vitest';
import { exploreSeed } from '../../src/simulation/explorer/exploration.js';
import { STRATEGIES } from '../../src/simulation/explorer/strategy-registry.js';
import { seededSample } from '../sample.js';
import { RELEASE_TAG } from '../suites.js';
import { MutantBuilder, REPO_ROOT } from './build.js';
import { MUTANTS } from './catalogue.js';
import { applyMutant, type Mutant } from './mutant.js';
import { runExplorerProcess, type ExplorerProcessResult } from './trial.js';

/** In CI, the explorer gets only the time that the kernel suite leaves. */
const WITHIN_MS = 540_000;
const INVARIANTS_PAGE = await readFile(join(REPO_ROOT, 'docs/internals/invariants.md'), 'utf8');
const INVARIANTS = [...INVARIANTS_PAGE.matchAll(/^\| \*\*([SL]\d+)\*\* \|/gm)].map(([, name]) => name!);

/** CI runs these bugs, which have short seeds and break different mechanisms. The release tier runs the others. */
const IN_CI = [
  'old-document-elected',
  'given-away-early',
  'gate-stays-open',
  'full-polling-skipped',
  'replay-window-off',
  'address-on-both',
  'let-go-before-halt',
  'left-is-enough',
  'dog-disarmed-by-edit',
  'taken-uncommitted',
  'started-without-offer',
  'standby-routes-superseded',
];

describe('the catalog of planted bugs', () => {
  test('the mutation test catalog has at least 30 uniquely named bugs, and at least one for each invariant', () => {
    expect(new Set(MUTANTS.map(({ name }) => name)).size).toBe(MUTANTS.length);
    expect(MUTANTS.length).toBeGreaterThanOrEqual(30);
    const named = new Set<string>(MUTANTS.flatMap(({ caughtBy }) => caughtBy));
    expect([...named].filter((name) => name !== 'crash').sort()).toEqual(INVARIANTS.sort());
  });

  test.each(MUTANTS)(
    'the source edits of the planted bug $name apply, the result compiles, and its fault-generation strategy exists',
    async (mutant) => {
      for (const file of new Set(mutant.edits.map((edit) => edit.file))) {
        expect(existsSync(join(REPO_ROOT, file))).toBe(true);
        const text = applyMutant(mutant, file, await readFile(join(REPO_ROOT, file), 'utf8'));
        await expect(transform(text, { loader: 'ts' })).resolves.toBeDefined();
      }
      if (mutant.aim !== null) expect(Object.keys(STRATEGIES)).toContain(mutant.aim);
    },
  );

  test('every bug that is listed for CI is in the catalog', () => {
    expect(IN_CI.filter((name) => !MUTANTS.some((mutant) => mutant.name === name))).toEqual([]);
  });

  test('applying a planted bug throws if its search text is missing or occurs twice', () => {
    const name = 'example';
    const edits = [{ file: 'a.ts', find: 'one', replace: 'two' }];
    expect(applyMutant({ name, edits }, 'a.ts', 'only one')).toBe('only two');
    expect(applyMutant({ name, edits }, 'b.ts', 'only one')).toBe('only one');
    expect(() => applyMutant({ name, edits }, 'a.ts', 'two')).toThrow('has its place 0 times');
    expect(() => applyMutant({ name, edits }, 'a.ts', 'one one')).toThrow('has its place 2 times');
  });
});

const builder = new MutantBuilder();
afterAll(() => builder.end());

test('two concurrent builds each contain only their own planted bug', { tags: 'release' }, async () => {
  const some = MUTANTS.slice(0, 2);
  const built = await Promise.all(some.map((mutant) => builder.build(mutant)));
  const alone: string[] = [];
  for (const mutant of some) alone.push(await builder.build(mutant));
  expect(built.map((text, i) => text === alone[i])).toEqual([true, true]);
});

function run(explorer: string, aim: string | null, seed: number): Promise<ExplorerProcessResult> {
  return runExplorerProcess({ explorer, order: { aim, from: seed, to: seed, untilCaught: true }, withinMs: WITHIN_MS });
}

const isInCi = ({ name }: Mutant): boolean => IN_CI.includes(name);
const played = [...MUTANTS.filter(isInCi), ...seededSample(MUTANTS.filter((mutant) => !isInCi(mutant)))];

/** Leaves a test to the release tier unless it concerns a bug that CI runs. */
function tagsFor(mutants: Mutant[]): string[] {
  return mutants.some(isInCi) ? [] : [RELEASE_TAG];
}

for (const mutant of played) {
  const tags = tagsFor([mutant]);
  test(`random fault simulation catches the planted bug ${mutant.name}: ${mutant.plants}`, { tags }, async () => {
    const { lines, broke } = await run(await builder.build(mutant), mutant.aim, mutant.seed);
    expect(broke).toBeNull();
    const said = lines.flatMap(({ violations }) => violations.map(({ invariant }) => invariant));
    const hint = `said: ${said.join(' ') || 'nothing'}; npm run mutants -- ${mutant.name} looks for another seed`;
    expect(
      said.some((name) => mutant.caughtBy.some((known) => known === name)),
      hint,
    ).toBe(true);
  });
}

const seeds = new Map(played.map(({ aim, seed }) => [`strategy ${aim}, seed ${seed}`, { aim, seed }]));

for (const [label, { aim, seed }] of seeds) {
  const tags = tagsFor(MUTANTS.filter((mutant) => mutant.aim === aim && mutant.seed === seed));
  test(`random fault simulation finds no invariant violation without a planted bug: ${label}`, { tags }, async () => {
    expect((await exploreSeed(seed, aim)).violations).toEqual([]);
  });
}
