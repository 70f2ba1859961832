/** Measures the effect on clients of applying a configuration file and of replacing the daemons one at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { waitUntil } from '../kit/wait.js';
import { buildRelease } from '../release.js';
import { parseChoiceOption, parseCountOption, parseBenchOptions, type Bench } from './bench.js';
import {
  CONFIG_CHANGES,
  configChangeScenario,
  configAfterChange,
  UNMOVED_ADDRESSES,
  MOVED_ADDRESS,
  ADDRESS_MOVING_CHANGES,
  INITIAL_NODES,
} from './change-network.js';
import { startBenchLab, destroyLab } from './outage.js';
import { formatSpread, formatBenchTable } from './table.js';
import { timelineSince } from './takeover.js';
import { applyConfig } from './packages.js';

const PARTS = ['apply', 'restart', 'release'] as const;
const MOVED_BUDGET_MS = 100;
/** This delay is twice the lease duration. */
const SLOW_START_MS = 2000;
/** The interval at which the prober reports its counts. */
const PROBER_REPORT_INTERVAL_MS = 300;
const HEALTHY_WITHIN_MS = 30_000;

interface Row {
  what: string;
  /** For each run, the number of unanswered probes to the addresses that do not move. */
  lost: number[];
  /** For each run, the longest outage of the address that moves. An outage of 5 ms or less counts as 0. */
  movedMs: number[];
}

class Fixture {
  readonly rows = new Map<string, Row>();

  constructor(
    readonly lab: NamespacesLab,
    readonly log: (line: string) => void,
  ) {}

  async waitUntilHealthy(): Promise<void> {
    const isHealthy = async (): Promise<boolean> => {
      const all = await Promise.all(INITIAL_NODES.map((node) => this.lab.status(node)));
      return all.every(
        (status) =>
          status?.membership?.quorum &&
          status.peers.every(({ health }) => health === 'alive') &&
          status.packages.every(({ state }) => state === 'running'),
      );
    };
    await waitUntil('the cluster is healthy', isHealthy, { withinMs: HEALTHY_WITHIN_MS, everyMs: 100 });
  }

  async measure(what: string, work: () => Promise<void>): Promise<void> {
    await this.waitUntilHealthy();
    await sleep(PROBER_REPORT_INTERVAL_MS);
    const staying = ADDRESS_MOVING_CHANGES.includes(what) ? UNMOVED_ADDRESSES : [...UNMOVED_ADDRESSES, MOVED_ADDRESS];
    const [since, before] = [this.lab.now(), this.#unanswered(staying)];
    await work();
    await sleep(PROBER_REPORT_INTERVAL_MS);
    const row = this.rows.get(what) ?? { what, lost: [], movedMs: [] };
    this.rows.set(what, row);
    // A probe that is in flight while the counts are read is not lost, and it leaves no gap.
    const hadOutage = staying.some((address) => this.#longestGap(address, since) > 0);
    const lost = this.#unanswered(staying) - before;
    row.lost.push(hadOutage || lost > staying.length ? Math.max(0, lost) : 0);
    row.movedMs.push(this.#longestGap(MOVED_ADDRESS, since));
    if (row.lost.at(-1)! > 0) for (const line of timelineSince(this.lab, since)) this.log(line);
  }

  #unanswered(addresses: readonly string[]): number {
    const kept = this.lab.probes().filter(({ address }) => addresses.includes(address));
    return kept.reduce((sum, { sent, answered }) => sum + sent - answered, 0);
  }

  #longestGap(address: string, since: number): number {
    const gaps = this.lab.probes().flatMap((probe) => (probe.address === address ? probe.gaps : []));
    return Math.max(0, ...gaps.filter(({ toMs }) => toMs > since).map(({ fromMs, toMs }) => toMs - fromMs));
  }
}

async function applyAll(fixture: Fixture, run: number): Promise<void> {
  for (const [i, what] of CONFIG_CHANGES.entries()) {
    const node = INITIAL_NODES[(run + i) % INITIAL_NODES.length]!;
    await fixture.measure(what, () => applyConfig(fixture.lab, node, configAfterChange(what)));
  }
}

/** Replaces the daemons one node at a time. Without `program`, it installs the current build. */
async function replaceAll(fixture: Fixture, program?: string): Promise<void> {
  for (const node of INITIAL_NODES) {
    fixture.lab.install(node, program);
    await fixture.lab.injectFault({ fault: 'restart', node });
    await fixture.waitUntilHealthy();
  }
}

/** Measures a rolling upgrade. `from` is the path of the `baton` command of an earlier build. */
async function replaceFrom(fixture: Fixture, from: string, what = 'all upgraded in service'): Promise<void> {
  await replaceAll(fixture, from);
  await fixture.measure(what, () => replaceAll(fixture));
}

function restartAll(fixture: Fixture): Promise<void> {
  return fixture.measure(`all restarted, ${SLOW_START_MS / 1000} s each`, async () => {
    for (const node of INITIAL_NODES) {
      await fixture.lab.injectFault({ fault: 'slow-restart', node, forMs: SLOW_START_MS });
      await sleep(SLOW_START_MS);
      await fixture.waitUntilHealthy();
    }
  });
}

const RUNS = {
  apply: applyAll,
  restart: restartAll,
  release: (fixture: Fixture) => replaceFrom(fixture, buildRelease(), 'all upgraded from 0.1.0'),
};

function missedIn({ what, lost, movedMs }: Row): string[] {
  const losing = lost.filter((it) => it > 0).length;
  const longest = Math.max(...movedMs);
  return [
    ...(losing > 0 ? [`${what}: packets lost in ${losing} of ${lost.length} runs`] : []),
    ...(longest >= MOVED_BUDGET_MS ? [`${what}: dark for ${longest.toFixed(0)} ms, budget ${MOVED_BUDGET_MS}`] : []),
  ];
}

function show(rows: readonly Row[]): string[] {
  const head = ['change', 'runs without a loss', 'most lost', `${MOVED_ADDRESS} dark, ms`];
  const cells = rows.map(({ what, lost, movedMs }) => [
    what,
    `${lost.filter((it) => it === 0).length}/${lost.length}`,
    `${Math.max(...lost)}`,
    formatSpread(movedMs),
  ]);
  const title = `A client asks each millisecond for three addresses. Losses of ${MOVED_ADDRESS} count unless it changes its package`;
  return ['', title, '', ...formatBenchTable([head, ...cells])];
}

export const configChangeBench: Bench = {
  usage: `[--runs N] [--only ${PARTS.join(',')}] [--from EARLIER/bin/baton.js] [--json]`,
  async run(words, log) {
    const given = parseBenchOptions(words, {
      runs: { type: 'string' },
      only: { type: 'string' },
      from: { type: 'string' },
      json: { type: 'boolean' },
    });
    const runs = parseCountOption('runs', given.runs, 20);
    const rows: Row[] = [];
    const failures: string[] = [];
    for (const part of parseChoiceOption('only', given.only, PARTS)) {
      const fixture = new Fixture(await startBenchLab(configChangeScenario(), false), log);
      try {
        for (const node of part === 'apply' ? [...INITIAL_NODES, 'delta'] : INITIAL_NODES)
          await fixture.lab.startDaemon(node);
        await fixture.waitUntilHealthy();
        for (let run = 1; run <= runs; run++) {
          await (part === 'restart' && given.from ? replaceFrom(fixture, given.from) : RUNS[part](fixture, run));
          log(`${part}: run ${run} of ${runs}`);
        }
      } catch (error) {
        failures.push(`${part}: ${(error as Error).message}`);
      } finally {
        failures.push(...fixture.lab.overlaps().map(({ address }) => `${part}: two nodes answered for ${address}`));
        rows.push(...fixture.rows.values());
        await destroyLab(fixture.lab);
      }
    }
    return { figures: { changes: rows }, text: show(rows), missed: [...failures, ...rows.flatMap(missedIn)] };
  },
};
