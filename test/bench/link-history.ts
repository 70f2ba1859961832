/** Measures how long queries of a full link history take, and the longest that each keeps the thread from other work. */

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS, type LinkHistoryQuery } from '../../src/client/link-history.js';
import { HISTORY_FOLDER, LinkHistoryLog } from '../../src/daemon/link-history/history-log.js';
import { storeFullHistory } from '../daemon/link-history/stored-history.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { parseBenchOptions, parseCountOption, type Bench } from './bench.js';
import { formatBenchTable, formatSpread } from './table.js';

const OPTIONS = { nics: { type: 'string' }, runs: { type: 'string' }, json: { type: 'boolean' } } as const;
const STALL_BUDGET_MS = 100;
const PATH = { from: 'node0/eth0', to: 'node1/eth0' };
const QUERIES: Record<string, LinkHistoryQuery> = {
  'all paths, 1 day': {},
  'all paths, 90 days': { spanMs: 90 * DAY_MS },
  'one path, 1 day': PATH,
  'one path, 90 days': { ...PATH, spanMs: 90 * DAY_MS },
};

/** The times are CPU time, so that they do not depend on the machine's other work. They include the answer's serialization. */
async function measure(
  history: LinkHistoryLog,
  query: LinkHistoryQuery,
): Promise<{ totalMs: number; stallMs: number }> {
  const cpuMs = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
  const turns = [cpuMs()];
  let next = setImmediate(function noteTurn() {
    turns.push(cpuMs());
    next = setImmediate(noteTurn);
  });
  JSON.stringify(await history.read(query));
  clearImmediate(next);
  turns.push(cpuMs());
  const stallMs = turns.reduce((longest, at, i) => Math.max(longest, at - (turns[i - 1] ?? at)), 0);
  return { totalMs: turns.at(-1)! - turns[0]!, stallMs };
}

export const linkHistoryBench: Bench = {
  usage: '[--nics 17] [--runs 5] [--json]',
  async run(args, log) {
    const options = parseBenchOptions(args, OPTIONS);
    const [nics, runs] = [parseCountOption('nics', options.nics, 17), parseCountOption('runs', options.runs, 5)];
    const folder = createTempDirectory('links');
    try {
      log(`Writing 400 days of ${nics * (nics - 1)} paths`);
      await storeFullHistory(folder, nics, Date.now());
      const history = new LinkHistoryLog(folder);
      await history.read(PATH);
      const files = readdirSync(join(folder, HISTORY_FOLDER)).map((name) => join(folder, HISTORY_FOLDER, name));
      const storedMb = Math.round(files.reduce((sum, path) => sum + statSync(path).size, 0) / 1e6);
      const queries: { name: string; totalMs: number[]; stallMs: number[] }[] = [];
      for (const [name, query] of Object.entries(QUERIES)) {
        const times = [];
        for (let run = 0; run < runs; run++) times.push(await measure(history, query));
        queries.push({ name, totalMs: times.map((it) => it.totalMs), stallMs: times.map((it) => it.stallMs) });
      }
      const rows = queries.map(({ name, totalMs, stallMs }) => [
        name,
        formatSpread(totalMs, 0),
        formatSpread(stallMs, 0),
      ]);
      const stalling = queries.filter(({ stallMs }) => Math.max(...stallMs) > STALL_BUDGET_MS);
      return {
        figures: { storedMb, queries },
        text: [
          `The history takes ${storedMb} MB.`,
          '',
          ...formatBenchTable([['query', 'CPU ms', 'longest slice, ms'], ...rows]),
        ],
        missed: stalling.map(({ name }) => `${name}: a slice took more than ${STALL_BUDGET_MS} ms`),
      };
    } finally {
      removeDirectory(folder);
    }
  },
};
