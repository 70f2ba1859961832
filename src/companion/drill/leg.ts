/**
 * Performs one of a drill's two moves. It requests the move, waits for it, and measures it from the event log's
 * `service` entries.
 */

import type { Ms } from '../../base/time.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import { phaseStartTime, isOutagePhase, isAvailabilityChangeEntry, roundToTenthMs } from '../../uptime/service.js';
import { nodeRunningPackage, findPackageStatus } from './blockers.js';
import type { DrillEnvironment } from './drill-environment.js';

export interface DrillMoveMeasurement {
  from: string;
  to: string;
  /**
   * The downtime from the end of service on one node to its start on the other, which covers the `halt` and `start`
   * steps.
   */
  outageMs: Ms;
  /**
   * The duration of each step. During `decide`, the coordinator stores the move while the package is still served.
   * `share` is the step's fraction of the total, from 0 to 1.
   */
  steps: { step: 'decide' | 'halt' | 'start'; ms: Ms; share: number }[];
  /** The programs that stopped or started on the node that runs the drill, with the slowest first. */
  programs: { name: string; does: 'halt' | 'start'; ms: Ms }[];
}

const POLL_INTERVAL_MS: Ms = 50;
/**
 * The maximum number of status polls after a move. Polling is needed because the coordinator may learn of the package's
 * new owner several heartbeats before this node does.
 */
const POLLS_MAX = 200;
/** After this many polls, the `service` entry of a move is assumed to have been pushed out of the event log. */
const POLLS_FOR_ENTRY_MAX = 40;
/** The additional polls, two minutes' worth, for which a move may wait for the provider of an address. */
const POLLS_FOR_PROVIDER_MAX = 2400;
/** The maximum number of programs to list, because an event log entry has limited space. */
const PROGRAMS_MAX = 12;

/**
 * Moves the package. Returns the measured leg and the new placement's epoch, or the reason why the package did not
 * arrive.
 */
export async function runAndMeasureDrillMove(
  environment: DrillEnvironment,
  name: string,
  from: string,
  to: string,
): Promise<{ leg: DrillMoveMeasurement; epoch: string | null } | { failure: string }> {
  const askedAt = (await environment.status()).now;
  const answer = await environment.ask({ ask: 'package-move', package: name, to });
  if (!answer.ok) return { failure: `the move to ${to} failed: ${answer.text}` };
  for (let polls = 0, providerPolls = 0; polls < POLLS_MAX;) {
    const status = await environment.status();
    const isThere = nodeRunningPackage(status, name) === to;
    if (isThere && findPackageStatus(status, name)!.provider?.state === 'waiting') {
      if (++providerPolls > POLLS_FOR_PROVIDER_MAX) {
        return { failure: `${name} runs on ${to}, but the provider has not directed its address there` };
      }
      await environment.sleep(POLL_INTERVAL_MS);
      continue;
    }
    if (isThere) {
      const journal = await environment.journal();
      // Only this daemon run's entries are used, because entries from an earlier boot have a different clock.
      const ofThisRun = journal.slice(journal.findLastIndex(({ event }) => event === 'node-started') + 1);
      const lines = ofThisRun.filter((line) => line.package === name && line.at >= askedAt);
      // During a relayed move, the status names the new node before that node has reported that it serves the package.
      const isLogged = lines.some((line) => line.event === 'service' && line.peer === to);
      if (isLogged || polls >= POLLS_FOR_ENTRY_MAX) {
        return {
          leg: { from, to, ...measureDrillMove(lines, askedAt, status.now) },
          epoch: findPackageStatus(status, name)!.epoch,
        };
      }
    }
    polls++;
    await environment.sleep(POLL_INTERVAL_MS);
  }
  return { failure: `the move was accepted, but ${name} was not seen running on ${to}` };
}

/**
 * Measures one move of a drill from the event log. If a flood of output has pushed its entries out of the log, the
 * request's start and end times are used instead, so the result is never too short.
 */
export function measureDrillMove(
  lines: readonly JournalLine[],
  askedAt: Ms,
  doneAt: Ms,
): Omit<DrillMoveMeasurement, 'from' | 'to'> {
  const serviceEvents = lines.filter(isAvailabilityChangeEntry);
  const at = (line: (typeof serviceEvents)[number] | undefined, otherwise: Ms): Ms =>
    Math.max(askedAt, line ? phaseStartTime(line) : otherwise);
  const [stop, start, end] = [
    serviceEvents.find(({ from, to }) => from === 'served' && isOutagePhase(to)),
    serviceEvents.find(({ to }) => to === 'starting'),
    serviceEvents.findLast(({ to }) => to === 'served'),
  ];
  const servedAt = at(end, doneAt);
  // In a relayed move, the package passes from one node to the other without leaving the state `served`.
  const stoppedAt = Math.min(at(stop, end?.from === 'served' ? servedAt : askedAt), servedAt);
  const startedAt = Math.min(Math.max(at(start, servedAt), stoppedAt), servedAt);
  const stepOf = (
    step: DrillMoveMeasurement['steps'][number]['step'],
    ms: Ms,
  ): DrillMoveMeasurement['steps'][number] => ({
    step,
    ms: roundToTenthMs(ms),
    share: Math.round((100 * ms) / (servedAt - askedAt || 1)) / 100,
  });
  return {
    outageMs: roundToTenthMs(servedAt - stoppedAt),
    steps: [
      stepOf('decide', stoppedAt - askedAt),
      stepOf('halt', startedAt - stoppedAt),
      stepOf('start', servedAt - startedAt),
    ],
    programs: lines
      .filter(({ event, cause, from }) => event === 'program' && cause === 'done' && from !== undefined)
      .map(({ to, evidence = {} }) => ({
        name: String(evidence['program']).slice(0, 80),
        does: to === 'halted' ? ('halt' as const) : ('start' as const),
        ms: Number(evidence['afterMs'] ?? 0),
      }))
      .sort((a, b) => b.ms - a.ms)
      .slice(0, PROGRAMS_MAX),
  };
}
