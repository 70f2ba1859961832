/**
 * Computes when drills are due. The result depends only on the configuration and the wall clock, so all nodes agree
 * without communicating, and a restart shifts nothing. Times are in milliseconds since 1970.
 */

import type { Cluster } from '../../base/cluster.js';
import type { DrillPlan } from '../../base/model/drill-plan.js';
import type { Ms } from '../../base/time.js';

const HOUR_MS: Ms = 3_600_000;
/** In every time zone, each hour starts at a multiple of a quarter hour. */
const QUARTER_MS: Ms = HOUR_MS / 4;
/** The offset between the drills of packages that have the same schedule. */
const STAGGER_MS: Ms = 5 * 60_000;

export class DrillCalendar {
  readonly plan: DrillPlan;
  /** How late a drill may still start if it became due while the scheduler was not running on the active node. */
  readonly lateMs: Ms;
  readonly #shiftMs: Ms;
  /** The formatter for the local weekday and hour, or null if a drill may start at any time. */
  readonly #local: Intl.DateTimeFormat | null;

  /** `index` is the package's zero-based position among the packages that have a drill schedule. */
  constructor(plan: DrillPlan, index = 0) {
    const { days, hours, zone, everyMs } = plan;
    const parts = { timeZone: zone, weekday: 'short', hour: 'numeric', hourCycle: 'h23' } as const;
    this.plan = plan;
    this.lateMs = Math.min(HOUR_MS, everyMs / 2);
    this.#shiftMs = (index * STAGGER_MS) % Math.min(everyMs, HOUR_MS);
    this.#local = days || hours ? new Intl.DateTimeFormat('en-US', parts) : null;
  }

  /** Returns the package's calendar, or null if it has no drill schedule. */
  static forPackage({ packages }: Cluster, name: string): DrillCalendar | null {
    const planned = packages.filter(({ drill }) => drill !== undefined);
    const index = planned.findIndex((pkg) => pkg.name === name);
    return index === -1 ? null : new DrillCalendar(planned[index]!.drill!, index);
  }

  /**
   * Returns the first due time at or after `from`. A drill is due at each multiple of `every`, or as soon afterward as
   * `days` and `hours` allow.
   */
  nextDue(from: Ms): Ms {
    const { everyMs } = this.plan;
    const earliest = from - this.#shiftMs;
    const multiple = Math.floor(this.#nextWindowStart(earliest) / everyMs) * everyMs;
    const due = this.#nextWindowStart(multiple);
    return (due >= earliest ? due : this.#nextWindowStart(multiple + everyMs)) + this.#shiftMs;
  }

  isInWindow(at: Ms): boolean {
    if (this.#local === null) return true;
    const { days, hours: [from, to] = [0, 24] } = this.plan;
    const parts = this.#local.formatToParts(at);
    const part = (type: string): string => parts.find((it) => it.type === type)!.value.toLowerCase();
    const hour = Number(part('hour'));
    const isHour = from < to ? hour >= from && hour < to : hour >= from || hour < to;
    return isHour && (days?.some((day) => day === part('weekday')) ?? true);
  }

  #nextWindowStart(from: Ms): Ms {
    let at = from;
    while (!this.isInWindow(at)) at = (Math.floor(at / QUARTER_MS) + 1) * QUARTER_MS;
    return at;
  }
}
