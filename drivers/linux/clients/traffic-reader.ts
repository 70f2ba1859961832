/**
 * Reads the sets of `rules.ts`, and turns them into the traffic of each port since the previous reading. It has its own
 * session and thread, so that a lease renewal never waits for it.
 */

import type { Ms } from '../../../src/base/time.js';
import { dumpSetElements } from '../gate/inspection.js';
import { IPV4, IPV6, type IpFamily } from '../gate/rule-parts.js';
import { INET_GATE_TABLE } from '../gate/rules.js';
import { encodeNftBatch } from '../netlink/batch.js';
import { NftablesSession } from '../netlink/nftables-session.js';
import { deleteTable, newChain, newRule, newTable, type NftTable } from '../netlink/nftables.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import { fromDatagramKey, isOfFamily, isUdpPort, type PortKey } from './port-key.js';
import { clientsName, COUNTERS, DATAGRAM_COUNTERS, limitTo, TIMEOUT_MS, type Counter } from './rules.js';

const NFPROTO_IPV4 = 2;
const TRIAL_TABLE: NftTable = { family: 'inet', name: 'baton_trial' };
/** Two updates of an element are separate if they are at least this far apart. */
const REPEAT_MS: Ms = 500;
/** After a reading without traffic, the kernel is not asked for this long, which halves the cost of an idle node. */
const QUIET_MS: Ms = 1500;

export interface PortTraffic extends Record<Counter, number> {
  /** The time at which the port was last put into `active`, or null if it is not there. */
  activeAt: Ms | null;
}

export const NO_TRAFFIC: Readonly<PortTraffic> = {
  attempts: 0,
  replies: 0,
  sampled: 0,
  answered: 0,
  activeAt: null,
};

/** A set element. Its last update was between `earliest` and `latest`, which differ by the duration of the dump. */
interface Element {
  key: string;
  packets: number;
  earliest: Ms;
  latest: Ms;
}

/** The totals of a UDP port, and the time at which they were read. */
interface DatagramTotals {
  attempts: number;
  replies: number;
  at: Ms;
}

export class TrafficReader {
  readonly #session = new NftablesSession('baton-clients');
  /** The last reading of each counter, by its name and key. */
  readonly #counters = new Map<string, Element>();
  /** The last reading of the counters of each watched UDP port, which never expire. */
  #datagrams = new Map<PortKey, DatagramTotals>();
  #families: readonly IpFamily[] = [];
  #udpFamilies: readonly IpFamily[] = [];
  #lastDatagramAt: Ms = -Infinity;
  #quietUntil: Ms = 0;

  /** Makes the kernel load the module nft_limit, for which the gate's thread must not wait. Rejects if that fails. */
  async loadModule(): Promise<void> {
    const chain = newChain(TRIAL_TABLE, { name: 'trial', rules: [] });
    const rule = newRule(TRIAL_TABLE, 'trial', limitTo(1));
    await this.#session.commit(encodeNftBatch([newTable(TRIAL_TABLE, 0), chain, rule, deleteTable(TRIAL_TABLE)]));
  }

  /** Forgets the previous readings, because the sets are new. */
  reset(): void {
    this.#counters.clear();
    this.#datagrams.clear();
  }

  /** Records what has been written to the kernel. The counters of a new UDP port start at zero. */
  follow(families: readonly IpFamily[], watched: readonly PortKey[]): void {
    const udpPorts = watched.filter(isUdpPort);
    this.#families = families;
    this.#udpFamilies = families.filter((ip) => udpPorts.some((key) => isOfFamily(key, ip)));
    const zero = { attempts: 0, replies: 0, at: monotonicMs() };
    this.#datagrams = new Map(udpPorts.map((key) => [key, this.#datagrams.get(key) ?? { ...zero }]));
  }

  /** Without traffic, it makes at most one request, and two more for each family with UDP ports. Throws `NetlinkError`. */
  async read(): Promise<Map<PortKey, PortTraffic>> {
    const startedAt = monotonicMs();
    const traffic = new Map<PortKey, PortTraffic>();
    if (startedAt < this.#quietUntil) return traffic;
    const families = await dumpSetElements(this.#session, INET_GATE_TABLE, clientsName('recent'));
    for (const ip of this.#udpFamilies) await this.#readDatagrams(ip, startedAt, traffic);
    for (const totals of this.#datagrams.values()) totals.at = startedAt;
    if (traffic.size > 0) this.#lastDatagramAt = startedAt;
    const isQuiet = families.length === 0 && startedAt - this.#lastDatagramAt > TIMEOUT_MS.recent;
    if (isQuiet) this.#quietUntil = startedAt + QUIET_MS;
    for (const { key } of families) await this.#readFamily(key[0] === NFPROTO_IPV4 ? IPV4 : IPV6, traffic);
    for (const [name, { latest }] of this.#counters) {
      if (latest + TIMEOUT_MS.attempts < startedAt) this.#counters.delete(name);
    }
    return traffic;
  }

  /** Returns the ports that another node has tried after that time, and within the last two seconds. */
  async readProbed(since: Ms): Promise<PortKey[]> {
    const elements: Element[] = [];
    for (const ip of this.#families) elements.push(...(await this.#dump('probed', ip)));
    return elements.filter(({ earliest }) => earliest > since).map(({ key }) => key);
  }

  async #readDatagrams(ip: IpFamily, now: Ms, traffic: Map<PortKey, PortTraffic>): Promise<void> {
    for (const { set, counter } of DATAGRAM_COUNTERS) {
      for (const { key, packets = 0 } of await dumpSetElements(this.#session, INET_GATE_TABLE, clientsName(set, ip))) {
        const port = fromDatagramKey(key.toString('hex'));
        const before = this.#datagrams.get(port);
        if (before === undefined) continue;
        // After a pause that a TCP counter would not outlast, the datagrams are of unknown age and prove nothing.
        const isFresh = now - before.at < TIMEOUT_MS[counter];
        if (isFresh && packets > before[counter]) trafficOf(traffic, port)[counter] = packets - before[counter];
        before[counter] = packets;
      }
    }
  }

  async #readFamily(ip: IpFamily, traffic: Map<PortKey, PortTraffic>): Promise<void> {
    for (const counter of COUNTERS) {
      for (const element of await this.#dump(counter, ip)) {
        const increment = this.#incrementOf(counter, element);
        if (increment > 0) trafficOf(traffic, element.key)[counter] += increment;
      }
    }
    for (const { key, earliest } of await this.#dump('active', ip)) trafficOf(traffic, key).activeAt = earliest;
  }

  #incrementOf(counter: Counter, element: Element): number {
    const name = `${counter} ${element.key}`;
    const before = this.#counters.get(name);
    this.#counters.set(name, element);
    if (before === undefined) return element.packets;
    // An element that has expired and returned counts from zero.
    const isUpdated = element.earliest - before.latest >= REPEAT_MS;
    const isNew = element.packets < before.packets || (element.packets === before.packets && isUpdated);
    return isNew ? element.packets : element.packets - before.packets;
  }

  async #dump(set: Counter | 'active' | 'probed', ip: IpFamily): Promise<Element[]> {
    const startedAt = monotonicMs();
    const elements = await dumpSetElements(this.#session, INET_GATE_TABLE, clientsName(set, ip));
    const endedAt = monotonicMs();
    return elements.map(({ key, packets = 0, leftMs = 0 }) => {
      const ageMs = TIMEOUT_MS[set] - leftMs;
      return { key: key.toString('hex'), packets, earliest: startedAt - ageMs, latest: endedAt - ageMs };
    });
  }
}

function trafficOf(traffic: Map<PortKey, PortTraffic>, key: PortKey): PortTraffic {
  return traffic.getOrInsert(key, { ...NO_TRAFFIC });
}
