/** Plays one fault or command, and returns what the clients got and what each node says. All times are scenario times. */

import { expect } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { EventHistory } from '../../../src/companion/console/event-history.js';
import type { ConsoleSnapshot } from '../../../src/companion/console/snapshot.js';
import { buildTimelineLaneGroups } from '../../../src/companion/console/view/timeline.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { serviceStates } from '../../../src/render/alarm/service-state.js';
import type { LaneSegment } from '../../../src/render/charts/lane.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { measureDowntime } from '../../../src/simulation/downtime/downtime.js';
import type { Period } from '../../../src/simulation/downtime/periods.js';
import type { Outage } from '../../../src/uptime/report.js';
import { SimulatedCluster, SIMULATION_START } from '../../companion/drill/simulated-cluster.js';
import type { Play, Site } from './sites.js';

const SETTLE_MS = 8000;
/** The fault comes between two polls and between two checks. */
const BEFORE_FAULT_MS = 13_236;
const FAULT_MS = 22_000;
const AFTER_REPAIR_MS = 22_000;
export const SAMPLE_MS = 1000;
/** batond notes every ten seconds that it runs. */
const SAMPLES_PER_ALIVE_MARK = 10;

export interface Truth {
  outages: Period[];
  ownerships: (Period & { node: string })[];
  faultAt: number;
  repairAt: number;
  endAt: number;
  /** Whether the fault lasted until its repair. A restart or a command does not. */
  isLasting: boolean;
  losesCarrier: boolean;
}

export interface StatusSample {
  at: number;
  service: ReturnType<typeof serviceStates>[number];
  problems: ReturnType<typeof diagnose>;
}

/** What one node says in its report, its event log, its status and its console's timeline. */
export interface Claims {
  node: string;
  outages: (Outage & Period)[];
  unknown: Period[];
  haltedMs: number;
  events: JournalLine[];
  samples: StatusSample[];
  bars: LaneSegment[];
}

/** Follows a node as an operator with an open console would. */
class Observer {
  readonly #samples: StatusSample[] = [];
  #console = new EventHistory();
  #linesRead = 0;
  #status!: NodeStatus;

  constructor(
    readonly cluster: SimulatedCluster,
    readonly node: string,
  ) {}

  sample(): void {
    const { lab, journals } = this.cluster;
    const daemon = lab.network.daemons.get(this.node)!;
    const status = daemon.awake ? daemon.status() : null;
    if (!status) return;
    const lines = journals[this.node]!;
    // The console restarts with batond, and then has only the event log.
    if (lines.slice(this.#linesRead).some(({ event }) => event === 'node-started')) {
      this.#console = new EventHistory();
      this.#linesRead = 0;
    }
    for (const line of lines.slice(this.#linesRead)) this.#console.addLogLine(line);
    this.#linesRead = lines.length;
    this.#console.addStatusChanges(status);
    this.#status = status;
    this.#samples.push({ at: lab.now(), service: serviceStates(status)[0]!, problems: diagnose(status) });
    if (this.#samples.length % SAMPLES_PER_ALIVE_MARK === 0) this.cluster.markAlive(this.node);
  }

  claims({ situation }: Site): Claims {
    const { lab, journals } = this.cluster;
    const timeOf = (iso: string) => lab.toScenarioTime(Date.parse(iso) - SIMULATION_START);
    const periodOf = ({ time, ms }: { time: string; ms: number }) => ({
      fromMs: timeOf(time),
      toMs: timeOf(time) + ms,
    });
    const report = this.cluster.report(this.node).packages[0]!;
    const daemon = { status: this.#status };
    const snapshot = {
      ...situation,
      daemon,
      accounts: new Map(),
      attachments: new Map(),
      periods: new Map(),
      matrices: [],
    };
    const [packages] = buildTimelineLaneGroups(snapshot as unknown as ConsoleSnapshot, this.#console.own);
    const shiftMs = lab.now() - this.#status.now;
    return {
      node: this.node,
      outages: report.outages.map((it) => ({ ...it, ...periodOf(it) })).filter(({ toMs }) => toMs > 0),
      unknown: report.unknown.map(periodOf),
      haltedMs: report.haltedMs,
      events: journals[this.node]!.map((line) => ({ ...line, at: timeOf(line.time) })),
      samples: this.#samples,
      bars: packages!.lanes[0]!.segments.map((bar) => ({
        ...bar,
        fromMs: Math.max(0, bar.fromMs + shiftMs),
        toMs: bar.toMs + shiftMs,
      })),
    };
  }
}

export async function perform(site: Site, play: Play): Promise<{ truth: Truth; claims: Claims[] }> {
  const cluster = await SimulatedCluster.start(site.scenario, SETTLE_MS);
  const { lab } = cluster;
  const observers = Object.keys(site.scenario.topology.nodes).map((node) => new Observer(cluster, node));
  const pass = async (ms: number) => {
    const endAt = lab.now() + ms;
    while (lab.now() < endAt) {
      await lab.runUntil(Math.min(endAt, lab.now() + SAMPLE_MS));
      for (const observer of observers) observer.sample();
    }
  };
  const operate = async (command: string) =>
    expect(await lab.runCommand('beta', command.split(' '))).toMatchObject({ code: 0 });

  await pass(BEFORE_FAULT_MS);
  const faultAt = lab.now();
  for (const fault of play.faults ?? []) await lab.injectFault(parseFault(fault));
  if (play.command) await operate(play.command);
  await pass(FAULT_MS);
  const [repairAt, lasting] = [lab.now(), [...lab.activeFaults]];
  for (const fault of lasting) await lab.clearFault(fault);
  if (play.undo) await operate(play.undo);
  if (play.laterFault) await lab.injectFault(parseFault(play.laterFault));
  await pass(AFTER_REPAIR_MS);

  const truth = {
    outages: measureDowntime(lab, site.scenario)[0]!.periods,
    ownerships: lab.ownershipIntervals(),
    faultAt,
    repairAt,
    endAt: lab.now(),
    isLasting: lasting.length > 0,
    losesCarrier: lasting.some(({ fault }) => fault === 'cut' || fault === 'switch-off'),
  };
  return { truth, claims: observers.map((observer) => observer.claims(site)) };
}
