/** The server of the control socket. A bad request is answered with an error that says why, and never reaches the machine. */
import { chmodSync, chownSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ClusterFileText, DaemonStatus, JournalLine, Note } from '../client/document.js';
import { Lines } from '../client/lines.js';
import { LINE_MAX, SOCKET_NAME, type ControlAnswer, type FileOrder } from '../client/protocol.js';
import type { ListenersInput } from '../input.js';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import { readRequest } from './control-request.js';
import { MoveWarnings } from './move-warnings.js';

export interface ControlHandler {
  status(): Promise<DaemonStatus>;
  clusterFile(): ClusterFileText;
  ask(request: OperatorRequest): Promise<OperatorAnswer>;
  /** Throws unless `pass` is right. */
  file(pass: string, order: FileOrder): Promise<OperatorAnswer>;
  listeners(input: ListenersInput): void;
  note(note: Note): void;
  last(count?: number): readonly JournalLine[];
  follow(onLine: (line: JournalLine) => void): () => void;
}

/** A client that does not read is dropped once this much waits for it. */
const BACKLOG_MAX = 4 * LINE_MAX;

export class ControlServer {
  readonly warnings: MoveWarnings;
  readonly #server: Server;
  readonly #clients = new Set<Socket>();
  readonly #path: string;

  private constructor(runDir: string, handler: ControlHandler) {
    this.#path = join(runDir, SOCKET_NAME);
    this.warnings = new MoveWarnings((input) => handler.listeners(input));
    this.#server = createServer((socket) => this.#serve(socket, handler));
  }

  /** A socket file that a dead daemon left is replaced; whether a live one listens was checked before. */
  static async open(runDir: string, handler: ControlHandler): Promise<ControlServer> {
    const server = new ControlServer(runDir, handler);
    rmSync(server.#path, { force: true });
    const before = process.umask(0o177);
    try {
      await new Promise<void>((resolve, reject) => {
        // Later ones are connections that could not be accepted, for want of descriptors: their loss.
        server.#server.on('error', reject);
        server.#server.listen(server.#path, resolve);
      });
    } finally {
      process.umask(before);
    }
    return server;
  }

  /** Lets this group use the socket, too. Throws ErrnoException without CAP_CHOWN. */
  share(gid: number): void {
    chownSync(this.#path, -1, gid);
    chmodSync(this.#path, 0o660);
  }

  /** No new client but root's. */
  unshare(): void {
    chmodSync(this.#path, 0o600);
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.end();
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      setTimeout(() => this.#clients.forEach((client) => client.destroy()), 100).unref();
    });
  }

  #serve(socket: Socket, handler: ControlHandler): void {
    this.#clients.add(socket);
    const unfollow: (() => void)[] = [];
    const lines = new Lines();
    socket.setEncoding('utf8');
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#clients.delete(socket);
      for (const end of unfollow) end();
    });
    const say = (answer: ControlAnswer): void => {
      if (socket.writableLength > BACKLOG_MAX) socket.destroy();
      else if (socket.writable) socket.write(JSON.stringify(answer) + '\n');
    };
    socket.on('data', (piece: string) => {
      for (const line of lines.add(piece)) {
        const follows = answer(line, handler, this.warnings, say);
        if (follows) unfollow.push(follows);
      }
      if (lines.rest.length > LINE_MAX) socket.destroy();
    });
  }
}

/** Returns the function that ends a following of events or moves, if the line asked for one. */
function answer(
  line: string,
  handler: ControlHandler,
  warnings: MoveWarnings,
  say: (answer: ControlAnswer) => void,
): (() => void) | undefined {
  let id = 0;
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
    const given = (parsed as { id?: unknown } | null)?.id;
    if (typeof given === 'number') id = given;
  } catch {
    say({ id, error: 'not JSON' });
    return undefined;
  }
  const request = readRequest(parsed);
  if (typeof request === 'string') {
    say({ id, error: request });
    return undefined;
  }
  const failed = (error: unknown): void => say({ id, error: error instanceof Error ? error.message : String(error) });
  switch (request.ask) {
    case 'status':
      handler.status().then((status) => say({ id, status }), failed);
      return undefined;
    case 'cluster-file':
      say({ id, clusterFile: handler.clusterFile() });
      return undefined;
    case 'operator':
      handler.ask(request.request).then((operator) => say({ id, operator }), failed);
      return undefined;
    case 'file':
      handler.file(request.pass, request).then((operator) => say({ id, operator }), failed);
      return undefined;
    case 'note':
      handler.note(request.note);
      say({ id, end: true });
      return undefined;
    case 'moves':
      return warnings.listen(request.package, request.readyWithinMs, (move) => say({ id, move }));
    case 'ready':
      warnings.ready(request.warning);
      say({ id, end: true });
      return undefined;
    case 'events':
      for (const event of linesAfter(handler.last(request.last), request.after)) say({ id, event });
      if (request.follow) return handler.follow((event) => say({ id, event }));
      say({ id, end: true });
      return undefined;
  }
}

/**
 * The line is looked for, since the wall clock may have been set. Only if it is not kept, as when a killed daemon had not written
 * it yet, does its time decide. The fields of `seen` come from the client, and were not checked.
 */
function linesAfter(lines: readonly JournalLine[], seen: JournalLine | undefined): readonly JournalLine[] {
  if (typeof seen?.time !== 'string') return lines;
  const asSent = (line: JournalLine): unknown => JSON.parse(JSON.stringify(line));
  const index = lines.findLastIndex((line) => line.time === seen.time && isDeepStrictEqual(asSent(line), seen));
  return index >= 0 ? lines.slice(index + 1) : lines.filter(({ time }) => time > seen.time);
}
