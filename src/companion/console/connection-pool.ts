/**
 * Limits the connections that have not authenticated. When the pool is full, an old connection is closed to make room.
 * Refusing the new one instead would let idle connections lock out every client.
 */

import type { Socket } from 'node:net';

/** A browser opens up to six connections, so an address with this many is not singled out. */
const ORDINARY_CONNECTIONS_PER_ADDRESS = 16;
/** The length of the kernel's accept queue. A burst of connections that overflows it delays clients by seconds. */
export const LISTEN_BACKLOG = 4096;

export class ConnectionPool {
  readonly #capacity: number;
  /** The remote address of each connection, oldest first. */
  readonly #addresses = new Map<Socket, string>();
  readonly #byAddress = new Map<string, Set<Socket>>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Adds a connection. The caller must remove it when it closes. */
  add(socket: Socket): void {
    if (socket.destroyed) return;
    const address = socket.remoteAddress ?? '';
    this.#addresses.set(socket, address);
    this.#byAddress.getOrInsert(address, new Set()).add(socket);
    if (this.#addresses.size > this.#capacity) this.#evict();
  }

  remove(socket: Socket): void {
    const address = this.#addresses.get(socket);
    if (address === undefined) return;
    this.#addresses.delete(socket);
    const sockets = this.#byAddress.get(address)!;
    sockets.delete(socket);
    if (sockets.size === 0) this.#byAddress.delete(address);
  }

  /** Closes the oldest connection of the address that has the most, so that one host cannot displace the others. */
  #evict(): void {
    const largest = [...this.#byAddress.values()].reduce((a, b) => (b.size > a.size ? b : a));
    const [oldest] = largest.size > ORDINARY_CONNECTIONS_PER_ADDRESS ? largest : this.#addresses.keys();
    this.remove(oldest!);
    oldest!.destroy();
  }
}
