/** What has happened: this node's journal, and what its status told of the others. All times are those of the daemon that runs now. */
import type { JournalLine } from '../client/document.js';
import type { Told } from '../drill/picture/absence.js';
import { standingOf } from '../drill/replay/standing.js';
import type { NodeStatus } from '../status.js';
import { sightings } from './sightings.js';

export type Happening = Told & { id: number; time?: string };

/** As many as batond keeps. */
const KEPT = 5000;
const DROPPED_AT_ONCE = 1000;

export class Past {
  #all: Happening[] = [];
  #count = 0;
  #trimAt = KEPT + DROPPED_AT_ONCE;
  #status: NodeStatus | null = null;

  /** Rises with each happening. */
  get version(): number {
    return this.#count;
  }

  /** The oldest first. */
  get all(): readonly Happening[] {
    return this.#all;
  }

  takeLine(line: JournalLine): void {
    // An earlier daemon may have had another monotonic clock, so only the wall clock tells how long before this one it wrote.
    if (line.event === 'node-started') {
      const startMs = Date.parse(line.time);
      for (const one of this.#all)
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
    const place = this.#all.findLastIndex(isBefore) + 1;
    this.#all.splice(place, 0, { ...told, id: ++this.#count });
    if (this.#all.length >= this.#trimAt) this.#trim();
  }

  /** Of the oldest lines the last one on each subject stays, for it says in what state a lane begins. */
  #trim(): void {
    const old = this.#all.slice(0, -KEPT);
    const last = new Set(new Map(old.map((one) => [subjectOf(one), one])).values());
    this.#all = [...old.filter((one) => last.has(one)), ...this.#all.slice(-KEPT)];
    this.#trimAt = this.#all.length + DROPPED_AT_ONCE;
  }
}

function subjectOf({ node, event, net, nic, address, peer, package: name, cause }: Told): string {
  return [node, event, net, nic, address, peer, name, event.startsWith('alarm') ? cause : ''].join(' ');
}
