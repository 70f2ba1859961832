/**
 * `npm run histories` plays random histories with a candidate and with each reference, and prints those in which the
 * candidate serves its clients worse. It exits with code 1 if there is one that is not a known harm, and with code 2 for a
 * usage error.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { LAST_RELEASE } from '../release.js';
import { FAMILIES, type Family } from './comparisons.js';
import { buildContender, CONTENDER_NAMES, type ContenderName } from './contenders.js';
import { findKnownHarm } from './known-harms.js';

const USAGE =
  'usage: npm run histories -- [--seeds SEED|FIRST..[LAST]] [--family NAME]... [--candidate VERSION] [--against VERSION]... [--out DIRECTORY]';
const FAMILY_NAMES = Object.keys(FAMILIES) as Family[];
const PROGRESS_EVERY = 25;

interface Options {
  first: number;
  last: number;
  families: Family[];
  candidate: ContenderName;
  references: ContenderName[];
  out: string | undefined;
}

function parseContender(text: string): ContenderName {
  const name = CONTENDER_NAMES.find((it) => it === text);
  if (name === undefined) throw new Error(`"${text}" is not a version. Use one of ${CONTENDER_NAMES.join(', ')}.`);
  return name;
}

function parseFamily(text: string): Family {
  const name = FAMILY_NAMES.find((it) => it === text);
  if (name === undefined) throw new Error(`"${text}" is not a family. Use one of ${FAMILY_NAMES.join(', ')}.`);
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
        family: { type: 'string', multiple: true, default: FAMILY_NAMES },
        candidate: { type: 'string', default: 'current' },
        against: { type: 'string', multiple: true, default: [LAST_RELEASE, 'staying-put'] },
        out: { type: 'string' },
      },
    });
    const { seeds, family, candidate, against, out } = values;
    return {
      ...parseSeeds(seeds),
      families: family.map(parseFamily),
      candidate: parseContender(candidate),
      references: against.map(parseContender),
      out,
    };
  } catch (error) {
    console.error(`histories: ${(error as Error).message}\n${USAGE}`);
    return process.exit(2);
  }
}

const options = parseOptions();
const candidate = await buildContender(options.candidate);
const references = await Promise.all(options.references.map(buildContender));
const counts = new Map<string, number>();

function printCounts(played: number): void {
  console.log(`Played ${played} histories: ${[...counts].map(([what, count]) => `${count} ${what}`).join(', ')}.`);
}

async function compareSeed(family: Family, seed: number): Promise<void> {
  const compare = FAMILIES[family](seed);
  for (const reference of references) {
    const finding = await compare({ candidate, reference });
    const isListable = finding.is === 'worse' && family === 'faults';
    const known = isListable ? findKnownHarm(seed, finding.kind, reference.name) : undefined;
    for (const outcome of finding.is === 'trade-off' ? finding.kinds : [known ? 'known-harm' : finding.is]) {
      const what = `${outcome} against ${reference.name}`;
      counts.set(what, (counts.get(what) ?? 0) + 1);
    }
    if (finding.is !== 'worse') continue;
    console.log(`${family}, seed ${seed}: ${finding.description}`);
    if (known === undefined) process.exitCode = 1;
    else console.log(`  This harm is known. ${known.cause}`);
    if (options.out === undefined) continue;
    console.log('  Shortening the history.');
    mkdirSync(options.out, { recursive: true });
    console.log(`  ${await finding.save(join(options.out, `${family}-${seed}-${reference.name}`))}`);
  }
}

for (let seed = options.first; seed <= options.last; seed++) {
  for (const family of options.families) await compareSeed(family, seed);
  const seeds = seed - options.first + 1;
  if (seeds % PROGRESS_EVERY === 0 || seed === options.last) printCounts(seeds * options.families.length);
}
