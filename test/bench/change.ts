/** What clients notice of a cluster file that is applied, and of daemons that are replaced one after another. */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { buildRelease } from '../release.js';
import { choice, count, optionsIn, type Bench } from './bench.js';
import { CHANGES, changeNetwork, fileAfter, KEPT, MOVED, MOVING, THREE } from './change-network.js';
import { raise, takeDown } from './outage.js';
import { showSpread, table } from './table.js';
import { storySince } from './takeover.js';

const PARTS = ['apply', 'restart', 'release'] as const;
const MOVED_BUDGET_MS = 100;
/** Twice the lease. */
const SLOW_START_MS = 2000;
/** The prober tells its counts so often. */
const TOLD_WITHIN_MS = 300;
const WELL_WITHIN_MS = 30_000;

interface Row {
  what: string;
  /** Of each run: probes for the addresses that stay, and were not answered. */
  lost: number[];
  /** Of each run: the longest time without an answer for the address that moves; 0 for 5 ms and less. */
  movedMs: number[];
}

class Stand {
  readonly rows = new Map<string, Row>();

  constructor(
    readonly lab: NamespacesLab,
    readonly say: (line: string) => void,
  ) {}

  async operate(node: string, ...words: string[]): Promise<void> {
    const { code, stderr } = await this.lab.operate(node, words);
    if (code !== 0) throw new Error(`${node}: baton ${words.join(' ')}: ${stderr}`);
  }

  async untilWell(): Promise<void> {
    for (const end = this.lab.now() + WELL_WITHIN_MS; this.lab.now() < end; await sleep(100)) {
      const all = await Promise.all(THREE.map((node) => this.lab.status(node)));
      const isWell = all.every(
        (status) =>
          status?.membership?.quorum &&
          status.peers.every(({ health }) => health === 'alive') &&
          status.packages.every(({ state }) => state === 'running'),
      );
      if (isWell) return;
    }
    throw new Error('the cluster did not get well');
  }

  async measure(what: string, work: () => Promise<void>): Promise<void> {
    await this.untilWell();
    await sleep(TOLD_WITHIN_MS);
    const staying = MOVING.includes(what) ? KEPT : [...KEPT, MOVED];
    const [since, before] = [this.lab.now(), this.#unanswered(staying)];
    await work();
    await sleep(TOLD_WITHIN_MS);
    const row = this.rows.get(what) ?? { what, lost: [], movedMs: [] };
    this.rows.set(what, row);
    // A probe that is on its way at the moment of counting is no loss, and leaves no gap.
    const wasDark = staying.some((address) => this.#longestGap(address, since) > 0);
    const lost = this.#unanswered(staying) - before;
    row.lost.push(wasDark || lost > staying.length ? Math.max(0, lost) : 0);
    row.movedMs.push(this.#longestGap(MOVED, since));
    if (row.lost.at(-1)! > 0) for (const line of storySince(this.lab, since)) this.say(line);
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

async function applyAll(stand: Stand, run: number): Promise<void> {
  for (const [i, what] of CHANGES.entries()) {
    const node = THREE[(run + i) % THREE.length]!;
    const path = stand.lab.pathOf(node, 'next.yaml');
    writeFileSync(
      path,
      stringify({ cluster: 'drill', key: stand.lab.pathOf(node, 'cluster.key'), ...fileAfter(what) }),
    );
    await stand.measure(what, () => stand.operate(node, 'apply', path, '--no-rehearsal'));
  }
}

/** Node by node. `program` absent: today's. */
async function replaceAll(stand: Stand, program?: string): Promise<void> {
  for (const node of THREE) {
    stand.lab.install(node, program);
    await stand.lab.inflict({ fault: 'restart', node });
    await stand.untilWell();
  }
}

/** `from`: the `baton` of an earlier build. */
async function replaceFrom(stand: Stand, from: string, what = 'all upgraded in service'): Promise<void> {
  await replaceAll(stand, from);
  await stand.measure(what, () => replaceAll(stand));
}

function restartAll(stand: Stand): Promise<void> {
  return stand.measure(`all restarted, ${SLOW_START_MS / 1000} s each`, async () => {
    for (const node of THREE) {
      await stand.lab.inflict({ fault: 'slow-restart', node, forMs: SLOW_START_MS });
      await sleep(SLOW_START_MS);
      await stand.untilWell();
    }
  });
}

const RUNS = {
  apply: applyAll,
  restart: restartAll,
  release: (stand: Stand) => replaceFrom(stand, buildRelease(), 'all upgraded from 0.1.0'),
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
  const head = ['change', 'runs without a loss', 'most lost', `${MOVED} dark, ms`];
  const cells = rows.map(({ what, lost, movedMs }) => [
    what,
    `${lost.filter((it) => it === 0).length}/${lost.length}`,
    `${Math.max(...lost)}`,
    showSpread(movedMs),
  ]);
  const title = `A client asks each millisecond for three addresses. Losses of ${MOVED} count unless it changes its package`;
  return ['', title, '', ...table([head, ...cells])];
}

export const change: Bench = {
  usage: `[--runs N] [--only ${PARTS.join(',')}] [--from EARLIER/bin/baton.js] [--json]`,
  async run(words, say) {
    const given = optionsIn(words, {
      runs: { type: 'string' },
      only: { type: 'string' },
      from: { type: 'string' },
      json: { type: 'boolean' },
    });
    const runs = count('runs', given.runs, 20);
    const rows: Row[] = [];
    const failures: string[] = [];
    for (const part of choice('only', given.only, PARTS)) {
      const stand = new Stand(await raise(changeNetwork(), false), say);
      try {
        for (const node of part === 'apply' ? [...THREE, 'delta'] : THREE) await stand.lab.startDaemon(node);
        await stand.untilWell();
        for (let run = 1; run <= runs; run++) {
          await (part === 'restart' && given.from ? replaceFrom(stand, given.from) : RUNS[part](stand, run));
          say(`${part}: run ${run} of ${runs}`);
        }
      } catch (error) {
        failures.push(`${part}: ${(error as Error).message}`);
      } finally {
        failures.push(...stand.lab.overlaps().map(({ address }) => `${part}: two nodes answered for ${address}`));
        rows.push(...stand.rows.values());
        await takeDown(stand.lab);
      }
    }
    return { figures: { changes: rows }, text: show(rows), missed: [...failures, ...rows.flatMap(missedIn)] };
  },
};
