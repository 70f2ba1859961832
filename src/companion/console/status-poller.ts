/** Polls batond for its status: often while the console has viewers, rarely otherwise, and soon after each new event. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { DaemonStatus, JournalLine } from '../../core/reporting/daemon-status.js';
import { RecentUptime, type RecentPeriods } from '../../uptime/recent.js';
import type { CompanionContext } from '../service.js';
import type { ConsoleErrorAlarmAggregator } from './combined-alarm.js';
import { EventHistory } from './event-history.js';
import { PeerPoller } from './peer-poller.js';
import { lastFailover, type ConsoleSnapshot } from './snapshot.js';
import { networkSnapshot } from './wiring.js';

/**
 * `eachMs` is the interval between polls, and `afterLineMs` is the delay between a new event and the poll that it
 * triggers.
 */
const PACE_WITH_VIEWERS = { eachMs: 400, afterLineMs: 40 };
const PACE_WITHOUT_VIEWERS = { eachMs: 10_000, afterLineMs: 1000 };
const SILENT_AFTER_MS = 1500;
const FOLLOW_RETRY_MS = 2000;

/**
 * Keeps the console's snapshot of the cluster up to date. It runs on timers, where an exception would end the whole
 * companion process, so a failure raises the alarm and polling continues.
 */
export class StatusPoller {
  readonly past = new EventHistory();
  /** The latest snapshot, or null before the first poll. */
  sight: ConsoleSnapshot | null = null;
  /** Whether batond failed to answer the last status request. */
  isSilent = false;
  onChange = (): void => {};
  readonly #context: CompanionContext;
  readonly #problems: ConsoleErrorAlarmAggregator;
  readonly #peerPoller: PeerPoller;
  readonly #uptime: RecentUptime;
  #pace = PACE_WITHOUT_VIEWERS;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = Infinity;
  #isPolling = false;

  constructor(context: CompanionContext, problems: ConsoleErrorAlarmAggregator) {
    this.#context = context;
    this.#problems = problems;
    this.#uptime = new RecentUptime(context.stateDir);
    this.#peerPoller = new PeerPoller(context, this.past);
  }

  /** Starts polling, which continues until the context's signal is aborted. */
  start(): void {
    this.#context.signal.addEventListener('abort', () => clearTimeout(this.#timer));
    void this.#followEvents();
    this.#schedulePoll(0);
  }

  setHasViewers(hasViewers: boolean): void {
    this.#pace = hasViewers ? PACE_WITH_VIEWERS : PACE_WITHOUT_VIEWERS;
    if (hasViewers) this.#schedulePoll(0);
  }

  /**
   * Has the console rendered and sent to its viewers. If that fails, no update is sent, and the browser reports that it
   * is disconnected.
   */
  notifyChange(): void {
    this.#problems.attempt('drawing', () => this.onChange());
  }

  async #followEvents(): Promise<void> {
    const { control, signal } = this.#context;
    let after: JournalLine | undefined;
    while (!signal.aborted) {
      try {
        for await (const line of control.events({ follow: true, ...(after && { after }) })) {
          if (signal.aborted) return;
          after = line;
          this.#problems.attempt('journal', () => this.past.addLogLine(line));
          this.#schedulePoll(this.#pace.afterLineMs);
        }
        return;
      } catch (error) {
        this.#problems.fail('journal', error);
        await sleep(FOLLOW_RETRY_MS, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  /** Schedules a poll in `ms` milliseconds, unless one is already due earlier. */
  #schedulePoll(ms: number): void {
    if (this.#context.signal.aborted || performance.now() + ms >= this.#dueAt) return;
    this.#dueAt = performance.now() + ms;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#poll(), ms);
  }

  async #poll(): Promise<void> {
    this.#dueAt = Infinity;
    if (this.#isPolling) return;
    this.#isPolling = true;
    const silenceTimer = setTimeout(() => this.#publish(true), SILENT_AFTER_MS);
    const daemon = await this.#context.control.status().catch(() => null);
    const wallMs = Date.now();
    clearTimeout(silenceTimer);
    const hasViewers = this.#pace === PACE_WITH_VIEWERS;
    const periods = daemon !== null && hasViewers ? await this.#uptime.read(daemon) : new Map();
    this.#isPolling = false;
    const isApplied =
      daemon !== null && this.#problems.attempt('status', () => this.#applyStatus(daemon, wallMs, periods));
    this.#publish(!isApplied);
    this.#schedulePoll(this.#pace.eachMs);
  }

  #publish(isSilent: boolean): void {
    this.isSilent = isSilent;
    this.notifyChange();
  }

  #applyStatus(daemon: DaemonStatus, wallMs: number, periods: RecentPeriods): void {
    const { cluster } = this.#context;
    this.past.addStatusChanges(daemon.status);
    if (this.#pace === PACE_WITH_VIEWERS) this.#peerPoller.pollDuePeers(daemon.status);
    this.sight = {
      cluster,
      daemon,
      wallMs,
      periods,
      ...networkSnapshot(cluster, daemon),
      accounts: this.#peerPoller.currentReports(daemon.status),
      failover: lastFailover(this.past.all, periods),
    };
  }
}
