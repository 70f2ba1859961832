/** Measures the outage when the active port of a bond fails but keeps its carrier, under baton and under keepalived, in a guest. */

import type { VmFixture } from '../vm/case.js';
import { withVmFixture } from '../vm/fixture.js';
import type { BondContender, BondOutages } from '../vm/guest/bond-outages.js';
import type { ClientExperience } from '../vm/guest/bond-site.js';
import { fetchGuestTools, hostProgram } from '../vm/kernel.js';
import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench } from './bench.js';
import { formatBenchTable } from './table.js';

const CONTENDERS: readonly BondContender[] = ['baton', 'keepalived-miimon', 'keepalived-arp'];
const OUTAGE_BUDGET_MS = 1000;

const sortedOutages = (runs: readonly ClientExperience[]): number[] =>
  runs.map(({ outageMs }) => outageMs ?? Infinity).sort((a, b) => a - b);

function describeRuns(runs: readonly ClientExperience[]): string[] {
  const outages = sortedOutages(runs).map((ms) => (ms === Infinity ? 'lasting' : String(ms)));
  const kept = runs.filter(({ keptConnection }) => keptConnection).length;
  return [outages[runs.length >> 1]!, outages[0]!, outages.at(-1)!, `${kept} of ${runs.length}`];
}

function missesBudget(runs: readonly ClientExperience[]): boolean {
  return (
    sortedOutages(runs)[runs.length >> 1]! > OUTAGE_BUDGET_MS || runs.some(({ keptConnection }) => !keptConnection)
  );
}

export const bondPortsBench: Bench = {
  usage: `[--only ${CONTENDERS.join(',')}] [--runs N] [--json]`,
  async run(args, log) {
    const options = parseBenchOptions(args, {
      only: { type: 'string' },
      runs: { type: 'string' },
      json: { type: 'boolean' },
    });
    const contenders = parseChoiceOption('only', options.only, CONTENDERS);
    const count = parseCountOption('runs', options.runs, 3);
    const figures: Record<string, BondOutages> = {};
    const measure = async (fixture: VmFixture): Promise<void> => {
      const machine = await fixture.boot('guest');
      for (const contender of contenders) {
        const output = await machine.runOrThrow(`node dist/test/vm/guest/bond-outages.js ${contender} ${count}`);
        log(`${contender}: ${output.trimEnd()}`);
        figures[contender] = JSON.parse(output.trimEnd().split('\n').at(-1)!) as BondOutages;
      }
    };
    await withVmFixture('6.1', measure, (image) =>
      image.program('keepalived', hostProgram('keepalived'), fetchGuestTools()),
    );
    const rows = Object.entries(figures).flatMap(([contender, outages]) =>
      Object.entries(outages).map(([fault, runs]) => [contender, fault, ...describeRuns(runs)]),
    );
    const missed = Object.entries(figures['baton'] ?? {})
      .filter(([, runs]) => missesBudget(runs))
      .map(([fault]) => `${fault}: an outage of at most ${OUTAGE_BUDGET_MS} ms that keeps the connection`);
    const heading = ['program', 'fault', 'median outage (ms)', 'best', 'worst', 'connections kept'];
    return { figures, text: formatBenchTable([heading, ...rows]), missed };
  },
};
