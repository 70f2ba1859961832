/** Compares the node failover of three nodes with that of two nodes and each kind of arbiter. */

import { parseBenchOptions, parseChoiceOption, parseCountOption, type Bench } from './bench.js';
import { computeSpread } from './figures.js';
import { floatingAddresses } from './network.js';
import { formatBenchTable, formatSpread } from './table.js';
import { measureTakeovers, QUORUMS, takeoverTimings, type TakeoverFigures } from './takeover.js';

const OPTIONS = { runs: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
const VOTING_QUORUMS = QUORUMS.filter((quorum) => quorum !== 'none');
/** The budget by which the median outage with an arbiter may exceed that of three nodes. */
const OVER_THREE_NODES = 0.1;

export const quorumsBench: Bench = {
  usage: `[--runs N] [--only ${VOTING_QUORUMS.join(',')}] [--json]`,
  async run(words, say) {
    const values = parseBenchOptions(words, OPTIONS);
    const runs = parseCountOption('runs', values.runs, 9);
    const [timing] = takeoverTimings();
    const failovers: (TakeoverFigures & { quorum: string; medianMs: number })[] = [];
    for (const quorum of parseChoiceOption('only', values.only, VOTING_QUORUMS)) {
      const setup = { quorum, isCoordinator: false };
      const log = (line: string): void => say(`${quorum}: ${line}`);
      const [figures] = await measureTakeovers('baton', timing!, floatingAddresses(1), ['power-off'], runs, setup, log);
      failovers.push({ ...figures!, quorum, medianMs: computeSpread(figures!.outagesMs)?.median ?? Infinity });
    }
    const baselineMs = failovers.find(({ quorum }) => quorum === 'three-nodes')?.medianMs;
    const rows = failovers.map(({ quorum, outagesMs, medianMs, twoHoldersMs }) => [
      quorum,
      formatSpread(outagesMs),
      baselineMs === undefined ? '-' : `${((100 * medianMs) / baselineMs).toFixed(0)}%`,
      formatSpread(twoHoldersMs),
    ]);
    const table = formatBenchTable([['quorum', 'outage ms', 'of three nodes', 'split brain ms'], ...rows]);
    const budgetMs = (1 + OVER_THREE_NODES) * (baselineMs ?? Infinity);
    const missed = failovers.flatMap(({ quorum, failures, medianMs, twoHoldersMs }) =>
      [
        ...failures,
        ...(medianMs > budgetMs ? [`outage ${medianMs.toFixed(0)} ms, budget ${budgetMs.toFixed(0)} ms`] : []),
        ...(twoHoldersMs.some((ms) => ms > 0) ? ['two nodes answered for the virtual IP'] : []),
      ].map((line) => `${quorum}: ${line}`),
    );
    return { figures: { failovers }, text: ['', 'The active node loses power: median (range)', '', ...table], missed };
  },
};
