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
/** So much longer than promised a package is waited for after a move that failed. */
const RECOVERY_MS: Ms = 10_000;
const LOOK_EACH_MS: Ms = 100;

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
  #hasStandbyServed = false;

  constructor(site: Site, order: DrillOrder, onProgress: (text: string) => void = () => undefined) {
    this.#site = site;
    this.#order = order;
    this.#onProgress = onProgress;
  }

  /** Changes nothing, and notes nothing. */
  async dryRun(): Promise<DrillResult> {
    const way = await this.#way();
    if (typeof way === 'string') return this.#result('skipped', `no drill of ${this.#order.package}: ${way}`);
    return this.#result('ready', `would be done: ${this.#wayText(way)}`);
  }

  /** At the signal it stops waiting, and brings the package back if that has left. Throws NoDaemon. */
  async run(signal: AbortSignal): Promise<DrillResult> {
    const { package: name, noticeMs, by } = this.#order;
    await closeCutOff(this.#site, name);
    const way = await this.#way();
    if (typeof way === 'string') return this.#end('skipped', way);
    const when = noticeMs > 0 ? `in ${showDuration(noticeMs)}` : 'now';
    const text = `drill ${when}, by ${by}: ${this.#wayText(way)}`;
    await this.#note('announced', { text, pid: this.#site.pid }, { from: way.home, to: way.standby });
    this.#onProgress(text);
    await this.#site.sleep(noticeMs, signal);
    const status = await this.#site.status();
    const hindrances = holderOf(status, name) === way.home ? hindrancesOf(status, name) : [`it has left ${way.home}`];
    if (signal.aborted) hindrances.unshift('it was called off');
    if (hindrances.length > 0) return this.#end('skipped', hindrances.join('; '));
    const troubles = await this.#thereAndBack(way, signal);
    for (const { to, outageMs } of this.#legs)
      if (outageMs > this.#order.withinMs) troubles.push(`the move to ${to} was too slow`);
    const times = this.#legs.map(({ to, outageMs }) => `${Math.round(outageMs)} ms to ${to}`).join(', ');
    const measured = times && `out for ${times} (promised: ${showDuration(this.#order.withinMs)})`;
    const words = [...troubles, measured, ...(await this.#seeServed(this.#hasStandbyServed ? way.standby : way.home))];
    return this.#end(troubles.length === 0 ? 'passed' : 'failed', words.filter(Boolean).join('; '));
  }

  /** Where it would go, or why not. */
  async #way(): Promise<Way | string> {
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
    return { home: holderOf(status, name)!, standby, along: Object.keys(targets).filter((it) => it !== name) };
  }

  /** Returns what went wrong. */
  async #thereAndBack({ home, standby }: Way, signal: AbortSignal): Promise<string[]> {
    const { package: name, stayMs } = this.#order;
    this.#onProgress(`${name} goes to ${standby}`);
    const there = await move(this.#site, name, home, standby);
    if ('trouble' in there) return [there.trouble];
    this.#legs.push(there.leg);
    this.#onProgress(`${name} stays on ${standby} for ${showDuration(stayMs)}`);
    await this.#site.sleep(stayMs, signal);
    const status = await this.#site.status();
    // Where a fault or an operator has put it meanwhile, it is left.
    if (holderOf(status, name) !== standby || packageIn(status, name)?.epoch !== there.epoch)
      return [`${name} did not keep running on ${standby}`];
    const troubles = [...(signal.aborted ? ['it was called off'] : []), ...alarmsIn(status)];
    this.#hasStandbyServed = true;
    this.#onProgress(`${name} goes back to ${home}`);
    const back = await move(this.#site, name, standby, home);
    if ('trouble' in back) return [...troubles, back.trouble];
    this.#legs.push(back.leg);
    return troubles;
  }

  /**
   * After a move that failed the cluster finds the package a node by itself, and the verdict waits to say which. But a program that
   * ends with exit code 1 has its package disabled, and then no node takes it. The drill has brought that about, so it starts the
   * package on `proven`, where it ran well a moment ago. Returns what there is to say.
   */
  async #seeServed(proven: string): Promise<string[]> {
    const { package: name, withinMs } = this.#order;
    const said: string[] = [];
    for (let waitedMs = 0; ; waitedMs += LOOK_EACH_MS) {
      const status = await this.#site.status();
      if (holderOf(status, name) !== null || waitedMs >= withinMs + RECOVERY_MS)
        return [...said, whereabouts(status, name)];
      const one = packageIn(status, name);
      if (one?.state === 'failed' && !one.enabled && said.length === 0) said.push(await this.#revive(proven));
      await this.#site.sleep(LOOK_EACH_MS);
    }
  }

  async #revive(node: string): Promise<string> {
    const { package: name } = this.#order;
    const started = await this.#site.ask({ ask: 'package-start', package: name, to: node });
    const { ok, text } = started.ok ? await this.#site.ask({ ask: 'package-enable', package: name }) : started;
    return ok ? `the drill has started it on ${node} and enabled it again` : `it did not start on ${node}: ${text}`;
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
