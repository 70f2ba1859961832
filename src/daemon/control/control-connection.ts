/** Reads the requests of one client and writes the responses, within the client's roles and quota. */

import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PeerCredentials } from '../../../drivers/linux/sockets/peer-credentials.js';
import { Refused } from '../../client/errors.js';
import { LineSplitter } from '../../client/lines.js';
import type { ControlAnswer, ControlRequest } from '../../client/protocol.js';
import { parseControlLine, requestIdAtStart } from './control-request.js';
import { describePeer } from './order-log.js';
import { REQUESTS_IN_FLIGHT_MAX, type UserQuota } from './quota.js';
import { permissionRefusal, type Role } from './roles.js';

/** Executes a permitted request. The message of any error is sent to the client. */
type Executor = (request: ControlRequest) => Promise<void>;

/** The approximate memory that a queued write needs in addition to its text. */
const WRITE_OVERHEAD_BYTES = 256;
const LINGER_MS = 1000;
const READS: readonly ControlRequest['ask'][] = ['status', 'cluster-file', 'events', 'link-history'];

function errorAnswer(id: number, error: unknown): ControlAnswer {
  const code = error instanceof Refused ? error.code : 'failed';
  return { id, error: error instanceof Error ? error.message : String(error), code };
}

/** Sends a last error and closes the socket after a delay, because a client that is still writing would miss it. */
export function closeWithError(socket: Socket, refusal: Error, id = 0): void {
  socket.end(`${JSON.stringify(errorAnswer(id, refusal))}\n`);
  setTimeout(() => socket.destroy(), LINGER_MS).unref();
}

export class ControlConnection {
  readonly socket: Socket;
  readonly peer: PeerCredentials;
  roles: readonly Role[];
  readonly #quota: UserQuota;
  readonly #subscriptions: (() => void)[] = [];
  readonly #inFlight = new Set<Promise<void>>();
  #user: string | undefined;

  constructor(socket: Socket, peer: PeerCredentials, roles: readonly Role[], quota: UserQuota) {
    this.socket = socket;
    this.peer = peer;
    this.roles = roles;
    this.#quota = quota;
    socket.on('close', () => this.#unsubscribe());
  }

  get isRoot(): boolean {
    return this.roles.includes('root');
  }

  /** The client's user, as the event log names it. */
  get user(): string {
    return (this.#user ??= describePeer(this.peer));
  }

  reply(answer: ControlAnswer): void {
    const { socket } = this;
    if (!socket.writable) return;
    const line = `${JSON.stringify(answer)}\n`;
    const bytes = line.length + WRITE_OVERHEAD_BYTES;
    socket.write(line, () => this.#quota.countBuffered(socket, -bytes));
    this.#quota.countBuffered(socket, bytes);
  }

  /** Starts a subscription that lasts as long as the connection. `start` returns the function that ends it. */
  subscribe(start: () => () => void): void {
    const { subscriptions: limit } = this.#quota.limits;
    if (this.#quota.subscriptions >= limit) {
      throw new Refused(`this user has reached the limit of ${limit} subscriptions to events and moves`, 'busy');
    }
    if (this.socket.destroyed) return;
    this.#subscriptions.push(start());
    this.#quota.subscriptions++;
  }

  /** Serves the client until it stops sending. Rejects if the connection breaks. */
  async serve(execute: Executor): Promise<void> {
    const { socket } = this;
    const { lineBytes } = this.#quota.limits;
    const splitter = new LineSplitter();
    // In Latin-1, the length of a string is its size in bytes. Complete lines are then decoded as UTF-8.
    const chunks = socket.setEncoding('latin1').iterator({ destroyOnReturn: false }) as AsyncIterable<string>;
    for await (const chunk of chunks) {
      this.#quota.countBuffered(socket, chunk.length);
      for (const line of splitter.add(chunk)) {
        if (line.length > lineBytes) return this.#refuseLongLine(line);
        await this.#handleLine(Buffer.from(line, 'latin1').toString(), execute);
        this.#quota.countBuffered(socket, -line.length - 1);
        await (this.#inFlight.size < REQUESTS_IN_FLIGHT_MAX ? nextTurn() : Promise.race(this.#inFlight));
        if (socket.destroyed) return;
      }
      if (splitter.rest.length > lineBytes) return this.#refuseLongLine(splitter.rest);
    }
    this.#unsubscribe();
    await Promise.all(this.#inFlight);
    socket.end();
  }

  async #handleLine(line: string, execute: Executor): Promise<void> {
    const request = parseControlLine(line);
    if ('error' in request) return this.reply({ ...request, code: 'invalid-request' });
    const { id } = request;
    const refusal = permissionRefusal(this.roles, request);
    if (refusal !== null) return this.reply({ id, error: refusal, code: 'permission-denied' });
    const job = async (): Promise<void> => {
      try {
        if (!this.socket.destroyed) await execute(request);
      } catch (error) {
        this.reply(errorAnswer(id, error));
      }
    };
    // Queue these requests by user, so that no number of connections can keep the engine or this thread from a move.
    const mayOperate = this.isRoot || this.roles.includes('operator');
    if (!this.isRoot && READS.includes(request.ask)) return this.#quota.reads.run(job, !mayOperate);
    if (!mayOperate) return this.#quota.reports.run(job);
    const running: Promise<void> = job().then(() => void this.#inFlight.delete(running));
    this.#inFlight.add(running);
  }

  #refuseLongLine(line: string): void {
    const kib = this.#quota.limits.lineBytes / 1024;
    const limit = kib < 1024 ? `${kib} KiB` : `${kib / 1024} MiB`;
    this.#unsubscribe();
    closeWithError(
      this.socket,
      new Refused(`the request is longer than the limit of ${limit}`, 'invalid-request'),
      requestIdAtStart(line),
    );
    // Discard the rest, so that a client with blocking writes gets as far as reading the error.
    setImmediate(() => this.socket.resume());
  }

  #unsubscribe(): void {
    this.#quota.subscriptions -= this.#subscriptions.length;
    for (const end of this.#subscriptions.splice(0)) end();
  }
}
