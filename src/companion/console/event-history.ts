/**
 * Keeps the event history of the web console: this node's event log, the changes on other nodes that its status showed,
 * and the events that those nodes reported. All times are on the clock of the daemon that currently runs on this node.
 */

import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { NodeStatus } from '../../core/status.js';
import type { NodeLogEntry } from '../../render/charts/node-history.js';
import { statusToInitialEvents } from '../../simulation/replay/initial-events.js';
import { MAX_EVENTS_PER_PEER } from './peer-protocol.js';
import { eventsFromStatusChange } from './status-events.js';

export type HistoryEvent = NodeLogEntry & { id: number; time?: string };

/** The history keeps as many events as batond does. */
const MAX_EVENTS = 5000;
const TRIM_BATCH = 1000;
/**
 * The maximum delay between an event and its appearance in the status. While the console has no viewers, the status is
 * polled only every 10 s.
 */
const SAME_EVENT_WINDOW_MS = 12_000;

export class EventHistory {
  #own: HistoryEvent[] = [];
  /**
   * The events of each other node. They are stored separately, so that a flood from one node cannot displace the
   * history of another.
   */
  readonly #others = new Map<string, HistoryEvent[]>();
  #merged: HistoryEvent[] | null = null;
  #count = 0;
  #trimAt = MAX_EVENTS + TRIM_BATCH;
  #status: NodeStatus | null = null;

  /** A counter that increases with each event. */
  get version(): number {
    return this.#count;
  }

  /** The events that this node has observed itself, oldest first. */
  get own(): readonly HistoryEvent[] {
    return this.#own;
  }

  /** The events of this node and all other nodes, oldest first. */
  get all(): readonly HistoryEvent[] {
    return (this.#merged ??= mergeEvents(this.#own, [...this.#others.values()].flat()));
  }

  /**
   * Adds events that another node reported. If `replacesAll` is set, they replace everything that the node reported
   * before.
   */
  addPeerEvents(node: string, lines: readonly NodeLogEntry[], replacesAll: boolean): void {
    if (lines.length === 0) return;
    const previous = replacesAll ? [] : (this.#others.get(node) ?? []);
    // The timestamps of each batch of events were converted to the local clock separately. Keep the new ones no earlier
    // than the last stored event, so that the order is preserved.
    const earliest = previous.at(-1)?.at ?? -Infinity;
    const added = lines.map((line) => ({ ...line, node, at: Math.max(line.at, earliest), id: ++this.#count }));
    this.#others.set(node, [...previous, ...added].slice(-MAX_EVENTS_PER_PEER));
    this.#merged = null;
  }

  addLogLine(line: JournalLine): void {
    // The daemon that ran before this start may have had a different monotonic clock, so use the wall clock to position
    // its events before the start.
    if (line.event === 'node-started') {
      const startMs = Date.parse(line.time);
      for (const historyEvent of this.#own) {
        if (historyEvent.time !== undefined) {
          historyEvent.at = line.at - Math.max(0, startMs - Date.parse(historyEvent.time) || 0);
        }
      }
    }
    this.#add(line);
  }

  addStatusChanges(status: NodeStatus): void {
    // On the first status, add an event for each current state, because the event log may not reach back to when that
    // state began. Alarms are omitted, because the events that later clear them would not match these entries.
    if (this.#status === null) {
      for (const entry of statusToInitialEvents(status)) {
        if (entry.event !== 'alarm-raised') this.#add({ ...entry, node: status.node });
      }
    }
    for (const entry of eventsFromStatusChange(this.#status, status)) this.#add(entry);
    this.#status = status;
  }

  #add(entry: NodeLogEntry & { time?: string }): void {
    // Event log lines keep their order relative to each other, regardless of their timestamps.
    const isBefore = (historyEvent: HistoryEvent): boolean =>
      historyEvent.at <= entry.at || (historyEvent.time !== undefined && entry.time !== undefined);
    const place = this.#own.findLastIndex(isBefore) + 1;
    this.#own.splice(place, 0, { ...entry, id: ++this.#count });
    this.#merged = null;
    if (this.#own.length >= this.#trimAt) this.#trim();
  }

  /**
   * Drops the oldest events. The last one about each subject is kept, because it gives the initial state of that
   * subject's timeline lane.
   */
  #trim(): void {
    const old = this.#own.slice(0, -MAX_EVENTS);
    const last = new Set(new Map(old.map((one) => [subjectKey(one), one])).values());
    this.#own = [...old.filter((one) => last.has(one)), ...this.#own.slice(-MAX_EVENTS)];
    this.#trimAt = this.#own.length + TRIM_BATCH;
  }
}

/**
 * Merges local and remote events. If a node reported an event about its own NIC, that event replaces the one that this
 * node derived from heartbeats, because it has the exact time and the evidence.
 */
function mergeEvents(own: readonly HistoryEvent[], others: readonly HistoryEvent[]): HistoryEvent[] {
  const onNics = others.filter(({ event }) => event === 'nic-health');
  const isSuperseded = ({ event, node, nic, to, at, time }: HistoryEvent): boolean =>
    event === 'nic-health' &&
    time === undefined &&
    onNics.some(
      (one) => one.node === node && one.nic === nic && one.to === to && Math.abs(at - one.at) < SAME_EVENT_WINDOW_MS,
    );
  return [...own.filter((one) => !isSuperseded(one)), ...others].sort((a, b) => a.at - b.at);
}

function subjectKey({ node, event, net, nic, address, peer, package: name, cause }: NodeLogEntry): string {
  return [node, event, net, nic, address, peer, name, event.startsWith('alarm') ? cause : ''].join(' ');
}
