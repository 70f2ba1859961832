/** Checks that the daemons' memory levels off while a package moves every 5 s and the configuration changes every 30 s. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseBenchOptions, parseCountOption, type Bench } from './bench.js';
import { daemonIn, rssMb } from './idle.js';
import { manyPackagesConfig, manyPackagesNetwork } from './network.js';
import { destroyLab, startBenchLab } from './outage.js';
import { applyConfig, runOrThrow, waitUntilPackagesRun } from './packages.js';
import { formatBenchTable } from './table.js';

const NODES = ['alpha', 'beta', 'gamma'];
const PACKAGES = 3;
const MOVE_EVERY_MS = 5000;
const APPLY_EVERY_MS = 30_000;
/** The run is divided into this many periods. Each is averaged, because garbage collection makes single readings vary. */
const PERIODS = 6;
/** The growth that is allowed over the last third of the run. */
const GROWTH_BUDGET_MB = 5;

export const memoryBench: Bench = {
  usage: '[--minutes 60] [--json]',
  async run(words, log) {
    const given = parseBenchOptions(words, { minutes: { type: 'string' }, json: { type: 'boolean' } });
    const minutes = parseCountOption('minutes', given.minutes, 60);
    const lab = await startBenchLab(manyPackagesNetwork(PACKAGES), true);
    try {
      await lab.startDaemon('gamma');
      await waitUntilPackagesRun(lab, 'alpha', PACKAGES);
      const pids = NODES.map((node) => daemonIn(lab.namespaceOf(node)));
      const [startedAt, forMs] = [lab.now(), minutes * 60_000];
      const failures: string[] = [];
      const repeat = async (everyMs: number, work: (turn: number) => Promise<void>): Promise<number> => {
        let turn = 0;
        for (; lab.now() < startedAt + forMs; await sleep(Math.max(0, startedAt + ++turn * everyMs - lab.now())))
          await work(turn).catch((error: Error) => void failures.push(error.message.trim()));
        return turn;
      };
      const periods = Array.from({ length: PERIODS }, (): number[][] => []);
      const [moves, applies] = await Promise.all([
        repeat(MOVE_EVERY_MS, (turn) =>
          runOrThrow(lab, 'gamma', 'package', 'move', 'p0', '--to', NODES[(turn + 1) % 2]!),
        ),
        repeat(APPLY_EVERY_MS, (turn) => applyConfig(lab, 'alpha', manyPackagesConfig(PACKAGES + ((turn + 1) % 2)))),
        repeat(MOVE_EVERY_MS, async (turn) => {
          const reading = pids.map(rssMb);
          periods[Math.floor((PERIODS * turn * MOVE_EVERY_MS) / forMs)]?.push(reading);
          const minute = (turn * MOVE_EVERY_MS) / 60_000;
          if (Number.isInteger(minute))
            log(`minute ${minute}: ${reading.map(Math.round).join(', ')} MB, ${failures.length} failed commands`);
        }),
      ]);
      const means = NODES.map((_, n) => periods.map((all) => all.reduce((sum, it) => sum + it[n]!, 0) / all.length));
      const head = ['RSS MB until minute', ...periods.map((_, i) => `${Math.round(((i + 1) * minutes) / PERIODS)}`)];
      const rows = NODES.map((node, n) => [node, ...means[n]!.map((mb) => mb.toFixed(1))]);
      const growing = NODES.filter((_, n) => means[n]!.at(-1)! - means[n]!.at(-1 - PERIODS / 3)! > GROWTH_BUDGET_MB);
      return {
        figures: { moves, applies, rssMb: means },
        text: ['', `${moves} moves and ${applies} configuration changes`, '', ...formatBenchTable([head, ...rows])],
        missed: [...failures, ...growing.map((node) => `the memory of ${node} is still growing`)],
      };
    } finally {
      await destroyLab(lab);
    }
  },
};
