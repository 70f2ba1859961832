/**
 * Runs the drills of the cluster file when they are due.
 *
 * Every node of a package keeps the schedule, and exactly one acts on it: the one that has served the package under one placement
 * since before the drill was due. A drill places the package anew, so afterwards that is true of no node, whichever restarts and
 * wherever the package goes.
 */
import type { JournalLine } from '../client/document.js';
import type { Cluster, Package } from '../config/cluster.js';
import type { Ms } from '../input.js';
import { isService } from '../report/service.js';
import { runsOf } from '../report/timeline.js';
import { Calendar } from './calendar.js';
import { closeCutOff } from './cut-off.js';
import { Drill, promiseOf } from './drill.js';
import { holderOf, packageIn } from './hindrance.js';
import type { Site } from './site.js';

/** A timer does not notice when the wall clock is set, so no sleep is longer. A drill that was skipped is tried again as often. */
const LOOK_EACH_MS: Ms = 10 * 60_000;
/** By so much the wall clocks of two nodes may differ, and a standby still does not take the drill for its own. */
const SKEW_MS: Ms = 60_000;
/** After a start the node needs a moment to find out who serves what. */
const BEARINGS_MS: Ms = 30_000;

/** Until the signal. Throws NoDaemon. */
export async function keepSchedule(site: Site, cluster: Cluster, node: string, signal: AbortSignal): Promise<void> {
  const mine = cluster.packages.filter(({ drill, nodes }) => drill !== undefined && nodes.includes(node));
  const rotas = mine.map((one) => new Rota(site, one, Calendar.of(cluster, one.name)!));
  for (let waitedMs = 0; waitedMs < BEARINGS_MS && !signal.aborted; waitedMs += 200) {
    const status = await site.status();
    const isSettled = (status.file?.state ?? 'settled') === 'settled';
    if (isSettled && mine.every(({ name }) => holderOf(status, name) !== null)) break;
    await site.sleep(200, signal);
  }
  for (const rota of rotas) if (!signal.aborted) await rota.resume();
  while (!signal.aborted) {
    // One at a time: a drill of one package is a reason to skip that of another.
    for (const rota of rotas) if (!signal.aborted) await rota.attend(signal);
    await site.sleep(Math.min(LOOK_EACH_MS, ...rotas.map((rota) => rota.waitMs())), signal);
  }
}

/** The drills of one package. */
class Rota {
  readonly #site: Site;
  readonly #one: Package;
  readonly #calendar: Calendar;
  #due: Ms = 0;
  /** The wall clock when `due` was reckoned. */
  #reckonedAt: Ms = 0;
  /** That drill was skipped, and everybody has been told so once. */
  #isPutOff = false;
  /** It was due, and could not be run at the last try. */
  #isTried = false;

  constructor(site: Site, one: Package, calendar: Calendar) {
    this.#site = site;
    this.#one = one;
    this.#calendar = calendar;
    this.#goOn(site.now() - calendar.lateMs);
  }

  /** Takes up what an earlier process has left. */
  async resume(): Promise<void> {
    await closeCutOff(this.#site, this.#one.name);
    const last = (await this.#past()).findLast(({ event, evidence }) => event === 'drill' && evidence?.['due']);
    const due = Date.parse(String(last?.evidence?.['due']));
    if (last?.cause !== 'skipped' || Number.isNaN(due) || this.#isOver(due)) return;
    // Under another plan that drill may not be due at all.
    if (this.#calendar.nextDue(due) !== due) return;
    this.#due = due;
    this.#isPutOff = true;
  }

  waitMs(): Ms {
    const untilDueMs = Math.max(0, this.#due - this.#site.now());
    return untilDueMs === 0 && this.#isTried ? Math.min(LOOK_EACH_MS, this.#calendar.plan.everyMs / 8) : untilDueMs;
  }

  async attend(signal: AbortSignal): Promise<void> {
    const now = this.#site.now();
    const isClockSetBack = now < this.#reckonedAt;
    if (isClockSetBack || this.#isOver(this.#due)) this.#goOn(now - this.#calendar.lateMs);
    this.#isTried = now >= this.#due;
    if (!this.#isTried || !this.#calendar.isOpen(now)) return;
    const { noticeMs, stayMs } = this.#calendar.plan;
    const order = { package: this.#one.name, by: 'the schedule', withinMs: promiseOf(this.#one), noticeMs, stayMs };
    const drill = new Drill(this.#site, { ...order, due: new Date(this.#due).toISOString() });
    if (await this.#isOurs()) {
      if (this.#isPutOff && !(await drill.dryRun()).ok) return;
      this.#isPutOff = (await drill.run(signal)).verdict === 'skipped';
      if (this.#isPutOff) return;
    }
    this.#goOn(Math.max(this.#site.now(), this.#due + 1));
  }

  #goOn(from: Ms): void {
    this.#due = this.#calendar.nextDue(from);
    this.#reckonedAt = this.#site.now();
    this.#isPutOff = this.#isTried = false;
  }

  /** A drill that could not be run is tried for half of `every`. */
  #isOver(due: Ms): boolean {
    return this.#site.now() > due + this.#calendar.plan.everyMs / 2;
  }

  async #isOurs(): Promise<boolean> {
    const status = await this.#site.status();
    const one = packageIn(status, this.#one.name);
    if (one?.node !== status.node) return false;
    const past = await this.#past();
    const due = new Date(this.#due).toISOString();
    // A move that was refused leaves the placement as it was.
    const isDone = past.some(({ cause, evidence }) => evidence?.['due'] === due && /^(?:passed|failed)$/.test(cause));
    // The status counts from the start of the daemon, the log from before it.
    const logged = past.find((line) => isService(line) && line.evidence.epoch === one.epoch)?.at ?? Infinity;
    const since = Math.min(logged, this.#site.now() - (status.now - one.since));
    return !isDone && since < this.#due - Math.min(SKEW_MS, this.#calendar.plan.everyMs / 4);
  }

  /** The lines of the uptime log about this package, with `at` on the wall clock. */
  async #past(): Promise<JournalLine[]> {
    const [lines, { node, now: at }] = [await this.#site.uptimeLog(), await this.#site.status()];
    const now = this.#site.now();
    const runs = runsOf([...lines, { event: 'alive', node, at, time: new Date(now).toISOString() }], now);
    return runs.flatMap((run) => run.lines.filter((line) => line.package === this.#one.name));
  }
}
