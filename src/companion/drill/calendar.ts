/**
 * When drills are due. It follows from the cluster file and the wall clock alone, so all nodes find the same moments without a word
 * between them, and a restart shifts nothing. Moments are milliseconds since 1970.
 */
import type { Cluster } from '../config/cluster.js';
import type { DrillPlan } from '../config/drill-plan.js';
import type { Ms } from '../input.js';

const HOUR_MS: Ms = 3_600_000;
/** In every time zone the hours begin at a multiple of this. */
const QUARTER_MS: Ms = HOUR_MS / 4;
/** Between the drills of packages that have the same plan. */
const APART_MS: Ms = 5 * 60_000;

export class Calendar {
  readonly plan: DrillPlan;
  /** A drill that came due while no schedule was kept on its holder is made up for within this time. */
  readonly lateMs: Ms;
  readonly #shiftMs: Ms;
  /** Null: a drill may begin at any time. */
  readonly #local: Intl.DateTimeFormat | null;

  /** `place`: among the packages that have a plan, from 0. */
  constructor(plan: DrillPlan, place = 0) {
    const { days, hours, zone, everyMs } = plan;
    const parts = { timeZone: zone, weekday: 'short', hour: 'numeric', hourCycle: 'h23' } as const;
    this.plan = plan;
    this.lateMs = Math.min(HOUR_MS, everyMs / 2);
    this.#shiftMs = (place * APART_MS) % Math.min(everyMs, HOUR_MS);
    this.#local = days || hours ? new Intl.DateTimeFormat('en-US', parts) : null;
  }

  /** Null: that package has no plan. */
  static of({ packages }: Cluster, name: string): Calendar | null {
    const planned = packages.filter(({ drill }) => drill !== undefined);
    const place = planned.findIndex((one) => one.name === name);
    return place === -1 ? null : new Calendar(planned[place]!.drill!, place);
  }

  /** The first that is not before `from`. A drill is due at each multiple of `every`, or as soon after it as days and hours allow. */
  nextDue(from: Ms): Ms {
    const { everyMs } = this.plan;
    const earliest = from - this.#shiftMs;
    const multiple = Math.floor(this.#opening(earliest) / everyMs) * everyMs;
    const due = this.#opening(multiple);
    return (due >= earliest ? due : this.#opening(multiple + everyMs)) + this.#shiftMs;
  }

  isOpen(at: Ms): boolean {
    if (this.#local === null) return true;
    const { days, hours: [from, to] = [0, 24] } = this.plan;
    const parts = this.#local.formatToParts(at);
    const part = (type: string): string => parts.find((it) => it.type === type)!.value.toLowerCase();
    const hour = Number(part('hour'));
    const isHour = from < to ? hour >= from && hour < to : hour >= from || hour < to;
    return isHour && (days?.some((day) => day === part('weekday')) ?? true);
  }

  #opening(from: Ms): Ms {
    let at = from;
    while (!this.isOpen(at)) at = (Math.floor(at / QUARTER_MS) + 1) * QUARTER_MS;
    return at;
  }
}
