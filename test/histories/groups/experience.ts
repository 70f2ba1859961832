/** Derives what the clients of a group experience from the injected faults and from the times at which the programs ran. */

import type { Ms } from '../../../src/base/time.js';
import { periodsWhere, uncovered, type Period } from '../../../src/simulation/downtime/periods.js';
import { faultsOf, isDuring, isNodeAbsence, needsOf, packagesOf, type GroupHistory, type Run } from './history.js';

/** A stop of the database this soon after a move, a node halt or a power cut is due to that event. */
const ORDERED_STOP_MS: Ms = 60_000;

export type Outage = Period & { package: string };

export interface GroupExperience {
  runs: readonly Run[];
  /** An outage counts only while the package is not halted and some node could run it. */
  outages: Outage[];
  /** The times at which the database was stopped although nothing was wrong with it or its node. */
  restarts: Ms[];
}

/** Returns the periods in which the package runs on a node together with all that it needs. */
export function servedPeriods({ shape }: GroupHistory, runs: readonly Run[], name: string): Period[] {
  const needs = needsOf(shape, name);
  return periodsWhere(runs, (running) =>
    running.some(({ node }) => needs.every((it) => running.some((run) => run.package === it && run.node === node))),
  );
}

/** Returns the periods in which no node can run the package. */
export function hopelessPeriods(history: GroupHistory, name: string): Period[] {
  const obstacles = [...faultsOf(history, name), ...history.events.filter(isNodeAbsence)];
  return periodsWhere(obstacles, (active) => history.nodes.every((node) => active.some((it) => it.node === node)));
}

function outagesOf(history: GroupHistory, runs: readonly Run[], name: string): Outage[] {
  const needs = needsOf(history.shape, name);
  const halts = history.events.flatMap((it) => (it.is === 'halt' && needs.includes(it.package) ? it : []));
  const others = [...servedPeriods(history, runs, name), ...hopelessPeriods(history, name), ...halts];
  return uncovered({ fromMs: 0, toMs: history.endMs }, others).map((period) => ({ ...period, package: name }));
}

function needlessRestarts(history: GroupHistory, runs: readonly Run[]): Ms[] {
  const { events, endMs } = history;
  // In a chain, the database is itself a dependent, and may be the one that fails.
  if (faultsOf(history, 'db').length > 0 || events.some((it) => it.is === 'crash' && it.package === 'db')) return [];
  const orders = events.flatMap((event) => {
    if (event.is === 'move') return event.atMs;
    return isNodeAbsence(event) || (event.is === 'halt' && event.package === 'db') ? event.fromMs : [];
  });
  const isOrdered = (atMs: Ms): boolean =>
    orders.some((fromMs) => isDuring({ fromMs, toMs: fromMs + ORDERED_STOP_MS }, atMs));
  return runs.filter((it) => it.package === 'db' && it.toMs < endMs && !isOrdered(it.toMs)).map(({ toMs }) => toMs);
}

export function experienceOf(history: GroupHistory, runs: readonly Run[]): GroupExperience {
  const outages = packagesOf(history.shape).flatMap((name) => outagesOf(history, runs, name));
  return { runs, outages, restarts: needlessRestarts(history, runs) };
}
