/**
 * An event that triggers a failover. This file runs failovers in the kernel lab, with baton and
 * with keepalived on the same network and under the same faults. It measures how long a client gets no reply and how
 * long two nodes answer at once.
 */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ScenarioTestEnvironment } from '../../drivers/lab.js';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import { runIpBatch } from '../../drivers/namespaces/shell.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { advertIntervalSeconds, Keepalived, masterDownMs } from './keepalived.js';
import { takeoverNetwork, type TakeoverTiming } from './network.js';
import { activeLabs, destroyLab, closelyFor } from './outage.js';
import { LabTieBreaker, TIE_BREAKER, TIE_BREAKER_QUORUM, withTieBreakerHost } from './tie-breaker.js';

export type FailoverTrigger = 'power-off' | 'links-lost' | 'planned-move' | 'orderly-stop' | 'killed' | 'frozen';
export const FAILOVER_TRIGGERS: readonly FailoverTrigger[] = [
  'power-off',
  'links-lost',
  'planned-move',
  'orderly-stop',
  'killed',
  'frozen',
];

export const QUORUMS = ['three-nodes', 'tie-breaker', 'etcd', 'disk', 'none'] as const;

export interface TakeoverSetup {
  quorum: (typeof QUORUMS)[number];
  /** Whether the active node must be the coordinator at each fault, so that the failover includes an election. */
  isCoordinator: boolean;
  /** The number of programs that keep the processors busy during the faults. */
  busyPrograms?: number;
}

const DEFAULT_SETUP: TakeoverSetup = { quorum: 'three-nodes', isCoordinator: false };
const HOME = 'alpha';
const PUBLIC_LINK = { fault: 'cut', at: { node: HOME, nic: 'eth0' } } as const;
const PRIVATE_LINK = { fault: 'cut', at: { node: HOME, nic: 'hb0' } } as const;
const LINKS = [PUBLIC_LINK, PRIVATE_LINK];
const HEALTHY_WITHIN_MS = 40_000;
/**
 * A frozen daemon stays suspended for this many detection times. After it resumes, the benchmark watches for split
 * brain for the same time.
 */
const FROZEN_TIMES = 4;
const POLL_INTERVAL_MS = 20;
/** The cluster counts as healthy once the active node has not changed and the client has had replies for this long. */
const STEADY_MS = 1500;
/** With many addresses, only every nth address and the last one are watched for split brain. */
const WATCH_EVERY = 25;
/** The budget for the time between the recovery of the first address and that of the last. */
export const RECOVERY_SPREAD_BUDGET_MS = 150;
/** The budget by which the outage after a power loss may exceed the detection time. */
export const POWER_OFF_OVER_MS = 50;

/** A running cluster of one of the two programs that are compared. */
export interface BenchCluster {
  readonly lab: NamespacesLab;
  /** Brings the cluster into the state in which the next fault is to strike. */
  prepare?(): Promise<void>;
  inject(trigger: FailoverTrigger, frozenMs: number): Promise<void>;
  /** Undoes the fault, so that all nodes run and the addresses return to the preferred node. */
  repair(trigger: FailoverTrigger): Promise<void>;
  down(): Promise<void>;
}

export interface TakeoverFigures {
  blow: FailoverTrigger;
  program: 'baton' | 'keepalived';
  timing: string;
  /** The time after which a silent active node is declared down, in milliseconds. */
  detectionMs: number;
  addresses: number;
  /** The longest outage of any address in each run. */
  outagesMs: number[];
  /** With many addresses, the shortest outage of any address in each run. */
  shortestMs: number[];
  /** With many addresses, the time between the recovery of the first address and that of the last. */
  spreadMs: number[];
  /** For each run, how long two nodes answered for the same address. */
  twoHoldersMs: number[];
  runs: number;
  failures: string[];
}

export async function startBenchCluster(
  program: 'baton' | 'keepalived',
  timing: TakeoverTiming,
  addresses: readonly string[],
  setup = DEFAULT_SETUP,
): Promise<BenchCluster> {
  if (program === 'keepalived') return startKeepalivedCluster(timing, addresses, nodesOf(setup));
  const cluster = await startBatonCluster(timing, addresses, undefined, setup);
  // With a short timeout, the package is placed before the preferred node has started.
  await cluster.repair('planned-move');
  return cluster;
}

const nodesOf = ({ quorum }: TakeoverSetup): string[] => [HOME, 'beta', ...(quorum === 'three-nodes' ? ['gamma'] : [])];

async function restoreLinks(lab: NamespacesLab): Promise<void> {
  await Promise.all(LINKS.map((fault) => lab.clearFault(fault)));
}

/** Restarts each other coordinator until the active node has won an election. */
async function electHome(lab: NamespacesLab): Promise<void> {
  await waitUntil(
    `the election of ${HOME}`,
    async () => {
      const node = (await lab.status(HOME))?.membership?.coordinator;
      if (node === HOME) return true;
      if (node != null) {
        await lab.injectFault({ fault: 'stop', node });
        await lab.clearFault({ fault: 'stop', node });
      }
      await sleep(STEADY_MS);
      return false;
    },
    closelyFor(HEALTHY_WITHIN_MS),
  );
}

async function raise(scenario: Scenario, addresses: readonly string[]): Promise<NamespacesLab> {
  const lab = new NamespacesLab();
  lab.watchOnly(addresses.filter((_, i) => i % WATCH_EVERY === 0 || i === addresses.length - 1));
  activeLabs.add(lab);
  await lab.build(scenario);
  return lab;
}

/** Adds the setup's arbiter, if it has one. The lab itself provides etcd and the disk. */
function withArbiter(network: Scenario, { quorum }: TakeoverSetup): Scenario {
  const configured = (scenario: Scenario, value: object): Scenario => ({
    ...scenario,
    cluster: { ...scenario.cluster, quorum: value },
  });
  switch (quorum) {
    case 'three-nodes':
    case 'none':
      return network;
    case 'tie-breaker':
      return configured(withTieBreakerHost(network), TIE_BREAKER_QUORUM);
    case 'etcd': {
      const topology = { ...withTieBreakerHost(network).topology, arbiter: TIE_BREAKER.host };
      const etcd = { endpoints: [`http://${TIE_BREAKER.address}:2379`] };
      return configured({ ...network, topology }, { arbiter: { etcd } });
    }
    case 'disk':
      return configured(network, { arbiter: { disk: '/run/baton-arbiter' } });
  }
}

export async function startBatonCluster(
  timing: TakeoverTiming,
  addresses: readonly string[],
  mac?: string,
  setup = DEFAULT_SETUP,
): Promise<BenchCluster> {
  const nodes = nodesOf(setup);
  const lab = await raise(withArbiter(takeoverNetwork(timing, addresses, mac, nodes), setup), addresses);
  if (setup.quorum === 'tie-breaker') {
    const tieBreaker = new LabTieBreaker(lab);
    await tieBreaker.join();
    await tieBreaker.start();
  }
  await Promise.all(nodes.map((node) => lab.startDaemon(node)));
  lab.begin();
  const operate = async (words: string[]): Promise<void> => {
    const { code, stderr } = await lab.runCommand(HOME, words);
    if (code !== 0) throw new Error(`baton ${words.join(' ')}: ${stderr.trim()}`);
  };
  return {
    lab,
    ...(setup.isCoordinator && { prepare: () => electHome(lab) }),
    async inject(trigger, frozenMs) {
      if (trigger === 'planned-move') {
        await operate(['package', 'move', 'web', '--to', 'beta']);
      } else if (trigger === 'links-lost') {
        await lab.injectFault(PUBLIC_LINK);
      } else if (trigger === 'power-off') {
        await lab.injectFault({ fault: 'power-off', node: HOME });
      } else if (trigger === 'orderly-stop') {
        await lab.injectFault({ fault: 'stop', node: HOME });
      } else if (trigger === 'killed') {
        await lab.injectFault({ fault: 'kill', node: HOME });
      } else {
        await lab.injectFault({ fault: 'freeze', node: HOME });
        await sleep(frozenMs);
        await lab.clearFault({ fault: 'freeze', node: HOME });
      }
    },
    async repair(trigger) {
      if (trigger === 'power-off') await lab.clearFault({ fault: 'power-off', node: HOME });
      if (trigger === 'links-lost') await restoreLinks(lab);
      if (trigger === 'orderly-stop') await lab.clearFault({ fault: 'stop', node: HOME });
      if (trigger === 'killed') await lab.clearFault({ fault: 'kill', node: HOME });
      const deadline = lab.now() + HEALTHY_WITHIN_MS;
      while (lab.currentOwner(addresses[0]!) !== HOME) {
        await lab.runCommand(HOME, ['package', 'move', 'web', '--to', HOME]);
        if (lab.now() > deadline) throw new Error('the package does not go home');
        await sleep(100);
      }
    },
    down: () => destroyLab(lab),
  };
}

async function startKeepalivedCluster(
  timing: TakeoverTiming,
  addresses: readonly string[],
  names: string[],
): Promise<BenchCluster> {
  const lab = await raise(takeoverNetwork(timing, addresses, undefined, names), addresses);
  const folder = createTempDirectory('bench-keepalived');
  const nodes = names.map((node, rank) => {
    const place = { node, namespace: lab.namespaceOf(node), folder: join(folder, node), rank };
    return new Keepalived(
      { ...place, isRealTime: timing.isKeepalivedRealTime === true },
      timing.keepalivedS,
      addresses,
    );
  });
  const [home] = nodes as [Keepalived];
  lab.begin();
  for (const node of nodes) node.start();
  return {
    lab,
    async inject(trigger, frozenMs) {
      if (trigger === 'planned-move') {
        home.setDemoted(true);
      } else if (trigger === 'links-lost') {
        await lab.injectFault(PUBLIC_LINK);
      } else if (trigger === 'power-off') {
        // The links go down first, so that keepalived cannot send anything more. The lab's own power-off fault applies
        // only to batond.
        await Promise.all(LINKS.map((fault) => lab.injectFault(fault)));
        await home.end('SIGKILL');
      } else if (trigger === 'orderly-stop') {
        await home.end('SIGTERM');
      } else if (trigger === 'killed') {
        await home.end('SIGKILL');
      } else {
        home.signal('SIGSTOP');
        await sleep(frozenMs);
        home.signal('SIGCONT');
      }
    },
    async repair(trigger) {
      if (trigger === 'power-off') {
        await runIpBatch(lab.namespaceOf(HOME), [
          'address flush dev eth0 to 10.77.1.0/24',
          'address flush dev eth0 to fd77::1:0/112',
        ]);
        await restoreLinks(lab);
      }
      if (trigger === 'planned-move') home.setDemoted(false);
      else if (trigger === 'links-lost') await restoreLinks(lab);
      else if (trigger !== 'frozen') home.start();
    },
    async down() {
      for (const node of nodes) await node.end('SIGKILL');
      await destroyLab(lab);
      removeDirectory(folder);
    },
  };
}

/** Waits until the addresses are on the preferred node and the client has seen no gap for a while. */
export async function waitUntilAddressesStable(
  lab: ScenarioTestEnvironment,
  addresses: readonly string[],
): Promise<void> {
  let since = lab.now();
  const isStable = (): boolean => {
    const isServed =
      lab.currentOwner(addresses[0]!) === HOME && gapsSince(lab, lab.now() - POLL_INTERVAL_MS).length === 0;
    if (!isServed) since = lab.now();
    return lab.now() - since >= STEADY_MS;
  };
  await waitUntil('the addresses are stable', isStable, { withinMs: HEALTHY_WITHIN_MS, everyMs: POLL_INTERVAL_MS });
}

function gapsSince(lab: ScenarioTestEnvironment, since: number): { fromMs: number; toMs: number }[] {
  return lab.probes().flatMap((probe) => probe.gaps.filter((gap) => gap.toMs > since));
}

/** Returns the longest gap of each address. */
function longestGaps(lab: ScenarioTestEnvironment, since: number): number[] {
  const gapsOf = lab.probes().map((probe) => probe.gaps.filter((gap) => gap.toMs > since));
  return gapsOf.map((gaps) => Math.max(0, ...gaps.map((gap) => gap.toMs - gap.fromMs)));
}

function overlapSince(lab: ScenarioTestEnvironment, since: number): number {
  const spans = lab.overlaps().filter((overlap) => overlap.toMs > since);
  return Math.max(0, ...spans.map((overlap) => overlap.toMs - Math.max(overlap.fromMs, since)), sumOf(spans, since));
}

/** Returns the total duration of the spans for the address with the highest total. */
function sumOf(spans: readonly { address: string; fromMs: number; toMs: number }[], since: number): number {
  const sums: Record<string, number> = {};
  for (const { address, fromMs, toMs } of spans) sums[address] = (sums[address] ?? 0) + toMs - Math.max(fromMs, since);
  return Math.max(0, ...Object.values(sums));
}

/** Injects one fault and repairs it, calling `look` in between. Throws an error that names any step that did not happen. */
export async function runFailoverOnce(
  contender: BenchCluster,
  figures: Pick<TakeoverFigures, 'blow' | 'detectionMs' | 'outagesMs' | 'shortestMs' | 'spreadMs' | 'twoHoldersMs'>,
  addresses: readonly string[],
  look?: () => Promise<void>,
): Promise<void> {
  const { lab } = contender;
  const { blow: trigger, detectionMs } = figures;
  await contender.prepare?.();
  // The lab needs up to 70 ms to cut a link. The outage would begin with the first link and the timeout with the second.
  if (trigger === 'links-lost') await lab.injectFault(PRIVATE_LINK);
  await waitUntilAddressesStable(lab, addresses);
  // The outage depends on the time since the last heartbeat, which a fixed wait would make the same in every run.
  await sleep((Math.random() * detectionMs) / 3);
  const injectedAt = lab.now();
  await contender.inject(trigger, FROZEN_TIMES * detectionMs);
  const settleMs = trigger === 'killed' || trigger === 'frozen' ? FROZEN_TIMES * detectionMs : 2 * detectionMs;
  const until = Math.max(lab.now(), injectedAt + settleMs) + 1000;
  while (lab.now() < until) await sleep(POLL_INTERVAL_MS);
  if (trigger !== 'frozen' && lab.currentOwner(addresses[0]!) === HOME && trigger !== 'killed') {
    throw new Error(`after ${trigger} the addresses are where they were`);
  }
  const gaps = gapsSince(lab, injectedAt);
  figures.outagesMs.push(Math.max(0, ...gaps.map((gap) => gap.toMs - gap.fromMs)));
  if (addresses.length > 1) figures.shortestMs.push(Math.min(...longestGaps(lab, injectedAt)));
  if (addresses.length > 1 && gaps.length > 0) {
    figures.spreadMs.push(Math.max(...gaps.map((gap) => gap.toMs)) - Math.min(...gaps.map((gap) => gap.toMs)));
  }
  figures.twoHoldersMs.push(overlapSince(lab, injectedAt));
  await look?.();
  await contender.repair(trigger);
}

/**
 * The commands that inject the fault run with real-time priority, or the kernel of a stopped node would answer until they
 * had cut its links. The busy programs end before the repair, because they would starve its commands.
 */
async function runFailoverUnderLoad(
  contender: BenchCluster,
  figures: TakeoverFigures,
  addresses: readonly string[],
  processes: number | undefined,
): Promise<void> {
  if (processes === undefined) return runFailoverOnce(contender, figures, addresses);
  const load = { fault: 'cpu-busy', processes } as const;
  await waitUntilAddressesStable(contender.lab, addresses);
  await contender.lab.injectFault(load);
  execFileSync('chrt', ['--fifo', '--pid', '1', String(process.pid)]);
  await runFailoverOnce(contender, figures, addresses, () => {
    execFileSync('chrt', ['--other', '--pid', '0', String(process.pid)]);
    return contender.lab.clearFault(load);
  });
}

/**
 * Returns a timeline that helps to explain a slow run: the client's gaps, with similar ones grouped, merged with the
 * nodes' event logs.
 */
export function timelineSince(lab: ScenarioTestEnvironment, since: number): string[] {
  const gaps = new Map<string, { at: number; count: number }>();
  for (const { fromMs, toMs } of gapsSince(lab, since)) {
    const text = `until about ${Math.round(toMs / 100) * 100}`;
    const known = gaps.get(text) ?? { at: fromMs, count: 0 };
    gaps.set(text, { at: Math.min(known.at, fromMs), count: known.count + 1 });
  }
  const entries = lab.journal().filter(({ at, event }) => at > since && event !== 'announced');
  return [
    ...[...gaps].map(([text, { at, count }]) => ({ at, text: `client: ${count} addresses dark ${text}` })),
    ...entries.map(({ at, node, event, to, cause }) => ({ at, text: `${node}: ${event} ${to ?? ''} (${cause})` })),
  ]
    .sort((a, b) => a.at - b.at)
    .map(({ at, text }) => `  ${at.toFixed(0)} ${text}`);
}

/** Runs each trigger `runs` times on a single network that stays up throughout. */
export async function measureTakeovers(
  program: 'baton' | 'keepalived',
  timing: TakeoverTiming,
  addresses: readonly string[],
  triggers: readonly FailoverTrigger[],
  runs: number,
  setup: TakeoverSetup,
  say: (line: string) => void,
): Promise<TakeoverFigures[]> {
  const count = addresses.length;
  const detectionMs = program === 'baton' ? timing.nodeTimeoutMs : masterDownMs(timing.keepalivedS);
  const all = triggers.map((trigger): TakeoverFigures => ({
    blow: trigger,
    program,
    timing: timing.name,
    detectionMs,
    addresses: count,
    outagesMs: [],
    shortestMs: [],
    spreadMs: [],
    twoHoldersMs: [],
    runs: 0,
    failures: [],
  }));
  const contender = await startBenchCluster(program, timing, addresses, setup);
  try {
    for (const figures of all) {
      for (let run = 1; run <= runs; run++) {
        figures.runs++;
        const from = contender.lab.now();
        await runFailoverUnderLoad(contender, figures, addresses, setup.busyPrograms).catch((error: unknown) =>
          figures.failures.push(`run ${run}: ${error instanceof Error ? error.message : String(error)}`),
        );
        const last = figures.outagesMs.at(-1)?.toFixed(1) ?? 'none';
        const two = figures.twoHoldersMs.at(-1)?.toFixed(0) ?? '-';
        say(
          `${program}, ${timing.name}, ${figures.blow}, ${count}: run ${run} of ${runs}, outage ${last} ms, two holders ${two} ms`,
        );
        if (figures.failures.length > 0) say(figures.failures.at(-1)!);
        const isSlow = program === 'baton' && (figures.outagesMs.at(-1) ?? 0) > detectionMs + POWER_OFF_OVER_MS;
        if (isSlow || (figures.spreadMs.at(-1) ?? 0) > RECOVERY_SPREAD_BUDGET_MS) {
          timelineSince(contender.lab, from).forEach((line) => say(line));
        }
      }
    }
  } finally {
    await contender.down();
  }
  return all;
}

export function takeoverTimings(): TakeoverTiming[] {
  return [
    { name: 'own default', nodeTimeoutMs: 1000, cluster: 'default', keepalivedS: 1 },
    { name: '1 s', nodeTimeoutMs: 1000, cluster: 'default', keepalivedS: advertIntervalSeconds(1000) },
    { name: '200 ms', nodeTimeoutMs: 200, cluster: 'fast', keepalivedS: advertIntervalSeconds(200) },
    {
      name: '60 ms',
      nodeTimeoutMs: 60,
      cluster: { poll: '20ms', carrierPoll: '10ms', heartbeat: '10ms', nodeTimeout: '60ms', margin: '15ms' },
      keepalivedS: advertIntervalSeconds(60),
    },
    {
      name: 'tuned',
      nodeTimeoutMs: 100,
      cluster: { nodeTimeout: '100ms', heartbeat: '10ms', margin: '20ms' },
      keepalivedS: advertIntervalSeconds(0),
      isKeepalivedRealTime: true,
    },
  ];
}
