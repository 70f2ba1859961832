/** Measures interface failovers in the kernel lab: how long a client that pings every millisecond gets no reply. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ScenarioTestEnvironment } from '../../drivers/lab.js';
import { NamespacesLab } from '../../drivers/namespaces/lab.js';
import type { Fault, Scenario } from '../../drivers/scenario/scenario.js';
import { TIMING_PROFILES } from '../../src/config/timing.js';
import { waitUntil, type WaitOptions } from '../kit/wait.js';
import type { SwitchFigures, TimingProfileName } from './figures.js';
import { runMinimalFailover } from './minimal.js';
import { ALPHA_ADDRESS, switchNetwork } from './network.js';

const SWITCH_WITHIN_MS = 10_000;
const BACK_WITHIN_MS = 20_000;
/** TCP needs one retransmission timeout to recover, and its status report covers the last second. */
const TCP_SETTLES_MS = 1500;
const SETTLE_MS = 400;
const POLL_INTERVAL_MS = 5;

const PRIMARY = { node: 'alpha', nic: 'eth0' };

export interface SwitchCase {
  failure: string;
  fault: Fault;
  cards: 'plain' | 'physical';
  timing: TimingProfileName;
  budgetMs?: number;
}

export function switchCases(): SwitchCase[] {
  return (['default', 'fast'] as const).flatMap((timing) => [
    ...(['plain', 'physical'] as const).map((cards): SwitchCase => ({
      failure: 'carrier loss',
      fault: { fault: 'cut', at: PRIMARY },
      cards,
      timing,
      budgetMs: TIMING_PROFILES[timing].carrierPollMs + 10,
    })),
    ...(['in', 'out', 'both'] as const).map((direction): SwitchCase => ({
      failure: `silent ${direction}`,
      fault: { fault: 'drop', direction, at: PRIMARY },
      cards: 'plain',
      timing,
      ...(timing === 'fast' ? { budgetMs: 120 } : {}),
    })),
  ]);
}

/** The labs that are currently up, so that an interrupted benchmark can destroy them. */
export const activeLabs = new Set<Pick<ScenarioTestEnvironment, 'destroy'>>();

export async function startBenchLab(network: Scenario, daemons: boolean): Promise<NamespacesLab> {
  const lab = new NamespacesLab();
  activeLabs.add(lab);
  await lab.build(network);
  if (daemons) for (const node of ['alpha', 'beta']) await lab.startDaemon(node);
  lab.begin();
  return lab;
}

export async function destroyLab(lab: Pick<ScenarioTestEnvironment, 'destroy'>): Promise<void> {
  await lab.destroy();
  activeLabs.delete(lab);
}

/** The prober does not report gaps up to this length, so they count as this long. */
const SHORTEST_MS = 5;

/** Returns the longest gap that ends after `since`, or 0 if the prober reported none. */
export function longestGap(lab: ScenarioTestEnvironment, since: number, address = ALPHA_ADDRESS): number {
  const gaps = lab.probes().flatMap((probe) => (probe.address === address ? probe.gaps : []));
  return Math.max(0, ...gaps.filter((gap) => gap.toMs > since).map((gap) => gap.toMs - gap.fromMs));
}

export const outageSince = (lab: ScenarioTestEnvironment, since: number, address = ALPHA_ADDRESS): number =>
  Math.max(SHORTEST_MS, longestGap(lab, since, address));

/** Benchmarks poll often, because some of them measure how long a wait takes. */
export const closelyFor = (withinMs: number): WaitOptions => ({ withinMs, everyMs: POLL_INTERVAL_MS });

export const hasSwitchedTo = (lab: ScenarioTestEnvironment, nic: string, since: number): boolean =>
  lab
    .journal()
    .some((entry) => entry.node === 'alpha' && entry.event === 'switch-done' && entry.to === nic && entry.at >= since);

/** Waits until both NICs are up, the standby is ready and the client gets replies. */
export async function waitUntilNetHealthy(lab: ScenarioTestEnvironment): Promise<void> {
  await waitUntil(
    'a healthy net',
    async () => {
      await sleep(100);
      const nics = (await lab.status('alpha'))?.nics ?? [];
      const [primary, standby] = ['eth0', 'eth1'].map((name) => nics.find((nic) => nic.name === name));
      if (primary?.health !== 'up' || primary.carrying.length === 0) return false;
      if (standby?.health !== 'up' || standby.ready?.ok !== true) return false;
      return longestGap(lab, lab.now() - 50) === 0;
    },
    closelyFor(BACK_WITHIN_MS),
  );
}

/**
 * Causes a carrier change on a spare NIC, after which the kernel delays the carrier events of physical NICs for up to a
 * second.
 */
export async function provokeCarrierEventDelay(lab: ScenarioTestEnvironment): Promise<() => Promise<void>> {
  const elsewhere: Fault = { fault: 'cut', at: { node: 'alpha', nic: 'eth9' } };
  await lab.injectFault(elsewhere);
  await sleep(100 + Math.random() * 200);
  return () => lab.clearFault(elsewhere);
}

/**
 * Injects one failure and repairs it, calling `look` while the standby is active. Throws an error that names any step
 * that did not happen.
 */
export async function runInterfaceFailover(
  lab: NamespacesLab,
  bench: Pick<SwitchCase, 'fault'>,
  figures: Pick<SwitchFigures, 'outagesMs' | 'backMs' | 'tcpAlive'>,
  look?: () => Promise<void>,
): Promise<void> {
  await waitUntilNetHealthy(lab);
  const restoreSpareLink = await provokeCarrierEventDelay(lab);
  const injectedAt = lab.now();
  await lab.injectFault(bench.fault);
  try {
    await waitUntil('the switch', () => hasSwitchedTo(lab, 'eth1', injectedAt), closelyFor(SWITCH_WITHIN_MS));
    await sleep(TCP_SETTLES_MS);
    figures.outagesMs.push(outageSince(lab, injectedAt));
    await look?.();
  } finally {
    if (lab.connections().every((connection) => connection.alive)) figures.tcpAlive++;
    await lab.clearFault(bench.fault);
    await restoreSpareLink();
  }
  const healedAt = lab.now();
  await waitUntil('the switch back', () => hasSwitchedTo(lab, 'eth0', healedAt), closelyFor(BACK_WITHIN_MS));
  await sleep(SETTLE_MS);
  figures.backMs.push(outageSince(lab, healedAt));
}

async function runBaseline(
  lab: NamespacesLab,
  program: string,
  bench: SwitchCase,
  figures: SwitchFigures,
): Promise<void> {
  const namespace = lab.namespaceOf('alpha');
  const minimal = runMinimalFailover(program, namespace, 'eth0', 'eth1', TIMING_PROFILES[bench.timing].carrierPollMs);
  try {
    await minimal.ready;
    const restoreSpareLink = await provokeCarrierEventDelay(lab);
    const injectedAt = lab.now();
    await lab.injectFault(bench.fault);
    await minimal.moved;
    await sleep(SETTLE_MS);
    figures.minimalMs.push(outageSince(lab, injectedAt));
    await lab.clearFault(bench.fault);
    await restoreSpareLink();
    await sleep(SETTLE_MS);
    await runMinimalFailover(program, namespace, 'eth1', 'eth0', 'now').moved;
    await sleep(SETTLE_MS);
  } finally {
    minimal.end();
  }
}

/**
 * Measures the failover `runs` times. For carrier loss, the minimal program runs after each one, on its own copy of the
 * network.
 */
export async function measureSwitch(
  bench: SwitchCase,
  runs: number,
  minimal: string,
  say: (line: string) => void,
): Promise<SwitchFigures> {
  const { failure, cards, timing, budgetMs } = bench;
  const figures: SwitchFigures = {
    failure,
    cards,
    timing,
    outagesMs: [],
    minimalMs: [],
    backMs: [],
    tcpAlive: 0,
    runs: 0,
    failures: [],
    ...(budgetMs === undefined ? {} : { budgetMs }),
  };
  const labs: NamespacesLab[] = [];
  try {
    const baton = await startBenchLab(switchNetwork(cards, timing), true);
    labs.push(baton);
    const least = bench.fault.fault === 'cut' ? await startBenchLab(switchNetwork(cards, timing), false) : null;
    if (least) labs.push(least);
    for (let run = 1; run <= runs; run++) {
      figures.runs++;
      await runInterfaceFailover(baton, bench, figures).catch((error: unknown) =>
        recordFailure(figures, run, 'baton', error),
      );
      if (least) {
        await runBaseline(least, minimal, bench, figures).catch((error: unknown) =>
          recordFailure(figures, run, 'minimal', error),
        );
      }
      const last = figures.outagesMs.at(-1)?.toFixed(1) ?? 'none';
      say(`${failure}, ${cards}, ${timing}: run ${run} of ${runs}, outage ${last} ms`);
    }
  } catch (error) {
    recordFailure(figures, figures.runs, 'lab', error);
  } finally {
    for (const lab of labs) await destroyLab(lab);
  }
  return figures;
}

function recordFailure(figures: SwitchFigures, run: number, who: string, error: unknown): void {
  figures.failures.push(`run ${run}, ${who}: ${error instanceof Error ? error.message : String(error)}`);
}
