/**
 * Exchanges frames with a tie-breaker over TCP connections that stay open. TCP needs more than 200 ms to recover from a
 * lost packet, which a lease can hardly spare. An unanswered request is therefore repeated on another
 * connection, and the first answer counts. Every request is safe to repeat.
 */

import { connect, type Socket } from 'node:net';
import type { Ms } from '../../../src/base/time.js';
import type { TieBreakerAddress } from '../../../src/config/values/tie-breaker-address.js';
import { DnsCache } from '../dns-cache.js';
import { FrameReader } from './protocol.js';

/** The attempts are spread evenly over the request's time limit. */
const ATTEMPTS = 12;
/** A failed attempt is followed by the next one without a delay, until this many have failed. */
const IMMEDIATE_ATTEMPTS = 4;
/** A pause of the tie-breaker leaves one connection for each attempt. Those beyond this number are closed. */
const IDLE_MAX = 6;

/** `code` is an errno name, or one of TIMEOUT, CLOSED and INVALID. */
export type Exchange = { frame: Buffer } | { code: string };

interface Connection {
  socket: Socket;
  /** It is null while the connection is idle. */
  onOutcome: ((outcome: Exchange) => void) | null;
}

export class TieBreakerConnections {
  readonly #address: TieBreakerAddress;
  readonly #names = new DnsCache();
  readonly #open = new Set<Connection>();
  #isClosed = false;

  constructor(address: TieBreakerAddress) {
    this.#address = address;
  }

  /**
   * Sends a frame and returns the answer. It never throws, and returns within `withinMs`. With `outlastsRestart`, it keeps
   * trying while connections are refused or closed.
   */
  exchange(frame: Buffer, withinMs: Ms, outlastsRestart = false): Promise<Exchange> {
    return new Promise((resolve) => {
      const pending = new Set<Connection>();
      const failures: Exchange[] = [];
      let isSettled = false;
      const settle = (outcome: Exchange): void => {
        if (isSettled) return;
        isSettled = true;
        clearInterval(repeat);
        if ('code' in outcome) this.#names.rotateAddresses(this.#address.host);
        resolve(outcome);
      };
      const attempt = (): void => {
        if (this.#isClosed) settle({ code: 'CLOSED' });
        if (isSettled) return;
        const connection = this.#take();
        pending.add(connection);
        connection.onOutcome = (outcome) => {
          pending.delete(connection);
          if ('frame' in outcome) return settle(outcome);
          failures.push(outcome);
          if (failures.length < IMMEDIATE_ATTEMPTS) attempt();
          else if (pending.size === 0 && !outlastsRestart) settle(outcome);
        };
        connection.socket.write(frame);
      };
      const repeat = setInterval(attempt, withinMs / ATTEMPTS);
      // Slower attempts may finish until the deadline, which leaves their connections ready for the next lost packet.
      setTimeout(() => {
        settle(failures.length >= IMMEDIATE_ATTEMPTS ? failures.at(-1)! : { code: 'TIMEOUT' });
        for (const connection of [...pending]) this.#drop(connection, 'TIMEOUT');
      }, withinMs).unref();
      attempt();
    });
  }

  /** Closes all connections. A request that is in progress is not repeated. */
  close(): void {
    this.#isClosed = true;
    for (const connection of [...this.#open]) this.#drop(connection, 'CLOSED');
  }

  /** Uses the idle connections in turn, so that no firewall or NAT forgets one of them. */
  #take(): Connection {
    const connection = [...this.#open].find(({ onOutcome }) => onOutcome === null) ?? this.#connect();
    this.#open.delete(connection);
    this.#open.add(connection);
    return connection;
  }

  #connect(): Connection {
    const { host, port } = this.#address;
    const socket = connect({ host, port, noDelay: true, lookup: this.#names.lookup });
    const connection: Connection = { socket, onOutcome: null };
    const reader = new FrameReader();
    socket.on('data', (chunk: Buffer) => {
      const frame = reader.add(chunk);
      const { onOutcome } = connection;
      if (frame === 'invalid' || onOutcome === null) return this.#drop(connection, 'INVALID');
      if (frame === 'incomplete') return;
      connection.onOutcome = null;
      if ([...this.#open].filter((one) => one.onOutcome === null).length > IDLE_MAX) this.#drop(connection, 'CLOSED');
      onOutcome({ frame });
    });
    socket.on('error', ({ code = 'CLOSED' }: NodeJS.ErrnoException) => this.#drop(connection, code));
    socket.on('end', () => this.#drop(connection, 'CLOSED'));
    return connection;
  }

  #drop(connection: Connection, code: string): void {
    if (!this.#open.delete(connection)) return;
    const { socket, onOutcome } = connection;
    // A reset discards the unacknowledged request, which the kernel would otherwise go on retransmitting.
    if (code === 'TIMEOUT' && !socket.connecting && !socket.destroyed) socket.resetAndDestroy();
    else socket.destroy();
    onOutcome?.({ code });
  }
}
