/** Counts what clients get from each port of a host's virtual IPs, as `drivers/linux/clients` does with nftables. */

import type { Package } from '../../../src/base/cluster.js';
import type { Ms } from '../../../src/base/time.js';
import type { PortReading, ProbeAction, ProbeInput, ServicePort } from '../../../src/core/io/probe-io.js';
import { packagesByAddress, serviceOnPort } from '../clients/service-ports.js';
import type { Host } from '../host/host.js';
import type { Packet } from '../wire.js';

const READ_EVERY_MS: Ms = 1000;
const PROGRESS_MS: Ms = 2000;

type Watch = Extract<ProbeAction, { kind: 'watch-clients' }>;

interface CountedPort extends Pick<PortReading, 'attempts' | 'replies' | 'answered'> {
  port: ServicePort;
  answeredAt: Ms;
  /** The listener in the previous reading. It is undefined until the first reading after an action. */
  wasListening?: boolean | null;
}

export class SimulatedClientCounter {
  readonly #host: Host;
  readonly #process: { readonly frozen: boolean };
  readonly #packages: () => readonly Package[];
  #deliver: (input: ProbeInput) => void = () => {};
  #addresses: ReadonlySet<string> = new Set();
  #ignored: ReadonlySet<string> = new Set();
  #ports = new Map<string, CountedPort>();
  /** The ports that other nodes have tried since the last reading, or null if they are not reported. */
  #probed: Set<ServicePort> | null = null;
  #wasCounting: boolean | null = null;
  #isReading = false;

  constructor(host: Host, process: { readonly frozen: boolean }, packages: () => readonly Package[]) {
    this.#host = host;
    this.#process = process;
    this.#packages = packages;
  }

  watch({ addresses, ports, ignored, reportsProbed }: Watch, deliver: (input: ProbeInput) => void): void {
    this.#deliver = deliver;
    this.#addresses = new Set(addresses);
    this.#ignored = new Set(ignored);
    this.#probed = reportsProbed ? (this.#probed ?? new Set()) : null;
    const before = this.#ports;
    this.#ports = new Map();
    for (const port of ports) {
      const counted = before.get(keyOf(port)) ?? newCountedPort(port);
      delete counted.wasListening;
      this.#ports.set(keyOf(port), counted);
    }
    const { taps } = this.#host;
    if (addresses.length > 0) taps.add(this.#count);
    else taps.delete(this.#count);
    if (!this.#isReading) this.#scheduleReading();
  }

  end(): void {
    this.#ports.clear();
    this.#host.taps.delete(this.#count);
  }

  readonly #count = ({ source, destination, segment, check }: Packet): void => {
    if (segment === undefined || check === undefined) return;
    const [address, client] = segment.isFromServer ? [source, destination] : [destination, source];
    if (!this.#addresses.has(address)) return;
    const { gate, sim } = this.#host;
    if (!gate.isInstalled || gate.relays.some((it) => it.step === 'forwarding' && it.addresses.includes(address))) {
      return;
    }
    const counted = this.#ports.get(keyOf({ ...check, address }));
    if (counted === undefined && !this.#ignored.has(client)) {
      this.#discover({ address, protocol: check.protocol, port: check.port });
    }
    if (counted === undefined || segment.flag === 'rst') return;
    if (this.#ignored.has(client)) {
      if (segment.flag === 'syn' && !segment.isFromServer && !this.#addresses.has(client)) {
        this.#probed?.add(counted.port);
      }
      return;
    }
    const { now } = sim.clock;
    if (segment.isFromServer) counted.replies++;
    else if (segment.flag === 'syn') counted.attempts++;
    if (check.protocol === 'udp' ? segment.isFromServer : segment.flag === 'data') {
      counted.answered++;
      counted.answeredAt = now;
    }
  };

  /** A port that clients try is counted until the next action, if something listens on it. */
  #discover(port: ServicePort): void {
    if (this.#isListening(port) !== true) return;
    this.#ports.set(keyOf(port), newCountedPort(port));
    if (!this.#isReading) this.#scheduleReading();
  }

  #scheduleReading(): void {
    this.#isReading = this.#ports.size > 0;
    if (!this.#isReading) return;
    this.#host.sim.clock.after(READ_EVERY_MS, () => {
      if (this.#ports.size > 0 && !this.#process.frozen) this.#read();
      this.#scheduleReading();
    });
  }

  #read(): void {
    const { now } = this.#host.sim.clock;
    const ports: PortReading[] = [];
    for (const counted of this.#ports.values()) {
      const { port, attempts, replies, answered } = counted;
      const isListening = this.#isListening(port);
      if (attempts + replies + answered === 0 && isListening === counted.wasListening) continue;
      const hasProgress = port.protocol === 'tcp' && now - counted.answeredAt < PROGRESS_MS;
      ports.push({ ...port, attempts, replies, answered, hasProgress, isListening });
      Object.assign(counted, { attempts: 0, replies: 0, answered: 0, wasListening: isListening });
    }
    const isCounting = this.#host.gate.isInstalled;
    const probed = [...(this.#probed ?? [])];
    this.#probed?.clear();
    if (ports.length + probed.length === 0 && isCounting === this.#wasCounting) return;
    this.#wasCounting = isCounting;
    this.#deliver({ kind: 'clients-counted', isCounting, ports, ...(probed.length > 0 && { probed }) });
  }

  #isListening({ address, port }: ServicePort): boolean | null {
    const pkg = packagesByAddress(this.#packages()).get(address);
    return pkg === undefined ? null : this.#host.services.listensForClients(pkg.name, serviceOnPort(pkg, port), port);
  }
}

function newCountedPort(port: ServicePort): CountedPort {
  return { port, attempts: 0, replies: 0, answered: 0, answeredAt: -Infinity };
}

function keyOf({ address, protocol, port }: ServicePort): string {
  return `${address} ${port}/${protocol}`;
}
