/**
 * The drill of a live cluster: a package goes to a standby and back, by the same order that an operator gives. The coordinator
 * carries each move through, so the package is served at one end or the other wherever the drill is cut off.
 */
import type { Package } from '../config/cluster.js';
import { showDuration } from '../config/duration.js';
import type { Ms } from '../input.js';
import { programsOf } from '../package/programs.js';
import { closeCutOff, openDrill } from './cut-off.js';
import { alarmsIn, hindrancesOf, holderOf, packageIn, whereabouts } from './hindrance.js';
import { move, type Leg } from './leg.js';
import { seeServed } from './recovery.js';
import type { Site } from './site.js';

export interface DrillOrder {
  package: string;
  /** Absent: the standby that the coordinator chooses. */
  to?: string;
  by: string;
  withinMs: Ms;
  noticeMs: Ms;
  stayMs: Ms;
  /** Of a scheduled drill: when it was due. It stands in each of its lines in the journal. */
  due?: string;
}

export interface DrillResult {
  ok: boolean;
  text: string;
  /** `ready` is that of a dry run. */
  verdict: 'passed' | 'failed' | 'skipped' | 'ready';
  package: string;
  withinMs: Ms;
  legs: Leg[];
}

interface Way {
  home: string;
  standby: string;
  /** Packages that depend on it, and move with it. */
  along: string[];
}

/** A note in the journal has bounded room. */
const TEXT_MAX = 1500;

/** What is promised if nobody has said: a second, and the time-out of each program that has to start first. */
export function promiseOf(one: Package): Ms {
  const awaited = programsOf(one).filter(({ warm, deferred }) => !warm && !deferred);
  return one.drill?.withinMs ?? awaited.reduce((sum, { timeoutMs }) => sum + timeoutMs, 1000);
}

export class Drill {
  readonly #site: Site;
  readonly #order: DrillOrder;
  readonly #onProgress: (text: string) => void;
  readonly #legs: Leg[] = [];
  /** What was done to have packages served again. */
  readonly #mended: string[] = [];
  #hasStandbyServed = false;

  constructor(site: Site, order: DrillOrder, onProgress: (text: string) => void = () => undefined) {
    this.#site = site;
    this.#order = order;
    this.#onProgress = onProgress;
  }

  /** Changes nothing, and notes nothing. */
  async dryRun(): Promise<DrillResult> {
    const way = await this.#way(new AbortController().signal);
    if (typeof way === 'string') return this.#result('skipped', `no drill of ${this.#order.package}: ${way}`);
    return this.#result('ready', `would be done: ${this.#wayText(way)}`);
  }

  /** At the signal it stops waiting, and brings the package back if that has left. Throws NoDaemon. */
  async run(signal: AbortSignal): Promise<DrillResult> {
    const { package: name, noticeMs, by } = this.#order;
    await closeCutOff(this.#site, name);
    const way = await this.#way(signal);
    if (typeof way === 'string') return this.#end('skipped', way);
    const when = noticeMs > 0 ? `in ${showDuration(noticeMs)}` : 'now';
    const text = `drill ${when}, by ${by}: ${this.#wayText(way)}`;
    await this.#note('announced', { text, pid: this.#site.pid }, { from: way.home, to: way.standby });
    this.#onProgress(text);
    await this.#site.sleep(noticeMs, signal);
    const hindrances = await this.#hindrances(way, signal);
    if (hindrances.length > 0) return this.#end('skipped', hindrances.join('; '));
    const troubles = await this.#thereAndBack(way, signal);
    for (const { to, outageMs } of this.#legs)
      if (outageMs > this.#order.withinMs) troubles.push(`the move to ${to} was too slow`);
    const times = this.#legs.map(({ to, outageMs }) => `${Math.round(outageMs)} ms to ${to}`).join(', ');
    const measured = times && `out for ${times} (promised: ${showDuration(this.#order.withinMs)})`;
    await this.#seeServed(way);
    const status = await this.#site.status();
    const words = [
      ...troubles,
      measured,
      ...this.#mended,
      ...[name, ...way.along].map((it) => whereabouts(status, it)),
    ];
    return this.#end(troubles.length === 0 ? 'passed' : 'failed', words.filter(Boolean).join('; '));
  }

  /** Where it would go, or why not. */
  async #way(signal: AbortSignal): Promise<Way | string> {
    const { package: name, to } = this.#order;
    const status = await this.#site.status();
    const hindrances = hindrancesOf(status, name);
    if ((await openDrill(this.#site, name))?.isUnderWay) hindrances.push('another drill of it is under way');
    if (to === holderOf(status, name)) hindrances.push(`it runs on ${to} already`);
    if (hindrances.length > 0) return hindrances.join('; ');
    const answer = await this.#site.ask({ ask: 'package-move', package: name, ...(to && { to }), dryRun: true });
    const { targets = {} } = (answer.data ?? {}) as { targets?: Record<string, { to: string }> };
    const standby = targets[name]?.to;
    if (!answer.ok || standby === undefined) return answer.text;
    const way = { home: holderOf(status, name)!, standby, along: Object.keys(targets).filter((it) => it !== name) };
    return (await this.#copy(way, true, signal)) ?? way;
  }

  /** After the notice. Empty: it may go. */
  async #hindrances(way: Way, signal: AbortSignal): Promise<string[]> {
    const { package: name } = this.#order;
    const look = async (): Promise<string[]> => {
      const status = await this.#site.status();
      const found = holderOf(status, name) === way.home ? hindrancesOf(status, name) : [`it has left ${way.home}`];
      return signal.aborted ? ['it was called off', ...found] : found;
    };
    const before = await look();
    if (before.length > 0) return before;
    const uncopied = await this.#copy(way, false, signal);
    // A copy may take long.
    return uncopied === null || signal.aborted ? look() : [uncopied];
  }

  #copy({ home, standby, along }: Way, dryRun: boolean, signal: AbortSignal): Promise<string | null> {
    return this.#site.copy({ packages: [this.#order.package, ...along], from: home, to: standby, dryRun }, signal);
  }

  /** Returns what went wrong. */
  async #thereAndBack(way: Way, signal: AbortSignal): Promise<string[]> {
    const { home, standby, along } = way;
    const { package: name, stayMs } = this.#order;
    this.#onProgress(`${name} goes to ${standby}`);
    const there = await move(this.#site, name, home, standby);
    if ('trouble' in there) {
      // The move also fails if only what depends on the package does not start, or if the package comes late.
      await this.#recover(name, [home]);
      this.#hasStandbyServed = holderOf(await this.#site.status(), name) === standby;
      return [there.trouble, ...(this.#hasStandbyServed ? await this.#goBack(way) : [])];
    }
    this.#legs.push(there.leg);
    this.#onProgress(`${name} stays on ${standby} for ${showDuration(stayMs)}`);
    await this.#site.sleep(stayMs, signal);
    const status = await this.#site.status();
    // Where a fault or an operator has put it meanwhile, it is left.
    if (holderOf(status, name) !== standby || packageIn(status, name)?.epoch !== there.epoch)
      return [`${name} did not keep running on ${standby}`];
    const missing = along.filter((it) => holderOf(status, it) !== standby);
    this.#hasStandbyServed = true;
    return [
      ...(signal.aborted ? ['it was called off'] : []),
      ...missing.map((it) => `${it} did not keep running on ${standby}`),
      ...alarmsIn(status),
      ...(await this.#goBack(way)),
    ];
  }

  async #goBack({ home, standby }: Way): Promise<string[]> {
    const { package: name } = this.#order;
    this.#onProgress(`${name} goes back to ${home}`);
    const back = await move(this.#site, name, standby, home);
    if ('trouble' in back) return [back.trouble];
    this.#legs.push(back.leg);
    return [];
  }

  /** Also what depends on it, which can only start where it runs. */
  async #seeServed({ home, standby, along }: Way): Promise<void> {
    const { package: name } = this.#order;
    await this.#recover(name, this.#hasStandbyServed ? [standby, home] : [home]);
    const holder = holderOf(await this.#site.status(), name);
    if (holder !== null) for (const other of along) await this.#recover(other, [holder]);
  }

  async #recover(name: string, nodes: string[]): Promise<void> {
    const done = await seeServed(this.#site, name, nodes, this.#order.withinMs);
    if (done !== null && !this.#mended.includes(done)) this.#mended.push(done);
  }

  #wayText({ home, standby, along }: Way): string {
    const { package: name, withinMs } = this.#order;
    const others = along.length > 0 ? ` (with ${along.join(', ')})` : '';
    return `${name}${others} goes from ${home} to ${standby} and back, out for at most ${showDuration(withinMs)} each way`;
  }

  async #end(verdict: 'passed' | 'failed' | 'skipped', why: string): Promise<DrillResult> {
    const result = this.#result(verdict, `drill of ${this.#order.package} ${verdict}: ${why}`);
    // While another drill is under way a line would read as the end of that one.
    const isOthers = verdict === 'skipped' && (await openDrill(this.#site, this.#order.package))?.isUnderWay;
    if (!isOthers) await this.#note(verdict, { text: result.text, withinMs: result.withinMs, legs: result.legs });
    return result;
  }

  #result(verdict: DrillResult['verdict'], text: string): DrillResult {
    const { package: name, withinMs } = this.#order;
    const ok = verdict === 'passed' || verdict === 'ready';
    return { ok, text, verdict, package: name, withinMs, legs: this.#legs };
  }

  #note(cause: string, told: { text: string } & Record<string, unknown>, ends: object = {}): Promise<void> {
    const { package: name, by, due } = this.#order;
    const evidence = { ...told, text: told.text.slice(0, TEXT_MAX), by, ...(due && { due }) };
    return this.#site.note({ event: 'drill', cause, package: name, ...ends, evidence });
  }
}
