/**
 * Simulates the server side of TCP connections. A socket exists only on the host that accepted the SYN, so any other
 * host answers the connection's segments with a reset. Sequence numbers and windows are not modeled.
 */

import type { Packet, Segment } from '../wire.js';

export class SimulatedSockets {
  /** Maps each open connection to the SYN that opened it. */
  readonly #open = new Map<string, Packet>();
  readonly #send: (packet: Packet) => void;

  constructor(send: (packet: Packet) => void) {
    this.#send = send;
  }

  has(connection: string): boolean {
    return this.#open.has(connection);
  }

  /** Returns the connections that are open on these local addresses. */
  on(addresses: readonly string[]): string[] {
    return [...this.#open].flatMap(([connection, syn]) => (addresses.includes(syn.destination) ? [connection] : []));
  }

  /** Handles a segment from a client, and answers it. */
  receive(packet: Packet, { connection, flag }: Segment): void {
    if (flag === 'syn') this.#open.set(connection, packet);
    const isKnown = this.#open.has(connection);
    if (flag === 'fin') this.#open.delete(connection);
    this.#answer(packet, { connection, flag: isKnown ? flag : 'rst', isFromServer: true });
  }

  /** Aborts a socket and sends its client a reset, like SOCK_DESTROY. */
  abort(connection: string): void {
    const syn = this.#open.get(connection);
    this.#open.delete(connection);
    if (syn) this.#answer(syn, { connection, flag: 'rst', isFromServer: true });
  }

  /** Removes a socket without telling its client. */
  discard(connection: string): void {
    this.#open.delete(connection);
  }

  clear(): void {
    this.#open.clear();
  }

  #answer({ family, source, destination }: Packet, segment: Segment): void {
    const trace = { answered: () => {}, chance: null, counted: [] };
    this.#send({ family, source: destination, destination: source, what: 'segment', segment, trace });
  }
}
