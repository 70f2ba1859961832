/**
 * `npm run histories` plays random histories with a candidate and with each reference, and prints those in which the
 * candidate serves its clients worse. It exits with code 1 if there is one that is not a known harm, and with code 2 for a
 * usage error.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { stringify } from 'yaml';
import { RELEASES } from '../release.js';
import { buildContender, CONTENDER_NAMES, type Contender, type ContenderName } from './contenders.js';
import { generateHistory } from './generate.js';
import { describeFaults, scenarioOf, type History } from './history.js';
import { judgeHistory, TIMING_SEEDS, type Verdict } from './judge.js';
import { findKnownHarm } from './known-harms.js';
import { shortenHistory } from './shorten.js';

const USAGE =
  'usage: npm run histories -- [--seeds SEED|FIRST..[LAST]] [--candidate VERSION] [--against VERSION]... [--out DIRECTORY]';
const PROGRESS_EVERY = 25;

type Harm = Extract<Verdict, { is: 'worse' }>;

interface Options {
  first: number;
  last: number;
  candidate: ContenderName;
  references: ContenderName[];
  out: string | undefined;
}

function parseContender(text: string): ContenderName {
  const name = CONTENDER_NAMES.find((it) => it === text);
  if (name === undefined) throw new Error(`"${text}" is not a version. Use one of ${CONTENDER_NAMES.join(', ')}.`);
  return name;
}

function parseSeeds(text: string): Pick<Options, 'first' | 'last'> {
  const [, first, dots, last] = /^(\d+)(?:(\.\.)(\d+)?)?$/.exec(text) ?? [];
  const seeds = { first: Number(first), last: Number(dots === undefined ? first : (last ?? Infinity)) };
  if (seeds.first <= seeds.last) return seeds;
  throw new Error(`--seeds must be a number or a rising range, such as 1..100, but is "${text}".`);
}

function parseOptions(): Options {
  try {
    const { values } = parseArgs({
      options: {
        seeds: { type: 'string', default: '1..100' },
        candidate: { type: 'string', default: 'current' },
        against: { type: 'string', multiple: true, default: [RELEASES.at(-1)!, 'staying-put'] },
        out: { type: 'string' },
      },
    });
    const { seeds, candidate, against, out } = values;
    return { ...parseSeeds(seeds), candidate: parseContender(candidate), references: against.map(parseContender), out };
  } catch (error) {
    console.error(`histories: ${(error as Error).message}\n${USAGE}`);
    return process.exit(2);
  }
}

function describeHarm({ kind, candidateMs, referenceMs, endsDown }: Harm, reference: Contender): string {
  return `${kind}, with ${candidateMs} ms of downtime against ${referenceMs} ms for ${reference.name}${endsDown ? ', and down at the end' : ''}`;
}

async function saveShortened(history: History, found: Harm, reference: Contender, directory: string): Promise<void> {
  console.log('  Shortening the history.');
  let harm = found;
  const shortest = await shortenHistory(history, async (simpler) => {
    const verdict = await judgeHistory(simpler, candidate, reference);
    if (verdict.is !== 'worse' || verdict.kind !== found.kind) return false;
    harm = verdict;
    return true;
  });
  const file = join(directory, `history-${history.seed}-${reference.name}.yaml`);
  const scenario = stringify(scenarioOf(shortest, TIMING_SEEDS[0]!), { aliasDuplicateObjects: false });
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, `# The result of ${candidate.name} is ${describeHarm(harm, reference)}.\n${scenario}`);
  console.log(`  ${file} needs only: ${describeFaults(shortest)}`);
}

const options = parseOptions();
const candidate = await buildContender(options.candidate);
const references = await Promise.all(options.references.map(buildContender));
const counts = new Map<string, number>();

function printCounts(played: number): void {
  console.log(`Played ${played} histories: ${[...counts].map(([what, count]) => `${count} ${what}`).join(', ')}.`);
}

for (let seed = options.first; seed <= options.last; seed++) {
  const history = generateHistory(seed);
  for (const reference of references) {
    const verdict = await judgeHistory(history, candidate, reference);
    const known = verdict.is === 'worse' ? findKnownHarm(seed, verdict.kind, reference.name) : undefined;
    for (const outcome of verdict.is === 'trade-off' ? verdict.kinds : [known ? 'known-harm' : verdict.is]) {
      const what = `${outcome} against ${reference.name}`;
      counts.set(what, (counts.get(what) ?? 0) + 1);
    }
    if (verdict.is !== 'worse') continue;
    console.log(`seed ${seed}: ${describeHarm(verdict, reference)}: ${describeFaults(history)}`);
    if (known === undefined) process.exitCode = 1;
    else console.log(`  This harm is known. ${known.cause}`);
    if (options.out !== undefined) await saveShortened(history, verdict, reference, options.out);
  }
  const played = seed - options.first + 1;
  if (played % PROGRESS_EVERY === 0 || seed === options.last) printCounts(played);
}
