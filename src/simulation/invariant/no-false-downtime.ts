import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import type { Node } from '../../core/node.js';
import { serviceStates } from '../../render/alarm/service-state.js';
import { collectPackageHistories, packageAvailabilityIntervals } from '../../uptime/intervals.js';
import { mergeViews } from '../../uptime/merge.js';
import type { DaemonRun } from '../../uptime/timeline.js';
import { PackageAvailabilityLogger } from '../../uptime/watch.js';
import { maxPromptCheckDetectionMs } from './bounds.js';
import type { ClientExperience } from './client-experience.js';
import type { ClusterFacts, Invariant, NodeEvent } from './invariant.js';

/** A verdict may pass through `down` during a move or a restart. It counts once it has lasted this long. */
const LASTING_MS: Ms = 3000;
const VERDICT_EVERY_MS: Ms = 1000;
/** The time that links and probes need to notice a repair, beyond the health checks and heartbeats. */
const RECOVERY_MS: Ms = 2000;
const NOT_SEEN_YET = { at: -Infinity, phase: 'unknown', cause: 'not-seen-yet' } as const;

/** The present run of a node's daemon, with the logger that batond runs beside its state machine. */
interface ObservedDaemon {
  machine: Node;
  logger: PackageAvailabilityLogger;
  /** The time of the present step on the daemon's own clock. */
  at: Ms;
  /** All runs on this node. Their times are on the shared clock. */
  runs: DaemonRun[];
  downSince: Map<string, Ms>;
}

/**
 * Rule S24: no node reports downtime for a period in which clients were served throughout. That covers each outage in
 * its availability report, a lasting verdict that it is down or partly unreachable, and a move for unreachability. A
 * report may lag behind a real outage.
 */
export class NoFalseDowntimeInvariant implements Invariant {
  readonly name = 'S24';
  readonly #facts: ClusterFacts;
  readonly #lab: SimulatorLab;
  readonly #clients: ClientExperience;
  readonly #daemons = new Map<string, ObservedDaemon>();
  #verdictsReadAt: Ms = 0;

  constructor(facts: ClusterFacts, lab: SimulatorLab, clients: ClientExperience) {
    this.#facts = facts;
    this.#lab = lab;
    this.#clients = clients;
    clients.onSample(() => this.#checkVerdicts());
  }

  changed(touched: ReadonlySet<string>): void {
    this.#clients.update(touched.size > 0);
  }

  journalled({ event, node, package: name, cause }: NodeEvent): void {
    if (event !== 'placed' || (cause !== 'probe-failed' && cause !== 'moved-back')) return;
    const pkg = this.#clients.packages.find((it) => it.name === name);
    const now = this.#facts.now();
    if (pkg && this.#wasServed(pkg, now, now)) {
      this.#violated(`${node} moved package ${name} as unreachable (${cause})`);
    }
  }

  stepping(node: string, _input: Input, machine: Node, at: Ms): void {
    if (this.#clients.hasNewFault) this.#clients.update(true);
    const known = this.#daemons.get(node);
    if (known?.machine === machine) return void (known.at = at);
    const now = this.#facts.now();
    const runs = [...(known?.runs ?? []), { from: now, to: now, lines: [], received: [] }];
    const logger = new PackageAvailabilityLogger(machine);
    this.#daemons.set(node, { machine, logger, at, runs, downSince: new Map() });
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    const { logger, at, runs } = this.#daemons.get(node)!;
    const run = runs.at(-1)!;
    run.to = this.#facts.now();
    for (const entry of logger.observeStep(at, input, actions)) {
      run.lines.push({ ...entry, at: run.to, node, time: '' });
    }
  }

  ended(): void {
    const now = this.#facts.now();
    const histories = [...this.#daemons].map(([node, { runs }]) => ({ node, of: collectPackageHistories(runs, now) }));
    for (const pkg of this.#clients.packages) {
      const views = histories.map(({ node, of }) => ({
        node,
        intervals: packageAvailabilityIntervals([NOT_SEEN_YET, ...(of.get(pkg.name) ?? [])], now),
      }));
      // As in `baton report`, the record of the active node can refute an outage that only a cut-off node saw.
      const outages = views.length === 0 ? [] : mergeViews(views).filter(({ kind }) => kind === 'out');
      for (const { node, intervals } of views) {
        for (const [i, { kind, from, to, marks }] of intervals.entries()) {
          const isReported = kind === 'out' && outages.some((it) => it.from < to && it.to > from);
          // An outage counts from a stop command or a last heartbeat, and its observer may stop before clients notice it.
          const isCutShort = intervals[i + 1]?.kind === 'unknown';
          const until = isCutShort ? to + this.#facts.cluster.timing.nodeTimeoutMs : to;
          if (!isReported || to <= from || !this.#wasServed(pkg, from, until)) continue;
          const outage = `${(to - from).toFixed(1)} ms from ${this.#lab.toScenarioTime(from).toFixed(0)} ms`;
          const causes = [...new Set(marks.map(({ cause }) => cause))].join(', ');
          this.#violated(`${node} reports that package ${pkg.name} was down for ${outage} (${causes})`, 'report');
        }
      }
    }
  }

  #checkVerdicts(): void {
    const now = this.#facts.now();
    if (now - this.#verdictsReadAt < VERDICT_EVERY_MS) return;
    this.#verdictsReadAt = now;
    const served = new Set(this.#clients.packages.flatMap((pkg) => (this.#wasServed(pkg, now, now) ? pkg.name : [])));
    for (const [node, daemon] of this.#daemons) {
      const before = daemon.downSince;
      daemon.downSince = new Map();
      const status = served.size > 0 && this.#lab.network.daemons.get(node)!.status();
      for (const { name, state, cause, reason, node: owner } of status ? serviceStates(status) : []) {
        const isDown = state === 'down' || (state === 'degraded' && cause === 'unreachable');
        if (!isDown || !served.has(name) || (cause === 'changing' && this.#hasJustStarted(owner))) continue;
        const since = before.get(name) ?? now;
        if (now - since < LASTING_MS) daemon.downSince.set(name, since);
        else this.#violated(`${node} keeps calling package ${name} down (${reason})`, 'report');
      }
    }
  }

  /** A restarted daemon may have to wait for the leases of its previous run, and calls its packages `starting` until then. */
  #hasJustStarted(node: string | null): boolean {
    const startedAt = this.#daemons.get(node ?? '')?.runs.at(-1)?.from ?? -Infinity;
    return this.#facts.now() - startedAt < this.#facts.cluster.timing.nodeTimeoutMs;
  }

  #wasServed(pkg: Package, from: Ms, to: Ms): boolean {
    const lagMs =
      this.#facts.cluster.timing.nodeTimeoutMs + Math.max(RECOVERY_MS, maxPromptCheckDetectionMs(pkg.checks));
    return this.#clients.wasServedThroughout(pkg, from - lagMs, to);
  }

  #violated(claim: string, kind?: 'report'): void {
    this.#facts.violated('S24', `${claim}, although clients were served throughout`, kind);
  }
}
