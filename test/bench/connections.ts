/**
 * Measures how soon blocked clients notice that the active node has lost power, with baton and with keepalived, and
 * what it costs to keep the list of connections current.
 */

import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench } from './bench.js';
import { measureListCosts, type ListCost } from './connections-cost.js';
import { measureWakeUp, READERS, WATCHED_MS, whyWakeUpUnavailable, type WakeUp } from './connections-wake-up.js';
import { formatBenchTable } from './table.js';

const PARTS = ['wake-up', 'cost'] as const;
const NOTICE_BUDGET_MS = 100;
/** Without connections, CPU and memory may grow by this fraction. With them, CPU may grow by this share of a core. */
const COST_BUDGET = { idleFraction: 0.1, loadedPercent: 2 };

const CASES = ([4, 6] as const).flatMap((family) => [false, true].map((hasFirewall) => ({ family, hasFirewall })));
const caseText = ({ family, hasFirewall }: WakeUp): string => `IPv${family}${hasFirewall ? ', firewall' : ''}`;
const msText = (ms: number | null): string => (ms === null ? 'never' : ms.toFixed(0));

function wakeUpText(results: readonly WakeUp[]): string[] {
  const head = ['case', 'program', `of ${READERS} readers`, 'first', 'median', 'last', 'psql'];
  const rows = results.map((it) => [
    ...[caseText(it), it.program, `${it.readersMs.length}`],
    ...[0, READERS / 2, READERS - 1].map((i) => msText(it.readersMs[i] ?? null)),
    msText(it.psqlMs),
  ]);
  const title = `Power loss: ms from the new node's first announcement until a client notices, watched for ${WATCHED_MS / 1000} s`;
  return ['', title, '', ...formatBenchTable([head, ...rows])];
}

function costText(costs: readonly ListCost[]): string[] {
  const head = ['connections', 'node', 'CPU % off', 'CPU % on', 'MB off', 'MB on'];
  const rows = costs.map(({ load, node, off, on }) => [
    ...[load, node, off.cpuPercent.toFixed(2), on.cpuPercent.toFixed(2)],
    ...[off.rssMb.toFixed(1), on.rssMb.toFixed(1)],
  ]);
  const title = 'batond with resetConnections off and on, side by side: share of a core and resident memory';
  return ['', title, '', ...formatBenchTable([head, ...rows])];
}

function isLate({ program, readersMs, psqlMs }: WakeUp): boolean {
  return program === 'baton' && Math.max(readersMs[READERS - 1] ?? Infinity, psqlMs ?? Infinity) > NOTICE_BUDGET_MS;
}

function isCostly({ connections, off, on }: ListCost): boolean {
  if (connections > 0) return on.cpuPercent - off.cpuPercent > COST_BUDGET.loadedPercent;
  return Math.max(on.cpuPercent / off.cpuPercent, on.rssMb / off.rssMb) > 1 + COST_BUDGET.idleFraction;
}

export const connectionsBench: Bench = {
  usage: `[--only ${PARTS.join(',')}] [--runs 1] [--json]`,
  async run(words, log) {
    const given = parseBenchOptions(words, {
      only: { type: 'string' },
      runs: { type: 'string' },
      json: { type: 'boolean' },
    });
    const parts = parseChoiceOption('only', given.only, PARTS);
    const runs = parseCountOption('runs', given.runs, 1);
    const wakeUps: WakeUp[] = [];
    const unavailable = parts.includes('wake-up') ? whyWakeUpUnavailable() : null;
    if (parts.includes('wake-up') && unavailable === null) {
      for (const each of CASES) {
        for (let run = 0; run < runs; run++) {
          wakeUps.push(await measureWakeUp({ ...each, program: 'baton' }));
          log(`${caseText(wakeUps.at(-1)!)}: ${wakeUps.at(-1)!.readersMs.length} readers noticed`);
        }
      }
      // These runs mostly wait, so they share the time.
      const keepalivedRuns = CASES.map((each) => measureWakeUp({ ...each, program: 'keepalived' }));
      // Every run must have removed its lab before an error ends the benchmark.
      await Promise.allSettled(keepalivedRuns);
      wakeUps.push(...(await Promise.all(keepalivedRuns)));
    }
    const costs = parts.includes('cost') ? await measureListCosts(log) : [];
    return {
      figures: { wakeUps, costs },
      text: [...(wakeUps.length > 0 ? wakeUpText(wakeUps) : []), ...(costs.length > 0 ? costText(costs) : [])],
      missed: [
        ...(unavailable === null ? [] : [unavailable]),
        ...wakeUps.filter(isLate).map((it) => `${caseText(it)}: not all clients noticed within ${NOTICE_BUDGET_MS} ms`),
        ...costs.filter(isCostly).map(({ load, node }) => `${load}: the list costs the ${node} node too much`),
      ],
    };
  },
};
