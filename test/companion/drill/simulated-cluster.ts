/**
 * A simulated cluster with what batond has beside the machine: the watch, a journal with a wall clock, and the real schedule on each
 * node. While nothing happens the simulator rests: the clocks that these see jump ahead, and the machines' own do not.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { NoDaemon } from '../../src/client/control.js';
import type { JournalLine } from '../../src/client/document.js';
import type { Fault, Scenario } from '../../src/drill/scenario.js';
import type { Node } from '../../src/node.js';
import { keepSchedule } from '../../src/practice/schedule.js';
import type { Site } from '../../src/practice/site.js';
import { reckon } from '../../src/report/reckoning.js';
import { isKept, type UptimeLine } from '../../src/report/uptime-file.js';
import { ServiceWatch } from '../../src/report/watch.js';
import type { JournalEntry } from '../../src/status.js';

/** A Monday, at noon. */
export const BEGIN = Date.parse('2026-06-01T12:00:00Z');
/** After anything was journalled the simulator runs on for so long before it may rest. */
const STIRS_MS = 1500;

export class SimulatedCluster {
  readonly lab: SimulatorLab;
  readonly journals: Record<string, JournalLine[]> = {};
  /** Node → by how much its wall clock is ahead. */
  readonly skewMs: Record<string, number> = {};
  readonly #logs: Record<string, UptimeLine[]> = {};
  readonly #watches = new WeakMap<Node, ServiceWatch>();
  readonly #companions = new Map<string, AbortController>();
  readonly #sleepers = new Set<{ until: number; wake: () => void }>();
  #restedMs = 0;
  #stirredAt = 0;
  #asking = 0;
  #pids = 0;

  constructor() {
    this.lab = new SimulatorLab({
      stepped: (name, input, actions, node) => {
        if (!this.#watches.has(node)) this.#watches.set(node, new ServiceWatch(node));
        for (const action of actions) if (action.kind === 'journal') this.#add(name, action.entry);
        for (const entry of this.#watches.get(node)!.look(this.#daemon(name).now(), input, actions))
          this.#add(name, entry);
      },
    });
  }

  static async start(scenario: Scenario): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster();
    await cluster.lab.build(scenario);
    for (const node of Object.keys(scenario.topology.nodes)) await cluster.lab.startDaemon(node);
    await cluster.lab.runUntil(cluster.lab.now() + 2500);
    cluster.lab.begin();
    return cluster;
  }

  get now(): number {
    return BEGIN + this.lab.network.world.clock.now + this.#restedMs;
  }

  #daemon(node: string) {
    return this.lab.network.daemons.get(node)!;
  }

  #stamp(node: string, at: number) {
    return { node, at: at + this.#restedMs, time: new Date(this.now + (this.skewMs[node] ?? 0)).toISOString() };
  }

  #add(node: string, entry: JournalEntry): void {
    const line = { ...entry, ...this.#stamp(node, entry.at) };
    (this.journals[node] ??= []).push(line);
    if (isKept(line)) (this.#logs[node] ??= []).push(line);
    this.#stirredAt = this.now;
  }

  #markAlive(node: string): void {
    if (this.#daemon(node).runs)
      this.#logs[node]!.push({ event: 'alive', ...this.#stamp(node, this.#daemon(node).now()) });
  }

  /** `killed`: from then on it does nothing at all, as a process that is gone. */
  site(node: string, killed = new AbortController().signal): Site {
    const daemon = this.#daemon(node);
    const alive = <T>(does: () => T | Promise<T>): Promise<T> =>
      daemon.runs && !killed.aborted ? Promise.resolve(does()) : Promise.reject(new NoDaemon('batond hung up'));
    return {
      status: () =>
        alive(() => {
          const status = daemon.status()!;
          const packages = status.packages.map((one) => ({ ...one, since: one.since + this.#restedMs }));
          return { ...status, now: status.now + this.#restedMs, packages };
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

  /** Kills the companion of that node, if there is one, and starts another. */
  startCompanion(node: string): void {
    this.#companions.get(node)?.abort();
    const ending = new AbortController();
    this.#companions.set(node, ending);
    keepSchedule(this.site(node, ending.signal), this.lab.clusterOf(node), node, ending.signal).catch((error) => {
      if (!(error instanceof NoDaemon)) throw error;
    });
  }

  async strike(fault: Fault, forMs: number): Promise<void> {
    for (const node of Object.keys(this.journals)) this.#markAlive(node);
    await this.lab.inflict(fault);
    await this.pass(forMs, false);
    await this.lab.heal(fault);
    await this.pass(5000, false);
  }

  async pass(ms: number, mayRest = true): Promise<void> {
    const end = this.now + ms;
    await this.#runWhile(() => this.now < end, end, mayRest);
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

  async #runWhile(goesOn: () => boolean, end: number, mayRest: boolean): Promise<void> {
    for (await turn(); goesOn(); await turn()) {
      const leftMs = Math.max(1, Math.min(end, ...[...this.#sleepers].map(({ until }) => until)) - this.now);
      const isStill = this.#asking === 0 && this.now - this.#stirredAt > STIRS_MS;
      if (isStill && mayRest && leftMs > STIRS_MS) this.#restedMs += leftMs;
      else await this.lab.runUntil(this.lab.now() + Math.min(leftMs, this.#asking > 0 ? 2 : 500));
      for (const sleeper of [...this.#sleepers]) if (sleeper.until <= this.now) sleeper.wake();
    }
  }

  /** Over all time. */
  report(node: string) {
    this.#markAlive(node);
    return reckon(this.#logs[node]!, { from: 0, to: Infinity, now: Date.parse(this.#stamp(node, 0).time) });
  }

  /** The lines about drills of all nodes, by time. */
  drills(): JournalLine[] {
    const lines = Object.values(this.journals).flatMap((journal) => journal.filter(({ event }) => event === 'drill'));
    return lines.sort((a, b) => a.time.localeCompare(b.time));
  }

  /** How long the client had no answer, each time that this was for more than 5 ms. */
  gaps(): number[] {
    return this.lab.probes()[0]!.gaps.map(({ fromMs, toMs }) => toMs - fromMs);
  }
}
