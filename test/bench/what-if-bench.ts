/**
 * Compares `baton what-if` with a real kernel: the same configuration file and faults are predicted in the simulator
 * and injected into real daemons.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { packageRoot } from '../../src/config/version.js';
import { computeOutcome, type SimulationOutcome, type PackageOutcome } from '../../src/simulation/what-if/outcome.js';
import { simulateFaults } from '../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromConfig, type WhatIfSituation } from '../../src/simulation/what-if/situation.js';
import type { TimedFault } from '../../src/simulation/what-if/user-faults.js';
import { parseCountOption, UsageError, type Bench } from './bench.js';
import { activeLabs, destroyLab } from './outage.js';
import { formatSpread, formatBenchTable } from './table.js';

const OPTIONS = {
  runs: { type: 'string' },
  rehearsals: { type: 'string' },
  only: { type: 'string' },
  json: { type: 'boolean' },
} as const;

/** Ten fault sequences that cover every kind of fault that moves an address. */
export const WHAT_IF_CASES: readonly (readonly TimedFault[])[] = [
  [{ at: 0, fault: 'power-off alpha' }],
  [{ at: 0, fault: 'kill alpha' }],
  [{ at: 0, fault: 'freeze alpha' }],
  [{ at: 0, fault: 'stop alpha' }],
  [{ at: 0, fault: 'cut alpha.eth0' }],
  [{ at: 0, fault: 'drop both alpha.eth0' }],
  [{ at: 0, fault: 'switch-off left' }],
  [{ at: 0, fault: 'switch-mute left' }],
  [{ at: 0, fault: 'trunk left-core' }],
  [
    { at: 0, fault: 'cut alpha.eth0' },
    { at: 1000, fault: 'cut alpha.eth1' },
  ],
];

interface Compared {
  faults: string[];
  predicted: PackageOutcome[];
  measured: PackageOutcome[];
}

/** Returns the cluster situation for `docs/samples/cured.yaml`. */
export function sampleSituation(): WhatIfSituation {
  const path = fileURLToPath(new URL('docs/samples/cured.yaml', packageRoot()));
  return whatIfInputFromConfig(readFileSync(path, 'utf8'), path);
}

/** Injects the faults into real daemons, starting from the state of the given situation. */
export async function runFaultsOnKernel(
  situation: WhatIfSituation,
  injections: readonly TimedFault[],
  seed: number,
): Promise<SimulationOutcome> {
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  try {
    const rehearsed = await simulateFaults(situation, injections, { seed, brief: true, lab });
    const [failure] = rehearsed.report.failures;
    if (failure !== undefined) throw new Error(failure);
    return computeOutcome(situation, rehearsed);
  } finally {
    await destroyLab(lab);
  }
}

export const whatIfBench: Bench = {
  usage: '[--runs N] [--rehearsals N] [--only FIRST..LAST] [--json]',
  async run(words, say) {
    const { runs, rehearsals, cases } = read(words);
    const situation = sampleSituation();
    const compared: Compared[] = [];
    for (const injections of cases) {
      const faults = injections.map(({ at, fault }) => (at > 0 ? `${fault} (after ${at / 1000} s)` : fault));
      const one: Compared = { faults, predicted: [], measured: [] };
      for (let seed = 1; seed <= rehearsals; seed++) {
        one.predicted.push(
          ...computeOutcome(situation, await simulateFaults(situation, injections, { seed, brief: true })).packages,
        );
      }
      for (let seed = 1; seed <= runs; seed++) {
        one.measured.push(...(await runFaultsOnKernel(situation, injections, seed)).packages);
      }
      say(
        `${faults.join(', ')}: predicted ${formatSpread(outagesOf(one.predicted))}, measured ${formatSpread(outagesOf(one.measured))} ms`,
      );
      compared.push(one);
    }
    return { figures: { compared }, text: shown(compared), missed: compared.flatMap(differs) };
  },
};

function read(words: readonly string[]): { runs: number; rehearsals: number; cases: typeof WHAT_IF_CASES } {
  try {
    const { values } = parseArgs({ args: [...words], options: OPTIONS });
    const [first, last = first] = (values.only ?? `1..${WHAT_IF_CASES.length}`).split('..').map(Number);
    if (!first || !last || last > WHAT_IF_CASES.length) {
      throw new UsageError(`--only wants faults from 1 to ${WHAT_IF_CASES.length}, such as 2..4`);
    }
    return {
      runs: parseCountOption('runs', values.runs, 2),
      rehearsals: parseCountOption('rehearsals', values.rehearsals, 5),
      cases: WHAT_IF_CASES.slice(first - 1, last),
    };
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError((error as Error).message);
  }
}

function outagesOf(outcomes: readonly PackageOutcome[]): number[] {
  return outcomes.map(({ ms }) => ms);
}

function holdersOf(outcomes: readonly PackageOutcome[]): string {
  return [...new Set(outcomes.map(({ after }) => after ?? 'nobody'))].join(' or ');
}

function shown(compared: readonly Compared[]): string[] {
  const rows = compared.map(({ faults, predicted, measured }) => [
    faults.join(', '),
    holdersOf(predicted),
    holdersOf(measured),
    formatSpread(outagesOf(predicted)),
    formatSpread(outagesOf(measured)),
  ]);
  const head = ['fault', 'holder, predicted', 'on the kernel', 'outage, predicted', 'on the kernel'];
  return ['', 'Outage in ms: median (range); 0 stands for less than 5', '', ...formatBenchTable([head, ...rows])];
}

function differs({ faults, predicted, measured }: Compared): string[] {
  const [expected, found] = [holdersOf(predicted), holdersOf(measured)];
  return expected === found
    ? []
    : [`${faults.join(', ')}: predicted ${expected} as holder, on the kernel it is ${found}`];
}
