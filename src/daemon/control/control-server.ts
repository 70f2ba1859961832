/**
 * The control socket's server. An invalid request gets an error reply that explains the problem, and never reaches the
 * state machine.
 */
import { chmodSync, chownSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ConfigFileText, DaemonStatus, JournalLine, CompanionEvent } from '../../client/document.js';
import { LineSplitter } from '../../client/lines.js';
import {
  CONTROL_LINE_MAX_BYTES,
  SOCKET_NAME,
  type ControlAnswer,
  type ConfigFileCommand,
} from '../../client/protocol.js';
import type { MoveListenerInput } from '../../core/input.js';
import type { OperatorAnswer, OperatorRequest } from '../../core/request.js';
import { parseControlRequest } from './control-request.js';
import { PackageMoveWarningDispatcher } from './move-warnings.js';

export interface ControlHandler {
  status(): Promise<DaemonStatus>;
  clusterFile(): ConfigFileText;
  ask(request: OperatorRequest): Promise<OperatorAnswer>;
  /** Handles a request about the configuration file. Throws unless `pass` is the correct root-only token. */
  file(pass: string, order: ConfigFileCommand): Promise<OperatorAnswer>;
  listeners(input: MoveListenerInput): void;
  note(note: CompanionEvent): void;
  last(count?: number): readonly JournalLine[];
  follow(onLine: (line: JournalLine) => void): () => void;
}

/** A client that does not read is disconnected once this many bytes are queued for it. */
const BACKLOG_MAX = 4 * CONTROL_LINE_MAX_BYTES;

export class ControlServer {
  readonly warnings: PackageMoveWarningDispatcher;
  readonly #server: Server;
  readonly #clients = new Set<Socket>();
  readonly #path: string;

  private constructor(runDir: string, handler: ControlHandler) {
    this.#path = join(runDir, SOCKET_NAME);
    this.warnings = new PackageMoveWarningDispatcher((input) => handler.listeners(input));
    this.#server = createServer((socket) => this.#serve(socket, handler));
  }

  /**
   * Starts listening, and replaces any stale socket file. The caller has already checked that no daemon is listening
   * there.
   */
  static async open(runDir: string, handler: ControlHandler): Promise<ControlServer> {
    const server = new ControlServer(runDir, handler);
    rmSync(server.#path, { force: true });
    const before = process.umask(0o177);
    try {
      await new Promise<void>((resolve, reject) => {
        // Errors after startup come from connections that could not be accepted for lack of file descriptors, and are
        // ignored.
        server.#server.on('error', reject);
        server.#server.listen(server.#path, resolve);
      });
    } finally {
      process.umask(before);
    }
    return server;
  }

  /** Gives a group access to the socket. Throws `ErrnoException` without CAP_CHOWN. */
  grantGroupAccess(gid: number): void {
    chownSync(this.#path, -1, gid);
    chmodSync(this.#path, 0o660);
  }

  /** Allows only root to open new connections. */
  restrictToRoot(): void {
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
    const lines = new LineSplitter();
    socket.setEncoding('utf8');
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#clients.delete(socket);
      for (const end of unfollow) end();
    });
    const reply = (answer: ControlAnswer): void => {
      if (socket.writableLength > BACKLOG_MAX) socket.destroy();
      else if (socket.writable) socket.write(JSON.stringify(answer) + '\n');
    };
    socket.on('data', (piece: string) => {
      for (const line of lines.add(piece)) {
        const follows = answer(line, handler, this.warnings, reply);
        if (follows) unfollow.push(follows);
      }
      if (lines.rest.length > CONTROL_LINE_MAX_BYTES) socket.destroy();
    });
  }
}

/** Handles one request line. If the request subscribes to events or moves, this returns the function that unsubscribes. */
function answer(
  line: string,
  handler: ControlHandler,
  warnings: PackageMoveWarningDispatcher,
  reply: (answer: ControlAnswer) => void,
): (() => void) | undefined {
  let id = 0;
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
    const given = (parsed as { id?: unknown } | null)?.id;
    if (typeof given === 'number') id = given;
  } catch {
    reply({ id, error: 'not JSON' });
    return undefined;
  }
  const request = parseControlRequest(parsed);
  if (typeof request === 'string') {
    reply({ id, error: request });
    return undefined;
  }
  const failed = (error: unknown): void => reply({ id, error: error instanceof Error ? error.message : String(error) });
  switch (request.ask) {
    case 'status':
      handler.status().then((status) => reply({ id, status }), failed);
      return undefined;
    case 'cluster-file':
      reply({ id, clusterFile: handler.clusterFile() });
      return undefined;
    case 'operator':
      handler.ask(request.request).then((operator) => reply({ id, operator }), failed);
      return undefined;
    case 'file':
      handler.file(request.pass, request).then((operator) => reply({ id, operator }), failed);
      return undefined;
    case 'note':
      handler.note(request.note);
      reply({ id, end: true });
      return undefined;
    case 'moves':
      return warnings.listen(request.package, request.readyWithinMs, (move) => reply({ id, move }));
    case 'ready':
      warnings.ready(request.warning);
      reply({ id, end: true });
      return undefined;
    case 'events':
      for (const event of linesAfter(handler.last(request.last), request.after)) reply({ id, event });
      if (request.follow) return handler.follow((event) => reply({ id, event }));
      reply({ id, end: true });
      return undefined;
  }
}

/**
 * Returns the events after `lastSeen`. That event is searched for by content, because the wall clock may have been
 * changed. Timestamps are compared only if it is not stored, for example because a killed daemon never wrote it.
 * `lastSeen` comes from the client and has not been validated.
 */
function linesAfter(lines: readonly JournalLine[], lastSeen: JournalLine | undefined): readonly JournalLine[] {
  if (typeof lastSeen?.time !== 'string') return lines;
  const asSent = (line: JournalLine): unknown => JSON.parse(JSON.stringify(line));
  const index = lines.findLastIndex((line) => line.time === lastSeen.time && isDeepStrictEqual(asSent(line), lastSeen));
  return index >= 0 ? lines.slice(index + 1) : lines.filter(({ time }) => time > lastSeen.time);
}
