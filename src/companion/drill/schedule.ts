/**
 * Runs the configured drills when they are due.
 *
 * Every node of a package follows the schedule, but exactly one acts on it: the node that has served the package under
 * the same placement since before the drill was due. A drill creates a new placement, so afterward no node meets that
 * condition, regardless of restarts and of where the package ends up.
 */

import type { Cluster, Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import { isAvailabilityChangeEntry } from '../../uptime/service.js';
import { splitIntoDaemonRuns } from '../../uptime/timeline.js';
import { nodeRunningPackage, findPackageStatus } from './blockers.js';
import { DrillCalendar } from './calendar.js';
import type { DrillEnvironment } from './drill-environment.js';
import { LiveFailoverDrill, drillDowntimeLimit } from './drill.js';
import { logInterruptedDrillAsFailed } from './unfinished-drills.js';

/**
 * The longest sleep, because a timer does not notice changes of the wall clock. A skipped drill is also retried at this
 * interval.
 */
const CHECK_INTERVAL_MS: Ms = 10 * 60_000;
/**
 * The tolerated difference between two nodes' wall clocks. Within it, the standby that receives the package does not
 * run the same drill a second time.
 */
const SKEW_MS: Ms = 60_000;
/** After startup, the node needs up to this long to learn which node serves each package. */
const STARTUP_WAIT_MS: Ms = 30_000;

/** Runs scheduled drills until `signal` is aborted. Throws `NoDaemon`. */
export async function runDrillSchedule(
  environment: DrillEnvironment,
  cluster: Cluster,
  node: string,
  signal: AbortSignal,
): Promise<void> {
  const mine = cluster.packages.filter(({ drill, nodes }) => drill !== undefined && nodes.includes(node));
  const schedules = mine.map(
    (pkg) => new PackageSchedule(environment, pkg, DrillCalendar.forPackage(cluster, pkg.name)!),
  );
  for (let waitedMs = 0; waitedMs < STARTUP_WAIT_MS && !signal.aborted; waitedMs += 200) {
    const status = await environment.status();
    const isSettled = (status.file?.state ?? 'settled') === 'settled';
    if (isSettled && mine.every(({ name }) => nodeRunningPackage(status, name) !== null)) break;
    await environment.sleep(200, signal);
  }
  for (const schedule of schedules) if (!signal.aborted) await schedule.resume();
  while (!signal.aborted) {
    // Drills run one at a time, because one package's drill would cause another's to be skipped.
    for (const schedule of schedules) if (!signal.aborted) await schedule.runIfDue(signal);
    await environment.sleep(Math.min(CHECK_INTERVAL_MS, ...schedules.map((schedule) => schedule.waitMs())), signal);
  }
}

/** The drill schedule of one package. */
class PackageSchedule {
  readonly #environment: DrillEnvironment;
  readonly #package: Package;
  readonly #calendar: DrillCalendar;
  #due: Ms = 0;
  /** The wall clock time at which `#due` was computed. */
  #computedAt: Ms = 0;
  /** Whether the due drill was skipped and that has already been reported once. */
  #isPostponed = false;
  /** Whether the drill was due, but could not be run at the last attempt. */
  #isTried = false;

  constructor(environment: DrillEnvironment, pkg: Package, calendar: DrillCalendar) {
    this.#environment = environment;
    this.#package = pkg;
    this.#calendar = calendar;
    this.#scheduleNext(environment.now() - calendar.lateMs);
  }

  /** Resumes from the state that an earlier process left. */
  async resume(): Promise<void> {
    await logInterruptedDrillAsFailed(this.#environment, this.#package.name);
    const last = (await this.#history()).findLast(({ event, evidence }) => event === 'drill' && evidence?.['due']);
    const due = Date.parse(String(last?.evidence?.['due']));
    if (last?.cause !== 'skipped' || Number.isNaN(due) || this.#hasExpired(due)) return;
    // If the schedule has changed since the earlier process ran, the drill that it left pending may no longer be due.
    if (this.#calendar.nextDue(due) !== due) return;
    this.#due = due;
    this.#isPostponed = true;
  }

  waitMs(): Ms {
    const untilDueMs = Math.max(0, this.#due - this.#environment.now());
    return untilDueMs === 0 && this.#isTried
      ? Math.min(CHECK_INTERVAL_MS, this.#calendar.plan.everyMs / 8)
      : untilDueMs;
  }

  async runIfDue(signal: AbortSignal): Promise<void> {
    const now = this.#environment.now();
    const isClockSetBack = now < this.#computedAt;
    if (isClockSetBack || this.#hasExpired(this.#due)) this.#scheduleNext(now - this.#calendar.lateMs);
    this.#isTried = now >= this.#due;
    if (!this.#isTried || !this.#calendar.isInWindow(now)) return;
    const { noticeMs, stayMs } = this.#calendar.plan;
    const order = {
      package: this.#package.name,
      by: 'the schedule',
      withinMs: drillDowntimeLimit(this.#package),
      noticeMs,
      stayMs,
    };
    const drill = new LiveFailoverDrill(this.#environment, { ...order, due: new Date(this.#due).toISOString() });
    if (await this.#isResponsible()) {
      if (this.#isPostponed && !(await drill.dryRun()).ok) return;
      this.#isPostponed = (await drill.run(signal)).verdict === 'skipped';
      if (this.#isPostponed) return;
    }
    this.#scheduleNext(Math.max(this.#environment.now(), this.#due + 1));
  }

  #scheduleNext(from: Ms): void {
    this.#due = this.#calendar.nextDue(from);
    this.#computedAt = this.#environment.now();
    this.#isPostponed = this.#isTried = false;
  }

  /** Returns whether a drill is too late to run. A drill that cannot run is retried for half of the `every` interval. */
  #hasExpired(due: Ms): boolean {
    return this.#environment.now() > due + this.#calendar.plan.everyMs / 2;
  }

  async #isResponsible(): Promise<boolean> {
    const status = await this.#environment.status();
    const pkg = findPackageStatus(status, this.#package.name);
    if (pkg?.node !== status.node) return false;
    const past = await this.#history();
    const due = new Date(this.#due).toISOString();
    // Check the log for a result of this drill, because a drill whose move was rejected leaves the package in place and
    // would otherwise look as if it had not run.
    const isDone = past.some(({ cause, evidence }) => evidence?.['due'] === due && /^(?:passed|failed)$/.test(cause));
    // Find out from the log since when this node has served the package, because the status goes back only to the
    // daemon's start.
    const logged =
      past.find((line) => isAvailabilityChangeEntry(line) && line.evidence.epoch === pkg.epoch)?.at ?? Infinity;
    const since = Math.min(logged, this.#environment.now() - (status.now - pkg.since));
    return !isDone && since < this.#due - Math.min(SKEW_MS, this.#calendar.plan.everyMs / 4);
  }

  /** Returns this package's uptime log entries, with `at` converted to wall clock time. */
  async #history(): Promise<JournalLine[]> {
    const [lines, { node, now: at }] = [await this.#environment.uptimeLog(), await this.#environment.status()];
    const now = this.#environment.now();
    const runs = splitIntoDaemonRuns([...lines, { event: 'alive', node, at, time: new Date(now).toISOString() }], now);
    return runs.flatMap((run) => run.lines.filter((line) => line.package === this.#package.name));
  }
}
