/** Remembers the flows that one drain has seen, and turns each listing into the result for the state machine. */

import type { Ms } from '../../../src/base/time.js';
import type { ConnectionsCounted, DrainAction } from '../../../src/core/io/relay.js';
import { addressKeyOf } from '../connections/connection-key.js';
import { localPortIn, remoteAddressIn, type FlowKey } from './drain-flows.js';
import { UDP_IDLE_MS } from './relay-decisions.js';

export type DrainResult = Omit<ConnectionsCounted, 'kind' | 'relay' | 'does'>;

export class DrainProgress {
  /** Whether a UDP request may be waiting for its answer. It is null until that has been checked. */
  servesUdp: boolean | null = null;
  /** The time of the first listing after the switch. */
  switchedAt: Ms | null = null;
  readonly #peers: Set<string>;
  readonly #seen = { tcp: new Set<FlowKey>(), udp: new Set<FlowKey>() };
  readonly #cut = new Set<FlowKey>();
  readonly #servedPorts = new Set<string>();
  #open = new Set<string>();

  constructor({ peerAddresses = [] }: DrainAction) {
    this.#peers = new Set(peerAddresses.map(addressKeyOf));
  }

  beginListing(): void {
    this.#open = new Set();
  }

  noteOpen(protocol: 'tcp' | 'udp', key: FlowKey): void {
    // The address is local on the destination node, whose own flows therefore end there at the switch.
    const isFromPeer = this.#peers.has(remoteAddressIn(key));
    if (isFromPeer && protocol === 'udp') return;
    this.#seen[protocol].add(key);
    if (protocol === 'tcp' && this.switchedAt === null) this.#servedPorts.add(localPortIn(key));
    if (isFromPeer) this.#cut.add(key);
    else this.#open.add(protocol === 'tcp' ? key : `${key}u`);
  }

  /** `failedPorts` are the local ports of the TCP connections that this node has lately refused or opened. */
  findHarm(failedPorts: readonly string[], keepsOutgoing: boolean): string | undefined {
    if (failedPorts.some((port) => this.#servedPorts.has(port))) {
      return 'the service refuses the clients on this node, which can reach the new node only after the drain';
    }
    if (failedPorts.length > 0 && !keepsOutgoing) {
      return 'this node opens connections from the virtual IP, which works during a drain only on Linux 5.16 or later';
    }
    return undefined;
  }

  result(now: Ms): DrainResult {
    const waits = this.servesUdp === true && now - (this.switchedAt ?? now) < UDP_IDLE_MS;
    return {
      count: this.#open.size,
      seen: this.#seen.tcp.size + this.#seen.udp.size,
      ...(this.#cut.size > 0 && { cut: this.#cut.size }),
      ...(waits && { waits }),
    };
  }
}
