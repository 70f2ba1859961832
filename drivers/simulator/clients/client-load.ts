/**
 * Simulates the load that a client puts on a virtual IP: TCP connections that belong to one server, and requests that
 * take the server some time to answer. Unlike probes, every packet is simulated, so a client has this load only if its
 * scenario asks for it.
 */

import { ipFamily } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { RELAY_LINGER_MS } from '../../../src/core/io/relay.js';
import type { Host } from '../host/host.js';
import type { Random } from '../random.js';
import type { Packet, Segment } from '../wire.js';

const REQUEST_EVERY_MS: Ms = 4;
const STEP_REQUEST_AFTER_MS: Ms = 0.05;
/** The longest time that a server needs to answer a request. A source node can still send such an answer (rule M4). */
const SERVICE_MAX_MS: Ms = 0.8 * RELAY_LINGER_MS;
/** The time after which a request or a SYN counts as lost. */
export const ANSWER_TIMEOUT_MS: Ms = 100;
const RECONNECT_MS = { from: 1, to: 30 };
/** The time that a server needs to notice that a client has given up a connection. */
const ORPHAN_MS: Ms = 1000;

/** A group of connections that a client keeps open. It replaces each connection that ends. */
export interface SessionPlan {
  to: string;
  count: number;
  /** The interval between the segments of a connection. If it is absent, the client only waits for the server. */
  every?: Ms | undefined;
  /** The longest life of a connection. Each lasts between half of this and all of it. If it is absent, none is closed. */
  lasts?: Ms | undefined;
}

export interface ClientSession {
  readonly connection: string;
  readonly address: string;
  readonly openedAt: Ms;
  /** The host that accepted the connection. It is null until the connection is established. */
  server: Host | null;
}

export class ClientLoad {
  /** The connections that the client has not seen end. */
  readonly sessions = new Map<string, ClientSession>();
  /** The times at which lost requests were sent. */
  readonly lostAt: Ms[] = [];
  /** The resets of established connections. */
  readonly resets: { client: string; address: string; at: Ms }[] = [];
  readonly #host: Host;
  readonly #servers: ReadonlyMap<string, Host>;
  readonly #random: Random;
  /** Maps each connection to the function that handles its incoming segments. */
  readonly #receivers = new Map<string, (segment: Segment) => void>();
  /** Maps each destination to the client's source address for it. */
  readonly #sources = new Map<string, string | null>();
  #port = 0;

  constructor(host: Host, servers: ReadonlyMap<string, Host>) {
    this.#host = host;
    this.#servers = servers;
    this.#random = host.random.stream('load');
    host.onSegment = (segment) => this.#receivers.get(segment.connection)?.(segment);
  }

  /**
   * Sends requests to the address until the simulation ends. An extra request follows each step of a relayed move, so
   * that even a gap between two periodic requests is noticed.
   */
  request(address: string): void {
    const { sim } = this.#host;
    const repeat = (): void => {
      this.#requestOnce(address);
      sim.clock.after(REQUEST_EVERY_MS, repeat);
    };
    let steps = '';
    sim.onChanged(() => {
      const before = steps;
      steps = '';
      for (const { name, gate } of this.#servers.values()) {
        for (const { step } of gate.relays) steps += `${name} ${step} `;
      }
      if (steps !== before) sim.clock.after(STEP_REQUEST_AFTER_MS, () => this.#requestOnce(address));
    });
    repeat();
  }

  #requestOnce(address: string): void {
    const { sim } = this.#host;
    const sentAt = sim.clock.now;
    const timeout = sim.clock.after(ANSWER_TIMEOUT_MS, () => {
      this.lostAt.push(sentAt);
      sim.onTraffic?.({ kind: 'lost', address, sentAt });
    });
    const serviceMs = SERVICE_MAX_MS * this.#random.unit() ** 2;
    this.#send(address, { what: 'echo', serviceMs }, () => (timeout.cancelled = true));
  }

  keepOpen(plan: SessionPlan): void {
    for (let n = 0; n < plan.count; n++) this.#connectSoon(plan);
  }

  #connectSoon(plan: SessionPlan): void {
    this.#host.sim.clock.after(this.#random.between(RECONNECT_MS.from, RECONNECT_MS.to), () => this.#connect(plan));
  }

  #connect(plan: SessionPlan): void {
    const { sim, name } = this.#host;
    const { clock } = sim;
    const connection = `${name}:${++this.#port}`;
    const session: ClientSession = { connection, address: plan.to, openedAt: clock.now, server: null };
    const isOpen = (): boolean => this.sessions.has(connection);
    const send = (flag: Segment['flag']): void =>
      this.#send(plan.to, { what: 'segment', segment: { connection, flag, isFromServer: false } });
    const end = (): void => {
      if (!this.sessions.delete(connection)) return;
      this.#receivers.delete(connection);
      clock.after(ORPHAN_MS, () => this.#servers.forEach(({ sockets }) => sockets.discard(connection)));
      this.#connectSoon(plan);
    };
    const repeat = (flag: Segment['flag'], everyMs: Ms): void => {
      if (!isOpen()) return;
      send(flag);
      clock.after(everyMs, () => repeat(flag, everyMs));
    };
    const establish = (): void => {
      const { every, lasts } = plan;
      session.server = [...this.#servers.values()].find(({ sockets }) => sockets.has(connection)) ?? null;
      if (every !== undefined) clock.after(every, () => repeat('data', every));
      if (lasts !== undefined) {
        clock.after(this.#random.between(lasts / 2, lasts), () => repeat('fin', ANSWER_TIMEOUT_MS));
      }
    };
    this.sessions.set(connection, session);
    this.#receivers.set(connection, ({ flag }) => {
      if (flag === 'syn') establish();
      if (flag === 'rst' && session.server !== null) {
        this.resets.push({ client: name, address: plan.to, at: clock.now });
        sim.onTraffic?.({ kind: 'reset', ...session, server: session.server.name });
      }
      if (flag === 'rst' || flag === 'fin') end();
    });
    clock.after(ANSWER_TIMEOUT_MS, () => {
      if (session.server !== null) return;
      sim.onTraffic?.({ kind: 'lost', address: plan.to, sentAt: session.openedAt });
      end();
    });
    send('syn');
  }

  #send(destination: string, content: Pick<Packet, 'what' | 'segment' | 'serviceMs'>, answered = (): void => {}): void {
    const host = this.#host;
    const route = this.#sources.has(destination) ? null : host.routes.lookup(destination);
    if (route) this.#sources.set(destination, host.sourceFor(route.nic, route.gateway));
    const source = this.#sources.get(destination);
    if (source == null) return;
    const trace = { answered, chance: null, counted: [] };
    host.send({ family: ipFamily(destination), source, destination, ...content, trace });
  }
}
