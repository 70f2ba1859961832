/**
 * What has happened: this node's journal, what its status told of the others, and their own lines. All times are those of the daemon
 * that runs here now.
 */
import type { JournalLine } from '../client/document.js';
import type { Told } from '../drill/picture/absence.js';
import { standingOf } from '../drill/replay/standing.js';
import type { NodeStatus } from '../status.js';
import { NEWS_MAX } from './news.js';
import { sightings } from './sightings.js';

export type Happening = Told & { id: number; time?: string };

/** As many as batond keeps. */
const KEPT = 5000;
const DROPPED_AT_ONCE = 1000;
/** While nobody watches, the status is looked at each 10 s. */
const SIGHTED_WITHIN_MS = 12_000;

export class Past {
  #own: Happening[] = [];
  /** Node → its lines. They are kept apart, so that no node's flood drives out the past of another. */
  readonly #others = new Map<string, Happening[]>();
  #merged: Happening[] | null = null;
  #count = 0;
  #trimAt = KEPT + DROPPED_AT_ONCE;
  #status: NodeStatus | null = null;

  /** Rises with each happening. */
  get version(): number {
    return this.#count;
  }

  /** What this node has seen by itself, the oldest first. */
  get own(): readonly Happening[] {
    return this.#own;
  }

  /** With the lines of the others, the oldest first. */
  get all(): readonly Happening[] {
    return (this.#merged ??= merged(this.#own, [...this.#others.values()].flat()));
  }

  /** `isAnew`: they stand for all that this node has told before. */
  takeNews(node: string, lines: readonly Told[], isAnew: boolean): void {
    if (lines.length === 0) return;
    const former = isAnew ? [] : (this.#others.get(node) ?? []);
    // Each batch was set to this clock by itself, which must not change their order.
    const earliest = former.at(-1)?.at ?? -Infinity;
    const news = lines.map((line) => ({ ...line, node, at: Math.max(line.at, earliest), id: ++this.#count }));
    this.#others.set(node, [...former, ...news].slice(-NEWS_MAX));
    this.#merged = null;
  }

  takeLine(line: JournalLine): void {
    // An earlier daemon may have had another monotonic clock, so only the wall clock tells how long before this one it wrote.
    if (line.event === 'node-started') {
      const startMs = Date.parse(line.time);
      for (const one of this.#own)
        if (one.time !== undefined) one.at = line.at - Math.max(0, startMs - Date.parse(one.time) || 0);
    }
    this.#add(line);
  }

  takeStatus(status: NodeStatus): void {
    // The journal may not reach back to where each state began. Alarms are left out, for their ends would not match them.
    if (this.#status === null)
      for (const entry of standingOf(status))
        if (entry.event !== 'alarm-raised') this.#add({ ...entry, node: status.node });
    for (const told of sightings(this.#status, status)) this.#add(told);
    this.#status = status;
  }

  #add(told: Told & { time?: string }): void {
    // Lines of the journal keep their order among themselves, whatever their clocks said.
    const isBefore = (one: Happening): boolean =>
      one.at <= told.at || (one.time !== undefined && told.time !== undefined);
    const place = this.#own.findLastIndex(isBefore) + 1;
    this.#own.splice(place, 0, { ...told, id: ++this.#count });
    this.#merged = null;
    if (this.#own.length >= this.#trimAt) this.#trim();
  }

  /** Of the oldest lines the last one on each subject stays, for it says in what state a lane begins. */
  #trim(): void {
    const old = this.#own.slice(0, -KEPT);
    const last = new Set(new Map(old.map((one) => [subjectOf(one), one])).values());
    this.#own = [...old.filter((one) => last.has(one)), ...this.#own.slice(-KEPT)];
    this.#trimAt = this.#own.length + DROPPED_AT_ONCE;
  }
}

/** A node's own word on its NIC has the exact time and the evidence, so it takes the place of what the heartbeats showed. */
function merged(own: readonly Happening[], others: readonly Happening[]): Happening[] {
  const onNics = others.filter(({ event }) => event === 'nic-health');
  const isToldBetter = ({ event, node, nic, to, at, time }: Happening): boolean =>
    event === 'nic-health' &&
    time === undefined &&
    onNics.some(
      (one) => one.node === node && one.nic === nic && one.to === to && Math.abs(at - one.at) < SIGHTED_WITHIN_MS,
    );
  return [...own.filter((one) => !isToldBetter(one)), ...others].sort((a, b) => a.at - b.at);
}

function subjectOf({ node, event, net, nic, address, peer, package: name, cause }: Told): string {
  return [node, event, net, nic, address, peer, name, event.startsWith('alarm') ? cause : ''].join(' ');
}
