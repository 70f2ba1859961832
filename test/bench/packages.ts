/** Measures how the cost of `apply`, of idling and of a failover grows with the number of packages. */

import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import type { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { poll } from '../kit/wait.js';
import { parseBenchOptions, parseCountOption, type Bench } from './bench.js';
import { cpuSeconds, daemonIn, rssMb } from './idle.js';
import { manyPackagesConfig, manyPackagesNetwork, floatingAddresses } from './network.js';
import { destroyLab, startBenchLab, longestGap } from './outage.js';
import { formatBenchTable } from './table.js';

const PHASES = ['apply', 'idle', 'takeover'] as const;
/** Each phase is measured over at least this time, which includes the repeated announcements of a moved address. */
const PHASE_MS = 10_000;
const SETTLE_MS = 1000;
const RUNNING_WITHIN_MS = 60_000;
/** Ten times the packages may cost twelve times the CPU. */
const GROWTH_ALLOWANCE = 1.2;

interface PackageFigures {
  packages: number;
  /** The CPU time of the daemon that runs the packages, in seconds. */
  cpuS: Record<(typeof PHASES)[number], number>;
  takeoverMs: number;
  rssMb: number;
  longestStallMs: number;
  /** How often a package stopped serving because its node had no lease. */
  suspensions: number;
  /** The longest time for which the first package, which `apply` does not change, left a client's pings unanswered. */
  outageMs: number;
}

/** Waits until `count` packages have started on the node. It reads the events, because asking for the status costs CPU. */
async function waitUntilPackagesRun(lab: NamespacesLab, node: string, count: number): Promise<number> {
  const lastStart = () => {
    const starts = lab.journal().filter((it) => it.node === node && it.event === 'package' && it.to === 'running');
    return new Set(starts.map((it) => it.package)).size >= count && starts.at(-1);
  };
  const last = await poll(lastStart, { withinMs: RUNNING_WITHIN_MS, everyMs: 250 });
  if (!last) throw new Error(`${count} packages did not start on ${node}`);
  return last.at;
}

export async function runOrThrow(lab: NamespacesLab, node: string, ...words: string[]): Promise<void> {
  const { code, stderr } = await lab.runCommand(node, words);
  if (code !== 0) throw new Error(`${node}: baton ${words.join(' ')}: ${stderr}`);
}

export function applyConfig(lab: NamespacesLab, node: string, config: object): Promise<void> {
  const path = lab.pathOf(node, 'next.yaml');
  writeFileSync(path, stringify({ cluster: 'drill', key: lab.pathOf(node, 'cluster.key'), ...config }));
  return runOrThrow(lab, node, 'apply', path, '--no-rehearsal');
}

async function cpuDuring(pid: number, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSeconds(pid);
  await Promise.all([work(), sleep(PHASE_MS)]);
  return cpuSeconds(pid) - before;
}

async function measure(
  packages: number,
  timing: string | undefined,
  log: (line: string) => void,
): Promise<PackageFigures> {
  const lab = await startBenchLab(manyPackagesNetwork(1, floatingAddresses(1), timing), true);
  try {
    await lab.startDaemon('gamma');
    await waitUntilPackagesRun(lab, 'alpha', 1);
    const [alpha, beta] = [daemonIn(lab.namespaceOf('alpha')), daemonIn(lab.namespaceOf('beta'))];
    await sleep(SETTLE_MS);
    const applyAt = lab.now();
    log(`${packages} packages: apply`);
    const apply = await cpuDuring(alpha, async () => {
      await applyConfig(lab, 'alpha', manyPackagesConfig(packages, timing));
      await waitUntilPackagesRun(lab, 'alpha', packages);
    });
    log(`${packages} packages: idle`);
    const idle = await cpuDuring(alpha, () => Promise.resolve());
    const outageMs = longestGap(lab, applyAt, floatingAddresses(1)[0]);
    const memory = rssMb(alpha);
    log(`${packages} packages: takeover`);
    let takeoverMs = NaN;
    const takeover = await cpuDuring(beta, async () => {
      const faultAt = lab.now();
      await lab.injectFault({ fault: 'power-off', node: 'alpha' });
      takeoverMs = (await waitUntilPackagesRun(lab, 'beta', packages)) - faultAt;
    });
    const stalls = lab.journal().flatMap((it) => (it.event === 'stalled' ? Number(it.evidence?.['forMs']) : []));
    return {
      packages,
      cpuS: { apply, idle, takeover },
      takeoverMs,
      outageMs,
      rssMb: memory,
      longestStallMs: Math.max(0, ...stalls),
      suspensions: lab.journal().filter((it) => it.event === 'package' && it.to === 'suspended').length,
    };
  } finally {
    await destroyLab(lab);
  }
}

function missedBy(one: PackageFigures, first: PackageFigures): string[] {
  const allowed = (GROWTH_ALLOWANCE * one.packages) / first.packages;
  return [
    ...(one.suspensions > 0 ? [`${one.packages} packages: a lease was lost`] : []),
    ...PHASES.filter((phase) => one.cpuS[phase] > allowed * first.cpuS[phase]).map(
      (phase) =>
        `${one.packages} packages: ${phase} costs more than ${allowed} times as much as with ${first.packages}`,
    ),
  ];
}

export const packagesBench: Bench = {
  usage: '[--packages 50,500] [--timing fast] [--json]',
  async run(words, log) {
    const given = parseBenchOptions(words, {
      packages: { type: 'string' },
      timing: { type: 'string' },
      json: { type: 'boolean' },
    });
    const all: PackageFigures[] = [];
    for (const text of (given.packages ?? '50,500').split(',')) {
      all.push(await measure(parseCountOption('packages', text, 50), given.timing, log));
    }
    const head = [
      'packages',
      ...PHASES.map((it) => `${it} CPU s`),
      'takeover ms',
      'RSS MB',
      'stall ms',
      'outage ms',
      'suspensions',
    ];
    const rows = all.map((it) => [
      `${it.packages}`,
      ...PHASES.map((phase) => it.cpuS[phase].toFixed(2)),
      ...[it.takeoverMs, it.rssMb, it.longestStallMs, it.outageMs, it.suspensions].map((value) => value.toFixed(0)),
    ]);
    return {
      figures: { packages: all },
      text: ['', ...formatBenchTable([head, ...rows])],
      missed: all.flatMap((one) => missedBy(one, all[0]!)),
    };
  },
};
