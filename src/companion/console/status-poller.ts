/**
 * Polls batond for its status: often while the console has viewers, rarely otherwise, and soon after each new event. It
 * also finds the suspected faults on a network that is in light polling. Full polling ends once the fault is located,
 * but the web console must keep showing it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nicsBySwitch, nicsByNetwork, fullPollWindowMs } from '../../render/text/full-polling.js';
import { locateFaults, type SuspectedFault } from '../../render/text/fault-location.js';
import { connectivityByNetwork, type NetworkConnectivity } from '../../render/text/connectivity.js';
import type { DaemonStatus, JournalLine } from '../../client/document.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import type { CompanionContext } from '../service.js';
import { inferWiring, type ConnectivityEntry } from '../../simulation/what-if/wiring.js';
import { nicStateClause } from '../../render/events/states.js';
import type { NodeStatus } from '../../core/status.js';
import { PeerPoller } from './peer-poller.js';
import { lastFailover, type ConsoleSnapshot, nicHealthAndReason } from './snapshot.js';
import { observedSwitches, SwitchMap } from './switch-map.js';
import { EventHistory } from './event-history.js';
import type { ConsoleErrorAlarmAggregator } from './combined-alarm.js';

/**
 * `eachMs` is the interval between polls, and `afterLineMs` is the delay between a new event and the poll that it
 * triggers.
 */
const PACE_WITH_VIEWERS = { eachMs: 400, afterLineMs: 40 };
const PACE_WITHOUT_VIEWERS = { eachMs: 10_000, afterLineMs: 1000 };
const SILENT_AFTER_MS = 1500;
/**
 * How long a network's NICs must stay split into groups that cannot reach each other before the split counts as real,
 * rather than as an accident of one measurement.
 */
const SPLIT_CONFIRM_MS = 1000;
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
  readonly #switchMap = new SwitchMap();
  #pace = PACE_WITHOUT_VIEWERS;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = Infinity;
  #isPolling = false;
  /**
   * For each network, the time since which all its NICs have been testing each other at the fast rate (full polling),
   * and the time since which they have been split into groups that cannot reach each other.
   */
  readonly #fullSince = new Map<string, number>();
  readonly #splitSince = new Map<string, number>();
  /**
   * For each network, which NICs could reach each other during the last failure of a link between switches. Only such a
   * failure reveals which NICs share a switch.
   */
  readonly #splitMatrices = new Map<string, ConnectivityEntry[]>();

  constructor(context: CompanionContext, problems: ConsoleErrorAlarmAggregator) {
    this.#context = context;
    this.#problems = problems;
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
    clearTimeout(silenceTimer);
    this.#isPolling = false;
    const isApplied = daemon !== null && this.#problems.attempt('status', () => this.#applyStatus(daemon));
    this.#publish(!isApplied);
    this.#schedulePoll(this.#pace.eachMs);
  }

  #publish(isSilent: boolean): void {
    this.isSilent = isSilent;
    this.notifyChange();
  }

  #applyStatus(daemon: DaemonStatus): void {
    const { cluster } = this.#context;
    this.past.addStatusChanges(daemon.status);
    const judged = connectivityByNetwork(daemon, nicsByNetwork(cluster), nicsBySwitch(cluster)).map((matrix) =>
      this.#assessMatrix(matrix, daemon),
    );
    const cables = this.#switchMap.update(daemon.status);
    const switches = observedSwitches(cluster, cables);
    const wiring = inferWiring({ ...cluster, switches }, [...this.#splitMatrices.values()].flat());
    if (this.#pace === PACE_WITH_VIEWERS) this.#peerPoller.pollDuePeers(daemon.status);
    const accounts = this.#peerPoller.currentReports(daemon.status);
    const failover = lastFailover(this.past.all);
    this.sight = { cluster, daemon, wallMs: Date.now(), wiring, cables, matrices: judged, accounts, failover };
  }

  /**
   * Decides which faults to show for a network, from the matrix of which NIC receives which. An empty cell indicates a
   * fault only after all NICs have tested each other (full polling) for a whole measurement window.
   */
  #assessMatrix(matrix: NetworkConnectivity, { status }: DaemonStatus): NetworkConnectivity {
    const lastedMs = (since: Map<string, number>, holds: boolean): number => {
      if (!holds) since.delete(matrix.net);
      else if (!since.has(matrix.net)) since.set(matrix.net, status.now);
      return status.now - (since.get(matrix.net) ?? Infinity);
    };
    const isWindowComplete =
      lastedMs(this.#fullSince, matrix.polling === 'full') >= fullPollWindowMs(this.#context.cluster.timing);
    const split = suspectedTrunkFaults(matrix, status);
    // Treat the network as split between switches only if all nodes are online. If one is offline, a firewall could
    // also be the cause.
    const isSplit = split.length > 0 && status.peers.every(({ node }) => isNodeOnline(status, node));
    if (lastedMs(this.#splitSince, isSplit) >= SPLIT_CONFIRM_MS) this.#splitMatrices.set(matrix.net, matrix.heard);
    if (isWindowComplete) return matrix;
    // After a link between switches fails, every NIC on both sides keeps sending test frames, so the matrix is complete
    // and can be used to locate the fault.
    if (isSplit) return { ...matrix, polling: 'full', suspicions: locateFaults(matrix.nics, matrix.heard) };
    return { ...matrix, polling: 'light', suspicions: [...split, ...suspectedNodeAndNicFaults(matrix.nics, status)] };
  }
}

/** Returns the health of a NIC and its reason. `name` has the form `node/nic`. */
function nicHealth(name: string, status: NodeStatus): { health: string; reason: string } {
  const [node = '', nic = ''] = name.split('/');
  const [health = '', reason = ''] = nicHealthAndReason(status, node, nic).split(' ');
  return { health, reason };
}

/**
 * Returns the suspected faults of links between switches. NICs that fall into groups with no contact count as such a
 * fault only if some NIC's own health state says that it is cut off.
 */
function suspectedTrunkFaults({ nics, heard }: NetworkConnectivity, status: NodeStatus): SuspectedFault[] {
  if (!nics.some((name) => /^(?:split|unreachable)$/.test(nicHealth(name, status).reason))) return [];
  return locateFaults(nics, heard).filter(({ what }) => what === 'trunk');
}

/** Returns a suspected fault for each node that is offline and each NIC that is down. */
function suspectedNodeAndNicFaults(nics: readonly string[], status: NodeStatus): SuspectedFault[] {
  const lost = status.peers.flatMap(({ node }): SuspectedFault[] => {
    const theirs = nics.filter((nic) => nic.startsWith(`${node}/`));
    if (theirs.length === 0 || isNodeOnline(status, node)) return [];
    return [
      {
        what: 'node',
        nics: theirs,
        text: `No frames arrive from ${node}. The node is powered off, stopped or disconnected.`,
      },
    ];
  });
  const down = nics.flatMap((name): SuspectedFault[] => {
    const { health, reason } = nicHealth(name, status);
    const what = reason === 'deaf' || reason === 'mute' ? reason : 'silent';
    return health === 'down' ? [{ what, nics: [name], text: `${name} is ${nicStateClause(`down ${reason}`)}.` }] : [];
  });
  return [...lost, ...down];
}
