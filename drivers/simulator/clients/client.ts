/**
 * Simulates a client: a host with one NIC that pings, tries ports, keeps TCP connections open, sends to a multicast group, and
 * records address announcements.
 */

import { backOffDelayMs } from '../../../src/base/back-off.js';
import type { Package } from '../../../src/base/cluster.js';
import { ipFamily } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { decodeArp, isGratuitousArp } from '../../../src/core/wire/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP } from '../../../src/core/wire/ethernet.js';
import { decodeNdp } from '../../../src/core/wire/ndp.js';
import type { ObservedAnnouncement, ClientProbeReport, TcpConnectionReport } from '../../lab.js';
import { Host } from '../host/host.js';
import type { Nic } from '../kernel/nic.js';
import type { Packet, PacketTrace, SimulationEnvironment } from '../wire.js';
import type { ClientLoad } from './client-load.js';
import { PeriodicRequester } from './periodic-requester.js';
import { PortClient } from './port-client.js';

export const CLIENT_NIC = 'eth0';
const PROBE_EVERY_MS: Ms = 1;
const GAP_MS: Ms = 5;
const LINE_EVERY_MS: Ms = 10;
/** The minimum TCP retransmission timeout of Linux (TCP_RTO_MIN). It doubles with each consecutive failure. */
const RETRANSMIT_MS: Ms = 200;
const RETRANSMIT_MAX_MS: Ms = 120_000;
const STREAM_EVERY_MS: Ms = 20;

export type ParsedAnnouncement = Omit<ObservedAnnouncement, 'at' | 'client'>;

export class Client {
  readonly host: Host;
  readonly ports: PortClient;
  readonly probes: SimulatedClientProber[] = [];
  readonly connections: SimulatedTcpConnection[] = [];
  readonly announcements: ObservedAnnouncement[] = [];
  /** The client's requests and sessions. It is null if the scenario gives it none. */
  load: ClientLoad | null = null;

  constructor(sim: SimulationEnvironment, name: string, stuck: boolean, packages: () => readonly Package[] = () => []) {
    this.host = new Host(sim, name, stuck);
    this.ports = new PortClient(this.host, packages);
    this.host.onFrame = (_, bytes) => {
      const seen = parseAnnouncement(bytes);
      if (seen) this.announcements.push({ at: sim.clock.now, client: name, ...seen });
    };
  }

  get nic(): Nic {
    return this.host.nics.get(CLIENT_NIC)!;
  }

  probe(address: string): void {
    const prober = new SimulatedClientProber(this.host, address);
    this.probes.push(prober);
    prober.asker.start();
  }

  connect(address: string): void {
    const connection = new SimulatedTcpConnection(this.host, address);
    this.connections.push(connection);
    connection.asker.start();
  }

  /** Returns whether a single ping to the address would be answered now. */
  reaches(address: string): boolean {
    let answered = false;
    createEchoRequest(this.host, address)({ answered: () => (answered = true), chance: 1, counted: [] });
    return answered;
  }

  /** Sends a datagram to the multicast group every 20 ms, until the simulation ends. */
  stream(group: string): void {
    const { sim } = this.host;
    const family = ipFamily(group);
    const source = this.host.sourceFor(this.nic, group) ?? '';
    const trace: PacketTrace = { answered: () => {}, chance: null, counted: [] };
    const packet: Packet = { family, source, destination: group, what: 'datagram', trace };
    const send = (): void => {
      trace.counted.length = 0;
      this.host.multicast(packet, this.nic);
      sim.clock.after(STREAM_EVERY_MS, send);
    };
    send();
  }
}

/**
 * Returns a function that pings the address and determines the outcome immediately. A host that owns the address
 * answers locally.
 */
function createEchoRequest(host: Host, address: string): (trace: PacketTrace) => void {
  return (trace) => {
    if (host.owns(address)) {
      if (host.gate.acceptsNewTraffic(address)) trace.answered();
      return;
    }
    const route = host.routes.lookup(address);
    const source = route ? host.sourceFor(route.nic, route.gateway) : null;
    if (source !== null) host.send({ family: ipFamily(address), source, destination: address, what: 'echo', trace });
  };
}

export class SimulatedClientProber {
  readonly asker: PeriodicRequester;
  readonly address: string;
  readonly #host: Host;
  readonly #gaps: ClientProbeReport['gaps'] = [];
  #sent = 0;
  #answered = 0;
  #answeredAt: Ms;

  constructor(host: Host, address: string) {
    this.#host = host;
    this.address = address;
    this.#answeredAt = host.sim.clock.now;
    const random = host.random.stream(`probe ${address}`);
    this.asker = new PeriodicRequester(host.sim, random, {
      everyMs: PROBE_EVERY_MS,
      ask: createEchoRequest(host, address),
      heard: (answered, from, count) => this.#recordOutcome(answered, from, count),
    });
  }

  /** Returns the probe statistics. Times are in global simulation time. */
  report(): ClientProbeReport {
    this.asker.settle();
    const { now } = this.#host.sim.clock;
    const open = now - this.#answeredAt > GAP_MS ? [{ fromMs: this.#answeredAt, toMs: now }] : [];
    const { name: client } = this.#host;
    return {
      client,
      address: this.address,
      gaps: [...this.#gaps, ...open],
      sent: this.#sent,
      answered: this.#answered,
    };
  }

  #recordOutcome(answered: boolean, from: Ms, count: number): void {
    this.#sent += count;
    if (!answered) return;
    this.#answered += count;
    if (from - this.#answeredAt > GAP_MS) this.#gaps.push({ fromMs: this.#answeredAt, toMs: from });
    this.#answeredAt = from + (count - 1) * PROBE_EVERY_MS;
  }
}

/** Simulates a TCP connection over which a line is echoed every 10 ms. A lost line is delayed until its retransmission. */
export class SimulatedTcpConnection {
  readonly asker: PeriodicRequester;
  readonly #address: string;
  readonly #host: Host;
  #echoedAt: Ms;
  #pauseMaxMs: Ms = 0;
  #lines = 0;

  constructor(host: Host, address: string) {
    this.#host = host;
    this.#address = address;
    this.#echoedAt = host.sim.clock.now;
    const random = host.random.stream(`connection ${address}`);
    this.asker = new PeriodicRequester(host.sim, random, {
      everyMs: LINE_EVERY_MS,
      ask: createEchoRequest(host, address),
      heard: (answered, from, count) => this.#recordOutcome(answered, from, count),
      retry: (failures) => backOffDelayMs(failures - 1, RETRANSMIT_MS, RETRANSMIT_MAX_MS),
    });
  }

  report(): TcpConnectionReport {
    this.asker.settle();
    const pauseMs = this.#host.sim.clock.now - this.#echoedAt;
    const alive = this.#lines > 0 && pauseMs < 1000;
    return { client: this.#host.name, address: this.#address, alive, pauseMaxMs: Math.max(this.#pauseMaxMs, pauseMs) };
  }

  #recordOutcome(answered: boolean, from: Ms, count: number): void {
    if (!answered) return;
    // A pause counts only after the first echo, because no connection exists before that.
    if (this.#lines > 0) this.#pauseMaxMs = Math.max(this.#pauseMaxMs, from - this.#echoedAt);
    this.#lines += count;
    this.#echoedAt = from + (count - 1) * LINE_EVERY_MS;
  }
}

/** Parses a gratuitous ARP or an unsolicited neighbor advertisement. Returns null for any other frame. */
export function parseAnnouncement(bytes: Uint8Array): ParsedAnnouncement | null {
  const etherType = ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
  const payload = bytes.subarray(ETHERNET_HEADER_LENGTH);
  if (etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(payload);
    if (typeof arp === 'string' || !isGratuitousArp(arp)) return null;
    return { address: arp.spa, mac: arp.sha, form: arp.op === 'request' ? 'arp-request' : 'arp-reply' };
  }
  const ndp = decodeNdp(payload);
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-advertisement' || ndp.solicited) return null;
  return { address: ndp.target, mac: ndp.targetLinkLayer ?? '', form: 'neighbour-advertisement' };
}
