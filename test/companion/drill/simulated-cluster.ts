/**
 * A simulated cluster with the parts that batond runs besides the state machine: the `PackageAvailabilityLogger`, an event log with
 * wall-clock times, and the real drill scheduler on each node. Idle time is skipped: the clocks of these parts jump
 * ahead, while the state machines' own clocks do not.
 */

import { setImmediate as turn } from 'node:timers/promises';
import type { Fault, Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { NoDaemon } from '../../../src/client/control.js';
import type { DrillEnvironment } from '../../../src/companion/drill/drill-environment.js';
import { runDrillSchedule } from '../../../src/companion/drill/schedule.js';
import type { Node } from '../../../src/core/node.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { computeReport } from '../../../src/uptime/compute-report.js';
import { UptimeExchange } from '../../../src/uptime/exchange.js';
import { belongsInUptimeLog, type UptimeLogEntry } from '../../../src/uptime/uptime-file.js';
import { PackageAvailabilityLogger } from '../../../src/uptime/watch.js';
import { buildLab } from '../../kit/simulator.js';

/** The wall-clock time at which the simulation starts, a Monday at noon. */
export const SIMULATION_START = Date.parse('2026-06-01T12:00:00Z');
/** How long the simulator keeps running after an event is logged before it may skip idle time. */
const IDLE_AFTER_MS = 1500;

export class SimulatedCluster {
  lab!: SimulatorLab;
  readonly journals: Record<string, JournalLine[]> = {};
  /** How far each node's wall clock is ahead, by node name. */
  readonly skewMs: Record<string, number> = {};
  readonly #logs: Record<string, UptimeLogEntry[]> = {};
  readonly #watches = new WeakMap<Node, PackageAvailabilityLogger>();
  readonly #exchanges = new Map<string, UptimeExchange>();
  readonly #companions = new Map<string, AbortController>();
  readonly #sleepers = new Set<{ until: number; wake: () => void }>();
  readonly #aliveAt = new Map<string, number>();
  #skippedMs = 0;
  #lastEventAt = 0;
  #asking = 0;
  #pids = 0;

  private constructor() {}

  async #build(scenario: Scenario): Promise<void> {
    this.lab = await buildLab(scenario, {
      stepped: (name, input, actions, node) => {
        if (!this.#watches.has(node)) {
          const aliveAt = this.#aliveAt.get(name);
          this.#watches.set(node, new PackageAvailabilityLogger(node, aliveAt && this.now - aliveAt));
          this.#exchanges.set(name, this.#createExchange(name, node));
        }
        this.#aliveAt.set(name, this.now);
        for (const action of actions) if (action.kind === 'journal') this.#add(name, action.entry);
        const now = this.#daemon(name).now();
        const entries = this.#watches.get(node)!.observeStep(now, input, actions);
        for (const entry of entries) this.#add(name, entry);
        const shifted = entries.map((entry) => ({ ...entry, at: entry.at + this.#skippedMs }));
        this.#exchanges.get(name)!.observeStep(now + this.#skippedMs, shifted);
      },
    });
  }

  /** The messages bypass the simulated network, and arrive at once if the sender hears the receiver. */
  #createExchange(name: string, { state, options }: Node): UptimeExchange {
    return new UptimeExchange({
      peers: () =>
        Object.values(state.health.peers)
          .filter(({ node, health }) => health === 'alive' && this.#daemon(node).runs)
          .map(({ node, since }) => ({ node, session: String(since) })),
      send: (to, message) =>
        this.#exchanges.get(to)!.receive(this.#daemon(to).now() + this.#skippedMs, name, options.incarnation, message),
      store: (entry) => this.#logs[name]!.push({ ...entry, ...this.#stamp(name, this.#daemon(name).now()) }),
    });
  }

  static async start(scenario: Scenario, settleMs = 2500): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster();
    await cluster.#build(scenario);
    for (const node of Object.keys(scenario.topology.nodes)) await cluster.lab.startDaemon(node);
    await cluster.lab.runUntil(cluster.lab.now() + settleMs);
    cluster.lab.begin();
    return cluster;
  }

  get now(): number {
    return SIMULATION_START + this.lab.network.sim.clock.now + this.#skippedMs;
  }

  #daemon(node: string) {
    return this.lab.network.daemons.get(node)!;
  }

  #stamp(node: string, at: number) {
    return { node, at: at + this.#skippedMs, time: new Date(this.now + (this.skewMs[node] ?? 0)).toISOString() };
  }

  #add(node: string, entry: JournalEntry): void {
    const line = { ...entry, ...this.#stamp(node, entry.at) };
    (this.journals[node] ??= []).push(line);
    if (belongsInUptimeLog(line)) (this.#logs[node] ??= []).push(line);
    this.#lastEventAt = this.now;
  }

  /** Notes in the uptime log that the node's daemon runs, as batond does every ten seconds. */
  markAlive(node: string): void {
    if (this.#daemon(node).runs) {
      this.#logs[node]!.push({ event: 'alive', ...this.#stamp(node, this.#daemon(node).now()) });
    }
  }

  /**
   * Returns the environment in which a drill runs on that node. Once `killed` is aborted, its daemon calls fail, as for
   * a process that has exited.
   */
  site(node: string, killed = new AbortController().signal): DrillEnvironment {
    const daemon = this.#daemon(node);
    const alive = <T>(does: () => T | Promise<T>): Promise<T> =>
      daemon.runs && !killed.aborted ? Promise.resolve(does()) : Promise.reject(new NoDaemon('batond hung up'));
    return {
      status: () =>
        alive(() => {
          const status = daemon.status()!;
          const packages = status.packages.map((pkg) => ({ ...pkg, since: pkg.since + this.#skippedMs }));
          return { ...status, now: status.now + this.#skippedMs, packages };
        }),
      ask: (request) =>
        alive(() => {
          this.#asking++;
          return new Promise((resolve) => daemon.ask(request, (answer) => (this.#asking--, resolve(answer))));
        }),
      note: (note) => alive(() => this.#add(node, { ...note, at: daemon.now() })),
      journal: () => alive(() => this.journals[node]!.slice(-5000)),
      uptimeLog: () => alive(() => this.#logs[node]!),
      now: () => Math.floor(this.now) + (this.skewMs[node] ?? 0),
      sleep: (ms, signal) =>
        new Promise((resolve) => {
          const wake = () => (this.#sleepers.delete(sleeper), signal?.removeEventListener('abort', wake), resolve());
          const sleeper = { until: this.now + ms, wake };
          this.#sleepers.add(sleeper);
          signal?.addEventListener('abort', wake);
          if (signal?.aborted) wake();
        }),
      cluster: this.lab.clusterOf(node),
      copy: () => Promise.resolve(null),
      pid: ++this.#pids,
      lives: () => false,
    };
  }

  /** Kills the node's companion process, if it has one, and starts a new one. */
  startCompanion(node: string): void {
    this.#companions.get(node)?.abort();
    const ending = new AbortController();
    this.#companions.set(node, ending);
    runDrillSchedule(this.site(node, ending.signal), this.lab.clusterOf(node), node, ending.signal).catch((error) => {
      if (!(error instanceof NoDaemon)) throw error;
    });
  }

  async injectFor(fault: Fault, forMs: number): Promise<void> {
    for (const node of Object.keys(this.journals)) this.markAlive(node);
    await this.lab.injectFault(fault);
    await this.pass(forMs, false);
    await this.lab.clearFault(fault);
    await this.pass(5000, false);
  }

  async pass(ms: number, maySkipIdle = true): Promise<void> {
    const end = this.now + ms;
    await this.#runWhile(() => this.now < end, end, maySkipIdle);
  }

  async until(isSo: () => unknown): Promise<void> {
    const end = this.now + 3 * 86_400_000;
    await this.#runWhile(() => !isSo() && this.now < end, end, true);
    if (!isSo()) throw new Error('not within three days');
  }

  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    void work.finally(() => (isDone = true)).catch(() => undefined);
    await this.until(() => isDone);
    return work;
  }

  async #runWhile(goesOn: () => boolean, end: number, maySkipIdle: boolean): Promise<void> {
    for (await turn(); goesOn(); await turn()) {
      const leftMs = Math.max(1, Math.min(end, ...[...this.#sleepers].map(({ until }) => until)) - this.now);
      const isStill = this.#asking === 0 && this.now - this.#lastEventAt > IDLE_AFTER_MS;
      if (isStill && maySkipIdle && leftMs > IDLE_AFTER_MS) this.#skippedMs += leftMs;
      else await this.lab.runUntil(this.lab.now() + Math.min(leftMs, this.#asking > 0 ? 2 : 500));
      for (const sleeper of [...this.#sleepers]) if (sleeper.until <= this.now) sleeper.wake();
    }
  }

  /** Returns the node's uptime report for the whole simulation. */
  report(node: string) {
    this.markAlive(node);
    return computeReport(this.#logs[node]!, { from: 0, to: Infinity, now: Date.parse(this.#stamp(node, 0).time) });
  }

  /** Returns the drill events of all nodes, sorted by time. */
  drills(): JournalLine[] {
    const lines = Object.values(this.journals).flatMap((journal) => journal.filter(({ event }) => event === 'drill'));
    return lines.sort((a, b) => a.time.localeCompare(b.time));
  }

  /** Returns the length of each interval of more than 5 ms in which the client got no answer. */
  gaps(): number[] {
    return this.lab.probes()[0]!.gaps.map(({ fromMs, toMs }) => toMs - fromMs);
  }
}
