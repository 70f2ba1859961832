/**
 * Simulates the gate's rules for relayed moves, as `src/core/io/relay.ts` specifies them. This class knows nothing about
 * the lease. The gate consults it only while the lease is valid.
 */

import type { Ms } from '../../../src/base/time.js';
import { RELAY_LINGER_MS, type GateRelay } from '../../../src/core/io/relay.js';
import type { Frame, Packet } from '../wire.js';

export class SimulatedRelayRules {
  #relays: readonly GateRelay[] = [];
  /** Maps each armed address that a frame from the source node has opened to the ID of its move. */
  readonly #opened = new Map<string, string>();
  /** Maps each forwarded address to the time until which it may still send, on the host's clock. */
  readonly #lingerEnds = new Map<string, Ms>();
  /** Maps the ID of each move to its recorded connections. */
  readonly #recorded = new Map<string, Set<string>>();
  readonly #onOpened: () => void;

  constructor(onOpened: () => void) {
    this.#onOpened = onOpened;
  }

  get relays(): readonly GateRelay[] {
    return this.#relays;
  }

  /** Replaces the rules. `heldBefore` has the addresses that the previous write held. */
  write(relays: readonly GateRelay[], heldBefore: ReadonlySet<string>, now: () => Ms): void {
    if (relays.length === 0 && this.#relays.length === 0) return;
    this.#relays = relays;
    for (const [address, id] of this.#opened) if (this.#find(address, 'armed')?.id !== id) this.#opened.delete(address);
    for (const address of this.#lingerEnds.keys()) {
      if (!this.#find(address, 'forwarding')) this.#lingerEnds.delete(address);
    }
    for (const id of this.#recorded.keys()) if (!relays.some((relay) => relay.id === id)) this.#recorded.delete(id);
    for (const { id, step, addresses } of relays) {
      if (!this.#recorded.has(id)) this.#recorded.set(id, new Set());
      if (step !== 'forwarding') continue;
      for (const address of addresses) {
        if (heldBefore.has(address)) this.#lingerEnds.set(address, now() + RELAY_LINGER_MS);
      }
    }
  }

  /** Replaces the recorded connections of a move. It does nothing if no rule has that ID. */
  record(id: string, connections: readonly string[]): void {
    if (this.#recorded.has(id)) this.#recorded.set(id, new Set(connections));
  }

  isOpened(address: string): boolean {
    return this.#opened.has(address);
  }

  isLingering(address: string, now: Ms): boolean {
    return now < (this.#lingerEnds.get(address) ?? -Infinity);
  }

  isDraining(address: string): boolean {
    return this.#find(address, 'forwarding')?.drains === true;
  }

  /** Returns whether this node is draining the address and still serves the connection. */
  keeps(address: string, connection: string | undefined): boolean {
    const relay = this.#find(address, 'forwarding');
    return relay?.drains === true && connection !== undefined && this.#recorded.get(relay.id)!.has(connection);
  }

  /** Records the connection of an outgoing segment if its address is being tracked. */
  track({ source, segment }: Packet): void {
    const relay = segment && this.#find(source, 'tracking');
    if (relay) this.#recorded.get(relay.id)!.add(segment.connection);
  }

  /**
   * Applies the ingress rules to a frame that has arrived on the NIC. Returns the relay whose peer must get the packet,
   * or null if the packet goes on to this host's own IP stack.
   */
  ingress(nic: string, frame: Frame, { destination: address, segment, isForwarded }: Packet): GateRelay | null {
    const relay = this.#relays.find((one) => one.nic === nic && one.addresses.includes(address));
    if (relay === undefined || frame.destination !== relay.mac) return null;
    const isFromPeer = frame.source === relay.peerMac;
    const recorded = this.#recorded.get(relay.id)!;
    if (relay.step === 'tracking' && !relay.returns) {
      if (segment) recorded.add(segment.connection);
      return null;
    }
    if (relay.step === 'forwarding') {
      const staysHere = relay.drains ? this.keeps(address, segment?.connection) : isFromPeer;
      return staysHere || isForwarded ? null : relay;
    }
    if (relay.step === 'armed' && !this.#opened.has(address)) {
      if (!isFromPeer) return null;
      this.#opened.set(address, relay.id);
      this.#onOpened();
    }
    if (!relay.drains || !segment) return null;
    if (isFromPeer || segment.flag === 'syn') recorded.add(segment.connection);
    return recorded.has(segment.connection) || isForwarded ? null : relay;
  }

  #find(address: string, step: GateRelay['step']): GateRelay | undefined {
    return this.#relays.find((relay) => relay.step === step && relay.addresses.includes(address));
  }
}
