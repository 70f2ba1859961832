/**
 * Performs `watch-clients`. Once a second, it brings the kernel's rules up to date, reads them, and reports any news.
 * The action itself only records the request, so it adds nothing to a failover. Native threads make the system calls.
 */

import { nextBackOffMs } from '../../../src/base/back-off.js';
import type { Ms } from '../../../src/base/time.js';
import {
  EPHEMERAL_PORT_MIN,
  type PortReading,
  type ProbeAction,
  type ProbeInput,
  type ServicePort,
} from '../../../src/core/io/probe-io.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { isListening, readListeners, type Listeners } from './listeners.js';
import { decodePortKey, encodePortKey, type PortKey } from './port-key.js';
import type { ClientRulePort } from './rule-writer.js';
import { NO_TRAFFIC, TrafficReader, type PortTraffic } from './traffic-reader.js';

type WatchAction = Extract<ProbeAction, { kind: 'watch-clients' }>;

const READING_MS: Ms = 1000;
/** The interval at which listeners are read while no client is refused. */
const LISTENERS_MS: Ms = 5000;
/** For this long after a request, listeners are read every time, because many services bind when the address arrives. */
const SETTLING_MS: Ms = 10_000;
const RETRY_MAX_MS: Ms = 600_000;
const REQUESTED_MAX = 4096;
/** The limits of the ports that are counted without a request, which cannot displace the requested ones. */
const DISCOVERED = { max: 256, perAddress: 16, forMs: 60_000 };

interface WatchedPort {
  port: ServicePort;
  /** The time from which the kernel counts the port, or null before that. */
  countedSince: Ms | null;
  /** When a port that was not requested is dropped. It is null for a requested port. */
  until: Ms | null;
  /** The listener in the last report. It is undefined if the port has not been reported. */
  reportedListener?: boolean | null;
}

export class ClientWatcher {
  readonly #rules: ClientRulePort | undefined;
  readonly #take: (input: ProbeInput) => void;
  #reader: TrafficReader | undefined;
  #timer: NodeJS.Timeout | undefined;
  #request: WatchAction | null = null;
  #addresses: ReadonlySet<string> = new Set();
  #ignored: readonly string[] = [];
  #unlistedNics: readonly string[] = [];
  #ports = new Map<PortKey, WatchedPort>();
  #listeners: Listeners = {};
  #listenersAt: Ms = -Infinity;
  #requestedAt: Ms = 0;
  /** The time from which the attempts of other nodes are reported, or null if they are not. */
  #probedSince: Ms | null = null;
  #isOff = false;
  #isWritten = false;
  #isModuleLoaded = false;
  #isCounting = false;
  #isReading = false;
  #retry = { at: 0, afterMs: 0 };

  /** Without `rules`, the node has no gate, and only listeners are reported. */
  constructor(rules: ClientRulePort | undefined, take: (input: ProbeInput) => void) {
    this.#rules = rules;
    this.#take = take;
  }

  watch(action: WatchAction): void {
    this.#request = action;
    this.#probedSince = action.reportsProbed ? (this.#probedSince ?? monotonicMs()) : null;
    this.#timer ??= setInterval(() => void this.#readUnlessBusy(), READING_MS);
  }

  /** The reader's socket stays open, because closing it can block while a firewall reloads. */
  close(): void {
    clearInterval(this.#timer);
  }

  async #readUnlessBusy(): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    await this.#read();
    this.#isReading = false;
  }

  async #read(): Promise<void> {
    const request = this.#request;
    this.#request = null;
    if (request !== null) this.#adopt(request);
    const counted = await this.#count();
    const traffic = counted ?? new Map<PortKey, PortTraffic>();
    const unwatched = [...traffic.keys()]
      .filter((key) => !this.#ports.has(key))
      .map(decodePortKey)
      .filter(({ address }) => this.#addresses.has(address));
    const hasListeners = await this.#readListenersIfDue(traffic, unwatched);
    const ports: PortReading[] = [];
    for (const key of hasListeners ? this.#ports.keys() : traffic.keys()) {
      const watched = this.#ports.get(key);
      const reading = watched && this.#newsOf(watched, traffic.get(key));
      if (reading) ports.push(reading);
    }
    if (hasListeners) this.#discover(unwatched);
    const isCounting = counted !== null;
    const probed = isCounting ? await this.#readProbed() : [];
    const hasNews = request !== null || ports.length + probed.length > 0 || isCounting !== this.#isCounting;
    this.#isCounting = isCounting;
    if (hasNews) this.#take({ kind: 'clients-counted', isCounting, ports, ...(probed.length > 0 && { probed }) });
  }

  async #readProbed(): Promise<ServicePort[]> {
    if (this.#probedSince === null) return [];
    // The next reading of the counters meets the same error, and reports it.
    const keys = await this.#reader!.readProbed(this.#probedSince).catch(() => []);
    return keys.map(decodePortKey);
  }

  #adopt({ addresses, ports, ignored, unlistedNics = [], isOff }: WatchAction): void {
    this.#isOff = isOff === true;
    const before = this.#isOff ? new Map<PortKey, WatchedPort>() : this.#ports;
    this.#addresses = new Set(addresses);
    this.#ignored = ignored;
    this.#unlistedNics = unlistedNics;
    this.#ports = new Map();
    for (const { address, protocol, port: number } of ports.slice(0, REQUESTED_MAX)) {
      const port = { address, protocol, port: number };
      const key = encodePortKey(port);
      this.#ports.set(key, { port, countedSince: before.get(key)?.countedSince ?? null, until: null });
    }
    for (const [key, watched] of before) {
      if (watched.until !== null && !this.#ports.has(key)) this.#ports.set(key, watched);
    }
    this.#isWritten = false;
    this.#requestedAt = monotonicMs();
  }

  /** Returns null unless the rules have been in place since the previous reading, or have just been installed. */
  async #count(): Promise<Map<PortKey, PortTraffic> | null> {
    const rules = this.#rules;
    if (!rules?.hasTable() || monotonicMs() < this.#retry.at) return null;
    try {
      if (this.#isOff) {
        await this.#remove(rules);
        return null;
      }
      const reader = (this.#reader ??= new TrafficReader());
      const isLost = this.#isCounting && !rules.isInstalled();
      if (!rules.isInstalled() || !this.#isWritten) await this.#write(rules, reader);
      const traffic = this.#addresses.size > 0 ? await reader.read() : new Map<PortKey, PortTraffic>();
      this.#retry.afterMs = 0;
      return isLost || !rules.isInstalled() ? null : traffic;
    } catch (error) {
      // A firewall reload explains a single failure.
      if (this.#retry.afterMs > 0) rules.logFailure(error);
      const afterMs = nextBackOffMs(this.#retry.afterMs, READING_MS / 2, RETRY_MAX_MS);
      this.#retry = { at: monotonicMs() + afterMs, afterMs };
      return null;
    }
  }

  async #write(rules: ClientRulePort, reader: TrafficReader): Promise<void> {
    if (!this.#isModuleLoaded) await reader.loadModule();
    this.#isModuleLoaded = true;
    if (!rules.isInstalled()) reader.reset();
    const keys = [...this.#ports.keys()];
    await rules.write({ watched: keys, ignored: this.#ignored, unlistedNics: this.#unlistedNics });
    reader.follow(rules.families(), keys);
    this.#isWritten = true;
    const now = monotonicMs();
    for (const watched of this.#ports.values()) watched.countedSince ??= now;
  }

  async #remove(rules: ClientRulePort): Promise<void> {
    if (!this.#isWritten) await rules.remove();
    this.#isWritten = true;
  }

  async #readListenersIfDue(traffic: Map<PortKey, PortTraffic>, unwatched: readonly ServicePort[]): Promise<boolean> {
    const now = monotonicMs();
    const isDue =
      now - this.#listenersAt >= LISTENERS_MS - READING_MS / 2 ||
      now - this.#requestedAt < SETTLING_MS ||
      unwatched.length > 0 ||
      [...traffic.values()].some(({ attempts, replies }) => attempts > 0 && replies === 0);
    if (!isDue) return false;
    const ports = [...unwatched, ...[...this.#ports.values()].map(({ port }) => port)];
    this.#listeners = ports.length === 0 ? {} : await readListeners(ports);
    this.#listenersAt = now;
    return true;
  }

  #newsOf(watched: WatchedPort, counted: PortTraffic | undefined): PortReading | null {
    const { port, countedSince, until, reportedListener } = watched;
    const traffic = counted !== undefined && this.#addresses.has(port.address) ? counted : NO_TRAFFIC;
    const listener = isListening(this.#listeners, port);
    if (traffic === NO_TRAFFIC && listener === reportedListener) return null;
    const { attempts, replies, activeAt } = traffic;
    // Any segment makes a port active before it is watched.
    const hasProgress = port.protocol === 'tcp' && activeAt !== null && activeAt > (countedSince ?? Infinity);
    const answered = port.protocol === 'tcp' ? handshakesOf(traffic, hasProgress) : Math.min(attempts, replies);
    const isServed = answered > 0 || (hasProgress && listener === true);
    if (until !== null && reportedListener === undefined && !isServed) return null;
    if (attempts + replies + answered === 0 && !hasProgress && listener === reportedListener) return null;
    watched.reportedListener = listener;
    return { ...port, attempts, replies, answered, hasProgress, isListening: listener };
  }

  #discover(unwatched: readonly ServicePort[]): void {
    const now = monotonicMs();
    const discovered: string[] = [];
    for (const [key, { port, until }] of this.#ports) {
      if (until === null) continue;
      if (now < until) {
        discovered.push(port.address);
      } else {
        this.#ports.delete(key);
        this.#isWritten = false;
      }
    }
    for (const port of unwatched) {
      // Without a listener, such a port probably belongs to an outgoing connection.
      if (port.port >= EPHEMERAL_PORT_MIN && isListening(this.#listeners, port) !== true) continue;
      const ofAddress = discovered.filter((address) => address === port.address).length;
      if (discovered.length >= DISCOVERED.max || ofAddress >= DISCOVERED.perAddress) continue;
      discovered.push(port.address);
      this.#ports.set(encodePortKey(port), { port, countedSince: null, until: now + DISCOVERED.forMs });
      this.#isWritten = false;
    }
  }
}

/** Scales the completed handshakes of the sample to all replies. A flood on another port can leave no sample at all. */
function handshakesOf({ replies, sampled, answered }: PortTraffic, hasProgress: boolean): number {
  if (sampled >= replies) return answered;
  if (sampled === 0) return hasProgress ? replies : answered;
  return Math.round((Math.min(answered, sampled) * replies) / sampled);
}
