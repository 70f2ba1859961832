/**
 * Runs a failover drill on a live cluster. It moves a package to a standby and back, with the same request that an
 * operator would use. The coordinator completes each move, so the package runs on one of the two nodes even if the
 * drill is interrupted.
 */

import type { Package } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import type { Ms } from '../../base/time.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import { programTimeoutMs } from '../../core/placement/programs.js';
import {
  alarmsBlockingDrill,
  drillBlockers,
  nodeRunningPackage,
  findPackageStatus,
  describePackageLocation,
} from './blockers.js';
import type { DrillEnvironment } from './drill-environment.js';
import { runAndMeasureDrillMove, type DrillMoveMeasurement } from './leg.js';
import { ensurePackageRunning } from './recovery.js';
import { logInterruptedDrillAsFailed, findUnfinishedDrill } from './unfinished-drills.js';

export interface DrillOptions {
  package: string;
  /** The standby to move to. If it is absent, the coordinator chooses one. */
  to?: string;
  by: string;
  withinMs: Ms;
  noticeMs: Ms;
  stayMs: Ms;
  /** The time at which a scheduled drill was due. It is included in each of the drill's event log entries. */
  due?: string;
}

export interface DrillResult {
  ok: boolean;
  text: string;
  /** The drill's outcome. `ready` is the outcome of a successful dry run. */
  verdict: 'passed' | 'failed' | 'skipped' | 'ready';
  package: string;
  withinMs: Ms;
  legs: DrillMoveMeasurement[];
}

interface DrillRoute {
  home: string;
  standby: string;
  /** The dependent packages that move together with the drilled package. */
  along: string[];
}

/** The maximum text length, because an event log entry has limited space. */
const TEXT_MAX = 1500;

/**
 * Returns the downtime limit for each move. Unless it is configured, it is one second plus the start timeout of each
 * program that must start before the package serves.
 */
export function drillDowntimeLimit(pkg: Package): Ms {
  const awaited = programsInStartOrder(pkg).filter(({ warm, deferred }) => !warm && !deferred);
  return pkg.drill?.withinMs ?? awaited.reduce((sum, program) => sum + programTimeoutMs(program, 'start'), 1000);
}

export class LiveFailoverDrill {
  readonly #environment: DrillEnvironment;
  readonly #options: DrillOptions;
  readonly #onProgress: (text: string) => void;
  readonly #legs: DrillMoveMeasurement[] = [];
  /** Descriptions of the steps taken to get packages running again. */
  readonly #recoveryNotes: string[] = [];
  #hasStandbyServed = false;

  constructor(
    environment: DrillEnvironment,
    options: DrillOptions,
    onProgress: (text: string) => void = () => undefined,
  ) {
    this.#environment = environment;
    this.#options = options;
    this.#onProgress = onProgress;
  }

  /** Checks whether the drill could run, without changing or logging anything. */
  async dryRun(): Promise<DrillResult> {
    const route = await this.#planRoute(new AbortController().signal);
    if (typeof route === 'string') {
      return this.#result('skipped', `a drill of ${this.#options.package} would be skipped: ${route}`);
    }
    return this.#result('ready', `dry run: ${this.#describeRoute(route, 'would')}`);
  }

  /**
   * Runs the drill. If `signal` is aborted, it stops waiting and moves the package back if necessary. Throws
   * `NoDaemon`.
   */
  async run(signal: AbortSignal): Promise<DrillResult> {
    const { package: name, noticeMs, by } = this.#options;
    await logInterruptedDrillAsFailed(this.#environment, name);
    const route = await this.#planRoute(signal);
    if (typeof route === 'string') return this.#end('skipped', route);
    const when = noticeMs > 0 ? `in ${formatConfigDuration(noticeMs)}` : 'now';
    const text = `a failover drill requested by ${by} starts ${when}: ${this.#describeRoute(route, 'will')}`;
    await this.#note('announced', { text, pid: this.#environment.pid }, { from: route.home, to: route.standby });
    this.#onProgress(text);
    await this.#environment.sleep(noticeMs, signal);
    const blockers = await this.#finalBlockers(route, signal);
    if (blockers.length > 0) return this.#end('skipped', blockers.join('; '));
    const problems = await this.#thereAndBack(route, signal);
    for (const { to, outageMs } of this.#legs) {
      if (outageMs > this.#options.withinMs) problems.push(`the move to ${to} was too slow`);
    }
    const times = this.#legs.map(({ to, outageMs }) => `${Math.round(outageMs)} ms moving to ${to}`).join(' and ');
    const measured = times && `downtime was ${times} (limit: ${formatConfigDuration(this.#options.withinMs)})`;
    await this.#ensureRunning(route);
    const status = await this.#environment.status();
    const sentences = [
      ...problems,
      measured,
      ...this.#recoveryNotes,
      ...[name, ...route.along].map((it) => describePackageLocation(status, it)),
    ];
    return this.#end(problems.length === 0 ? 'passed' : 'failed', sentences.filter(Boolean).join('; '));
  }

  /** Returns where the package would move, or the reason why the drill cannot run. */
  async #planRoute(signal: AbortSignal): Promise<DrillRoute | string> {
    const { package: name, to } = this.#options;
    const status = await this.#environment.status();
    const blockers = drillBlockers(status, name);
    if ((await findUnfinishedDrill(this.#environment, name))?.isUnderWay) {
      blockers.push('another drill of this package is in progress');
    }
    if (to === nodeRunningPackage(status, name)) blockers.push(`${name} is already running on ${to}`);
    if (blockers.length > 0) return blockers.join('; ');
    const answer = await this.#environment.ask({ ask: 'package-move', package: name, ...(to && { to }), dryRun: true });
    const { targets = {} } = (answer.data ?? {}) as { targets?: Record<string, { to: string }> };
    const standby = targets[name]?.to;
    if (!answer.ok || standby === undefined) return answer.text;
    const route = {
      home: nodeRunningPackage(status, name)!,
      standby,
      along: Object.keys(targets).filter((it) => it !== name),
    };
    return (await this.#copy(route, true, signal)) ?? route;
  }

  /**
   * Checks again, after the drill's advance notice has elapsed, whether anything prevents the drill, and copies the
   * package's files to the standby. An empty result means that the drill may proceed.
   */
  async #finalBlockers(route: DrillRoute, signal: AbortSignal): Promise<string[]> {
    const { package: name } = this.#options;
    const check = async (): Promise<string[]> => {
      const status = await this.#environment.status();
      const found =
        nodeRunningPackage(status, name) === route.home
          ? drillBlockers(status, name)
          : [`${name} is no longer running on ${route.home}`];
      return signal.aborted ? ['the drill was canceled', ...found] : found;
    };
    const before = await check();
    if (before.length > 0) return before;
    const uncopied = await this.#copy(route, false, signal);
    // The blockers are checked once more, because the copy may have taken a long time.
    return uncopied === null || signal.aborted ? check() : [uncopied];
  }

  #copy({ home, standby, along }: DrillRoute, dryRun: boolean, signal: AbortSignal): Promise<string | null> {
    return this.#environment.copy(
      { packages: [this.#options.package, ...along], from: home, to: standby, dryRun },
      signal,
    );
  }

  /** Moves the package to the standby and back, and returns any problems. */
  async #thereAndBack(route: DrillRoute, signal: AbortSignal): Promise<string[]> {
    const { home, standby, along } = route;
    const { package: name, stayMs } = this.#options;
    this.#onProgress(`moving ${name} to ${standby}`);
    const there = await runAndMeasureDrillMove(this.#environment, name, home, standby);
    if ('failure' in there) {
      // Bring the package back to its original node. It may be on the standby although the move failed, because a move
      // also fails if only a dependent package does not start, or if the package starts late.
      await this.#recover(name, [home]);
      this.#hasStandbyServed = nodeRunningPackage(await this.#environment.status(), name) === standby;
      return [there.failure, ...(this.#hasStandbyServed ? await this.#goBack(route) : [])];
    }
    this.#legs.push(there.leg);
    this.#onProgress(`keeping ${name} on ${standby} for ${formatConfigDuration(stayMs)}`);
    await this.#environment.sleep(stayMs, signal);
    const status = await this.#environment.status();
    // If a fault or an operator has moved the package in the meantime, it is left where it is.
    if (nodeRunningPackage(status, name) !== standby || findPackageStatus(status, name)?.epoch !== there.epoch) {
      return [`${name} did not keep running on ${standby}`];
    }
    const missing = along.filter((it) => nodeRunningPackage(status, it) !== standby);
    this.#hasStandbyServed = true;
    return [
      ...(signal.aborted ? ['the drill was canceled'] : []),
      ...missing.map((it) => `${it} did not keep running on ${standby}`),
      ...alarmsBlockingDrill(status),
      ...(await this.#goBack(route)),
    ];
  }

  async #goBack({ home, standby }: DrillRoute): Promise<string[]> {
    const { package: name } = this.#options;
    this.#onProgress(`moving ${name} back to ${home}`);
    const back = await runAndMeasureDrillMove(this.#environment, name, standby, home);
    if ('failure' in back) return [back.failure];
    this.#legs.push(back.leg);
    return [];
  }

  /** Ensures that the package is running, and then its dependents, which can start only on the same node. */
  async #ensureRunning({ home, standby, along }: DrillRoute): Promise<void> {
    const { package: name } = this.#options;
    await this.#recover(name, this.#hasStandbyServed ? [standby, home] : [home]);
    const holder = nodeRunningPackage(await this.#environment.status(), name);
    if (holder !== null) for (const other of along) await this.#recover(other, [holder]);
  }

  async #recover(name: string, nodes: string[]): Promise<void> {
    const done = await ensurePackageRunning(this.#environment, name, nodes, this.#options.withinMs);
    if (done !== null && !this.#recoveryNotes.includes(done)) this.#recoveryNotes.push(done);
  }

  #describeRoute({ home, standby, along }: DrillRoute, verb: 'will' | 'would'): string {
    const { package: name, withinMs } = this.#options;
    const others = along.length > 0 ? ` (with ${along.join(', ')})` : '';
    return `${name}${others} ${verb} move from ${home} to ${standby} and back, with a downtime limit of ${formatConfigDuration(withinMs)} for each move`;
  }

  async #end(verdict: 'passed' | 'failed' | 'skipped', why: string): Promise<DrillResult> {
    const result = this.#result(verdict, `drill of ${this.#options.package} ${verdict}: ${why}`);
    // Do not log this result while another drill is in progress, because the entry would look like the end of that
    // drill.
    const isOthers =
      verdict === 'skipped' && (await findUnfinishedDrill(this.#environment, this.#options.package))?.isUnderWay;
    if (!isOthers) await this.#note(verdict, { text: result.text, withinMs: result.withinMs, legs: result.legs });
    return result;
  }

  #result(verdict: DrillResult['verdict'], text: string): DrillResult {
    const { package: name, withinMs } = this.#options;
    const ok = verdict === 'passed' || verdict === 'ready';
    return { ok, text, verdict, package: name, withinMs, legs: this.#legs };
  }

  #note(cause: string, details: { text: string } & Record<string, unknown>, ends: object = {}): Promise<void> {
    const { package: name, by, due } = this.#options;
    const evidence = { ...details, text: details.text.slice(0, TEXT_MAX), by, ...(due && { due }) };
    return this.#environment.note({ event: 'drill', cause, package: name, ...ends, evidence });
  }
}
