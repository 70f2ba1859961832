/** Runs one case of the `link-quality` benchmark once, with baton or with keepalived. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { LinkFaultStatus } from '../../../src/core/reporting/link-status.js';
import { waitUntil } from '../../kit/wait.js';
import { withKeepalived } from '../keepalived.js';
import { VIRTUAL_IP } from '../outage-site.js';
import { closelyFor } from '../outage.js';
import { timelineSince } from '../takeover.js';
import type { QualityCase } from './cases.js';
import { QualitySite } from './site.js';

export const PROGRAMS = ['baton', 'keepalived'] as const;
export type Program = (typeof PROGRAMS)[number];

export interface RunFigures {
  /** The seconds from the fault to an alarm that locates it, and to the move. They are absent if none came. */
  alarmS?: number;
  moveS?: number;
  /** The TCP throughput in Mbit/s. Without a move, `after` is measured while the fault still has its effect. */
  before?: number;
  during?: number;
  after?: number;
  /** What went wrong, such as a healthy interface that was blamed. */
  failures: string[];
}

const ADVERT_INTERVAL_S = 1;
const HEALTHY_WITHIN_MS = 40_000;
/** baton uses this time to measure the clean links, and TCP uses it to reach its full rate. */
const WARM_UP_MS = 4000;
const THROUGHPUT_OVER_MS = 2000;
const LOOK_EVERY_MS = 250;
/** How long a harmless fault is watched. */
const HARMLESS_FOR_S = 30;
/** The budgets apply to the median, so a single run may take this many times longer. */
const PATIENCE = 4;
/** A connection that has lost many segments in a row waits for seconds before it tries again. */
const RESUMES_WITHIN_MS = 15_000;
const QUALITY_ALARMS: readonly string[] = ['link-degraded', 'path-degraded'];
const QUALITY_CAUSES: readonly string[] = ['lossy', 'small-frames', 'lossy-link'];

async function servesOn(site: QualitySite, node: string, nic = 'eth0'): Promise<boolean> {
  const { addresses } = await site.lab.kernelState(node);
  return addresses[nic]?.some((address) => address.startsWith(`${VIRTUAL_IP}/`)) ?? false;
}

async function startBaton(site: QualitySite): Promise<void> {
  const { lab, nodes } = site;
  await Promise.all(nodes.map((node) => lab.startDaemon(node)));
  await waitUntil(
    'a healthy cluster',
    async () => {
      await sleep(500);
      if (nodes.slice(1).includes(lab.currentOwner(VIRTUAL_IP) ?? '')) {
        await lab.runCommand('alpha', ['package', 'move', 'web', '--to', 'alpha']);
      }
      const statuses = await Promise.all(nodes.map((node) => lab.status(node)));
      const areUp = statuses.every((status) => status?.nics.every(({ health }) => health === 'up'));
      return areUp && lab.currentOwner(VIRTUAL_IP) === 'alpha';
    },
    closelyFor(HEALTHY_WITHIN_MS),
  );
}

/** Returns the faults that any node with a quality alarm reports. */
async function reportedFaults({ lab, nodes }: QualitySite): Promise<LinkFaultStatus[]> {
  const statuses = await Promise.all(nodes.map((node) => lab.status(node)));
  return statuses.flatMap((status) =>
    status?.alarms.some(({ what }) => QUALITY_ALARMS.includes(what))
      ? status.nets.flatMap(({ quality }) => quality?.faults ?? [])
      : [],
  );
}

/** Records what baton has done so far, and returns whether the result of the run is known. */
async function observeBaton(site: QualitySite, { action }: QualityCase, figures: RunFigures): Promise<boolean> {
  const faults = await reportedFaults(site);
  if (action && faults.some(action.isCulprit)) figures.alarmS ??= site.lab.now() / 1000;
  for (const fault of faults) {
    if (fault.kind === 'interface' && !action?.isCulprit(fault)) figures.failures.push(`${fault.nic} was blamed`);
  }
  const moves = site.lab
    .journal()
    .filter(({ at, event }) => at > 0 && (event === 'switch-started' || event === 'placed'))
    .filter(({ cause }) => QUALITY_CAUSES.includes(cause));
  const move = moves.find(({ node, event }) => !action || event === 'placed' || node === 'alpha');
  if (move) figures.moveS = move.at / 1000;
  if (move && !action) figures.failures.push(`${move.node} moved to ${move.to} (${move.cause})`);
  return figures.failures.length > 0 || (figures.alarmS !== undefined && figures.moveS !== undefined);
}

async function observeKeepalived(site: QualitySite, figures: RunFigures): Promise<boolean> {
  if (await servesOn(site, 'beta')) figures.moveS = site.lab.now() / 1000;
  return figures.moveS !== undefined;
}

async function waitUntilStreamFlows(site: QualitySite): Promise<void> {
  const before = site.receivedBytes;
  await waitUntil('a transfer', () => site.receivedBytes > before, closelyFor(RESUMES_WITHIN_MS));
}

async function measureFault(site: QualitySite, program: Program, row: QualityCase, figures: RunFigures): Promise<void> {
  const { lab } = site;
  await waitUntil(
    'the start on alpha',
    async () => {
      await sleep(LOOK_EVERY_MS);
      return servesOn(site, 'alpha');
    },
    closelyFor(HEALTHY_WITHIN_MS),
  );
  site.connect();
  await sleep(WARM_UP_MS + Math.random() * THROUGHPUT_OVER_MS);
  figures.before = await site.measureThroughput(THROUGHPUT_OVER_MS);

  const forS = row.action ? row.action.withinS * (program === 'baton' ? PATIENCE : 1) : HARMLESS_FOR_S;
  const isKnown = (): Promise<boolean> =>
    program === 'baton' ? observeBaton(site, row, figures) : observeKeepalived(site, figures);
  const watch = async (): Promise<void> => {
    while (lab.now() < forS * 1000 && !(await isKnown())) await sleep(LOOK_EVERY_MS);
  };
  lab.begin();
  figures.during = await site.measureThroughput(() => Promise.all([row.inject(site, forS), watch()]));

  if (figures.moveS !== undefined) {
    await sleep(THROUGHPUT_OVER_MS / 2);
    // A connection cannot follow its address to another node.
    if (program === 'keepalived' || row.standbys === undefined) site.connect();
    await waitUntilStreamFlows(site);
  }
  figures.after = await site.measureThroughput(THROUGHPUT_OVER_MS);
  if (program === 'baton' && !site.isConnected) figures.failures.push('the TCP connection broke');
}

export async function measureRun(
  program: Program,
  row: QualityCase,
  log?: (line: string) => void,
): Promise<RunFigures> {
  const site = new QualitySite(row, row.traffic);
  const figures: RunFigures = { failures: [] };
  const measure = (): Promise<void> => measureFault(site, program, row, figures);
  try {
    await site.build();
    if (program === 'baton') await startBaton(site).then(measure);
    else await withKeepalived(site.lab, site.nodes, ADVERT_INTERVAL_S, [VIRTUAL_IP], measure);
  } catch (error) {
    figures.failures.push(error instanceof Error ? error.message : String(error));
  } finally {
    if (log) timelineSince(site.lab, 0).forEach((line) => log(line));
    await site.destroy();
  }
  return figures;
}
