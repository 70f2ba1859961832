/**
 * Tickles the connections in the lists of packages that this node has taken over. Each page is tickled in several
 * rounds, and a page that arrives late gets its own rounds.
 */

import { localAddressKey, type ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import type { TickleResult } from '../../../drivers/linux/connections/tickle.js';
import type { Ms } from '../../base/time.js';
import { decodeEntries } from './list-datagram.js';
import type { ReceivedLists, StoredPage } from './received-lists.js';
import type { ResetPackage, TicklePhase } from './reset-conditions.js';

/** The pause before each repetition. Linux answers at most one such segment per connection in 500 ms. */
const REPEAT_PAUSES_MS: readonly Ms[] = [600, 1500, 4000];
/** A provider's network may follow its API with a delay, so the repetitions continue for a minute. */
const PROVIDER_REPEAT_PAUSES_MS: readonly Ms[] = [...REPEAT_PAUSES_MS, 8000, 16_000, 32_000];
/** This many connections are tickled at once, with a pause after them in which the engine does its other work. */
const CONNECTIONS_AT_ONCE = 32;
const SLICE_PAUSE_MS: Ms = 2;
/** For this long after the last round, a late list of the same takeover does not tickle the same connections again. */
const REMEMBER_FOR_MS: Ms = 60_000;

export interface TicklerOptions {
  now: () => Ms;
  /** Returns a value that identifies the package's current placement on this node. */
  epochOf: (name: string) => string;
  /** Sends the segments for some connections. It must not reject. */
  tickle: (keys: readonly ConnectionKey[], phase: TicklePhase) => Promise<TickleResult>;
  /** Reports how many connections have been tickled since the last report, and for how many every round has failed. */
  report: (name: string, count: number, unsent: number) => void;
}

interface Takeover {
  pkg: ResetPackage;
  phase: TicklePhase;
  epoch: string;
  pages: WeakSet<StoredPage>;
  /** The connections that have had their first round, which keeps overlapping lists from doubling the work. */
  tickled: Set<ConnectionKey>;
  /** The connections for which a tickle has left this node, and those for which every attempt has failed. */
  sent: Set<ConnectionKey>;
  unsent: Set<ConnectionKey>;
  reported: number;
  /** The number of this takeover's slices in the queues. */
  slices: number;
}

interface Slice {
  takeover: Takeover;
  /** A page is decoded only when its turn comes. */
  keys: ConnectionKey[] | StoredPage;
  dueAt: Ms;
}

export class Tickler {
  readonly #lists: ReceivedLists;
  readonly #options: TicklerOptions;
  readonly #takeovers = new Map<string, Takeover>();
  readonly #ended = new Map<string, Takeover>();
  /** The slices that wait for each round, in the order in which they are due. */
  readonly #rounds: Slice[][] = [[], ...PROVIDER_REPEAT_PAUSES_MS.map(() => [])];
  #timer: NodeJS.Timeout | undefined;
  /** This is infinite while tickles are being sent. */
  #restUntil: Ms = 0;

  constructor(lists: ReceivedLists, options: TicklerOptions) {
    this.#lists = lists;
    this.#options = options;
  }

  /**
   * Sets the packages that may be tickled now, and queues their new pages. The rounds of any other package or phase
   * stop. Its lists are kept for another attempt unless tickles have been reported.
   */
  update(packages: ReadonlyMap<ResetPackage, TicklePhase>): void {
    if (packages.size === 0 && this.#takeovers.size === 0) return;
    const phases = new Map([...packages].map(([{ name }, phase]) => [name, phase]));
    for (const [name, takeover] of this.#takeovers) {
      if (phases.get(name) === takeover.phase) continue;
      if (takeover.reported > 0) this.#end(takeover);
      else this.#report(takeover, true);
      this.#takeovers.delete(name);
    }
    for (const [pkg, phase] of packages) {
      const takeover = this.#takeovers.get(pkg.name) ?? this.#begin(pkg, phase);
      for (const page of this.#lists.pagesOf(pkg.name)) {
        if (!takeover.pages.has(page)) this.#enqueue(0, { takeover, keys: page, dueAt: 0 });
        takeover.pages.add(page);
      }
    }
    this.#schedule();
  }

  #begin(pkg: ResetPackage, phase: TicklePhase): Takeover {
    const epoch = this.#options.epochOf(pkg.name);
    const ended = this.#ended.get(pkg.name);
    const { tickled, sent } =
      ended?.epoch === epoch && phase === 'complete'
        ? ended
        : { tickled: new Set<ConnectionKey>(), sent: new Set<ConnectionKey>() };
    const progress = { tickled, sent, unsent: new Set<ConnectionKey>(), reported: sent.size, slices: 0 };
    const takeover = { pkg, phase, epoch, pages: new WeakSet(), ...progress };
    this.#takeovers.set(pkg.name, takeover);
    return takeover;
  }

  #enqueue(round: number, slice: Slice): void {
    this.#rounds[round]!.push(slice);
    slice.takeover.slices++;
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const dueAt = Math.max(this.#restUntil, Math.min(...this.#rounds.map(([first]) => first?.dueAt ?? Infinity)));
    if (dueAt < Infinity) {
      this.#timer = setTimeout(() => void this.#run(), Math.max(0, dueAt - this.#options.now())).unref();
    }
  }

  async #run(): Promise<void> {
    const now = this.#options.now();
    this.#restUntil = Infinity;
    let work = 0;
    for (const [round, queue] of this.#rounds.entries()) {
      while (work < CONNECTIONS_AT_ONCE && queue.length > 0 && queue[0]!.dueAt <= now) {
        work += 1 + (await this.#runSlice(now, round, queue.shift()!));
      }
    }
    this.#restUntil = this.#options.now() + SLICE_PAUSE_MS;
    this.#schedule();
  }

  /** Returns the number of connections that were tickled. */
  async #runSlice(now: Ms, round: number, { takeover, keys }: Slice): Promise<number> {
    const { pkg, phase, tickled } = takeover;
    if (this.#takeovers.get(pkg.name) !== takeover) return 0;
    const all = Array.isArray(keys) ? keys : decodeEntries(keys.entries);
    const due = round > 0 ? all : all.filter((key) => !tickled.has(key) && pkg.addressKeys.has(localAddressKey(key)));
    const rest = due.splice(CONNECTIONS_AT_ONCE);
    if (rest.length > 0) {
      this.#rounds[0]!.unshift({ takeover, keys: rest, dueAt: 0 });
      takeover.slices++;
    }
    // The report waits for the second round, so that it includes the final list of a planned move.
    if (round === 1 && this.#rounds[0]!.length === 0) this.#report(takeover, false);
    if (due.length > 0) {
      for (const key of due) tickled.add(key);
      const { sent, unsent } = await this.#options.tickle(due, phase);
      if (this.#takeovers.get(pkg.name) !== takeover) return due.length;
      for (const key of unsent) if (!takeover.sent.has(key)) takeover.unsent.add(key);
      for (const key of sent) {
        takeover.sent.add(key);
        takeover.unsent.delete(key);
      }
      const pauseMs = (pkg.hasProvider ? PROVIDER_REPEAT_PAUSES_MS : REPEAT_PAUSES_MS)[round];
      if (pauseMs !== undefined) this.#enqueue(round + 1, { takeover, keys: due, dueAt: now + pauseMs });
    }
    // An earlier phase leaves the lists for the next one.
    if (--takeover.slices === 0 && phase === 'complete') this.#end(takeover);
    return due.length;
  }

  #end(takeover: Takeover): void {
    const { name } = takeover.pkg;
    this.#report(takeover, true);
    this.#takeovers.delete(name);
    this.#ended.set(name, takeover);
    setTimeout(() => this.#ended.get(name) === takeover && this.#ended.delete(name), REMEMBER_FOR_MS).unref();
    // A page that has arrived since the last update still needs its rounds.
    if (this.#lists.pagesOf(name).every((page) => takeover.pages.has(page))) this.#lists.discard(name);
  }

  #report(takeover: Takeover, isLast: boolean): void {
    if (takeover.phase !== 'complete') return;
    const count = takeover.sent.size - takeover.reported;
    const unsent = isLast ? takeover.unsent.size : 0;
    takeover.reported = takeover.sent.size;
    if (count + unsent > 0) this.#options.report(takeover.pkg.name, count, unsent);
  }
}
