/** Simulates the requests that a client sends to the ports of the addresses that it pings. */

import type { Package } from '../../../src/base/cluster.js';
import { ipFamily, isLinkLocal } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import type { ServicePort } from '../../../src/core/io/probe-io.js';
import { PORT_ATTEMPT_EVERY_MS, type PortAttemptReport } from '../../lab.js';
import type { Host } from '../host/host.js';
import type { Packet, ServiceAnswer } from '../wire.js';
import { clientPortsOf, packagesByAddress, serviceOnPort, type ClientPort } from './service-ports.js';

export interface TriedPort extends ServicePort {
  source: string;
  /** Whether any attempt has been answered. */
  wasAnswered: boolean;
  /** Whether the latest attempt has not been answered. */
  isFailing: boolean;
  /** The times at which the attempts began that have not been answered in time. */
  failedAt: Ms[];
  lastAnsweredAt: Ms;
}

function destinationOf({ address, port, protocol }: ServicePort): string {
  return `${address} ${port}/${protocol}`;
}

export class PortClient {
  readonly #host: Host;
  readonly #packages: () => readonly Package[];
  readonly #tried = new Map<string, TriedPort>();
  #connections = 0;

  constructor(host: Host, packages: () => readonly Package[]) {
    this.#host = host;
    this.#packages = packages;
  }

  get tried(): TriedPort[] {
    return [...this.#tried.values()];
  }

  /**
   * Returns the results, with times relative to `zero`. A source address that has never been answered is left out if another one
   * has, because it belongs to a subnet that the server cannot reach.
   */
  report(zero: Ms): PortAttemptReport[] {
    const answered = new Set(this.tried.filter(({ wasAnswered }) => wasAnswered).map(destinationOf));
    return this.tried
      .filter((tried) => tried.wasAnswered || !answered.has(destinationOf(tried)))
      .map(({ address, port, failedAt, lastAnsweredAt }) => ({
        client: this.#host.name,
        address,
        port,
        failedAt: failedAt.map((at) => at - zero),
        lastAnsweredAt: lastAnsweredAt - zero,
      }));
  }

  /** Tries each port twice a second from each address of the client, until the simulation ends. */
  use(addresses: readonly string[]): void {
    for (const address of addresses) this.#forEachPort(address, (pkg, source, port) => this.#try(pkg, source, port));
    this.#host.sim.clock.after(PORT_ATTEMPT_EVERY_MS, () => this.use(addresses));
  }

  /** Sends one SYN to each TCP port of the address, and never completes the handshake. */
  openHalfway(address: string): void {
    this.#forEachPort(address, (pkg, source, port) => {
      if (port.protocol === 'tcp') this.#host.send(this.#request(pkg, source, port, () => {}));
    });
  }

  /** Sends one request to any port. Its result is no part of the package's downtime. */
  requestOnce(target: ServicePort): void {
    this.#forEachPort(target.address, (pkg, source, port) => this.#exchange(pkg, source, port, () => {}), [target]);
  }

  #forEachPort(
    address: string,
    visit: (pkg: Package, source: string, port: ServicePort) => void,
    ports?: readonly ClientPort[],
  ): void {
    const pkg = packagesByAddress(this.#packages()).get(address);
    if (pkg === undefined) return;
    for (const port of ports ?? clientPortsOf(pkg)) {
      for (const { addresses } of this.#host.nics.values()) {
        for (const { family, local } of addresses) {
          if (family === ipFamily(address) && !isLinkLocal(local)) visit(pkg, local, { ...port, address });
        }
      }
    }
  }

  #try(pkg: Package, source: string, port: ServicePort): void {
    const key = `${source} ${destinationOf(port)}`;
    const tried: TriedPort = this.#tried.get(key) ?? {
      ...port,
      source,
      wasAnswered: false,
      isFailing: true,
      failedAt: [],
      lastAnsweredAt: -Infinity,
    };
    this.#tried.set(key, tried);
    const begunAt = this.#host.sim.clock.now;
    tried.isFailing = true;
    tried.failedAt.push(begunAt);
    this.#exchange(pkg, source, port, () => {
      Object.assign(tried, { wasAnswered: true, isFailing: false });
      if (tried.failedAt.at(-1) === begunAt) {
        tried.failedAt.pop();
        tried.lastAnsweredAt = begunAt;
      }
    });
  }

  #exchange(pkg: Package, source: string, port: ServicePort, onServed: () => void): void {
    const request = this.#request(pkg, source, port, (answer) => {
      if (answer === 'refused') return;
      onServed();
      if (port.protocol === 'tcp') this.#host.send({ ...request, segment: { ...request.segment!, flag: 'data' } });
    });
    this.#host.send(request);
  }

  #request(pkg: Package, source: string, target: ServicePort, onAnswer: (answer: ServiceAnswer) => void): Packet {
    const { address, protocol, port } = target;
    return {
      family: ipFamily(address),
      source,
      destination: address,
      what: 'segment',
      segment: { connection: `${this.#host.name}:request-${++this.#connections}`, flag: 'syn', isFromServer: false },
      check: { package: pkg.name, nth: serviceOnPort(pkg, port), protocol, port, onAnswer },
      trace: { answered: () => {}, chance: null, counted: [] },
    };
  }
}
