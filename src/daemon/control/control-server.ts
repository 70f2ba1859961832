/**
 * The control socket's server. An invalid request gets an error reply that explains the problem, and never reaches the
 * state machine.
 */

import { chmodSync, chownSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readPeerCredentials, type PeerCredentials } from '../../../drivers/linux/sockets/peer-credentials.js';
import { Refused } from '../../client/errors.js';
import type { LinkHistory, LinkHistoryQuery } from '../../client/link-history.js';
import { SOCKET_NAME, type ControlRequest, type ConfigFileCommand } from '../../client/protocol.js';
import type { MoveListenerInput } from '../../core/input.js';
import { isClusterRequest } from '../../core/io/request-fields.js';
import type { ConfigFileText, DaemonStatus, JournalLine, CompanionEvent } from '../../core/reporting/daemon-status.js';
import { AUTHOR_MAX_LENGTH, type AuthoredRequest, type OperatorAnswer } from '../../core/request.js';
import { closeWithError, ControlConnection } from './control-connection.js';
import { PackageMoveWarningDispatcher } from './move-warnings.js';
import { verifyOperatorNote } from './operator-note.js';
import { affordableConnections, OPERATOR_ORDERS_MAX, UserQuota } from './quota.js';
import { accessAdvice, GROUP_ROLES, type GroupRole, type Role } from './roles.js';

export interface ControlHandler {
  status(): Promise<DaemonStatus>;
  clusterFile(): ConfigFileText;
  linkHistory(query: LinkHistoryQuery): Promise<LinkHistory>;
  ask(request: AuthoredRequest): Promise<OperatorAnswer>;
  /** Handles a request about the configuration file. Throws unless `pass` is the correct root-only token. */
  file(pass: string, order: ConfigFileCommand, by: string): Promise<OperatorAnswer>;
  listeners(input: MoveListenerInput): void;
  note(note: CompanionEvent): void;
  last(count?: number): readonly JournalLine[];
  follow(onLine: (line: JournalLine) => void): () => void;
}

/** While this many refused connections are still open, further ones are closed without a message. */
const REFUSED_MAX = 64;

export class ControlServer {
  readonly warnings: PackageMoveWarningDispatcher;
  readonly #server: Server;
  readonly #handler: ControlHandler;
  readonly #clients = new Set<ControlConnection>();
  readonly #refused = new Set<Socket>();
  readonly #gids = new Map<GroupRole, number>();
  /** The quota of each user and role. It is kept after the last connection, so that reconnecting does not reset it. */
  readonly #quotas = new Map<string, UserQuota>();
  readonly #affordableConnections = affordableConnections();
  readonly #path: string;
  #operatorOrders = 0;

  private constructor(runDir: string, handler: ControlHandler) {
    this.#path = join(runDir, SOCKET_NAME);
    this.warnings = new PackageMoveWarningDispatcher((input) => handler.listeners(input));
    this.#handler = handler;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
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

  /**
   * Gives a role to a group, or to nobody if `gid` is null, and disconnects the clients that lose it. Throws
   * `ErrnoException` without CAP_CHOWN.
   */
  setRoleGroup(role: GroupRole, gid: number | null): void {
    if (gid === null) this.#gids.delete(role);
    else this.#gids.set(role, gid);
    for (const client of this.#clients) {
      const hadRole = client.roles.includes(role);
      client.roles = this.#rolesOf(client.peer);
      if (hadRole && !client.roles.includes(role)) client.socket.destroy();
    }
    // A file has only one group. With several groups anyone can connect, and `#accept` refuses those without a role.
    const [first, second] = new Set(this.#gids.values());
    if (second !== undefined) return chmodSync(this.#path, 0o666);
    if (first !== undefined) chownSync(this.#path, -1, first);
    chmodSync(this.#path, first === undefined ? 0o600 : 0o660);
  }

  async close(): Promise<void> {
    for (const { socket } of this.#clients) socket.end();
    for (const socket of this.#refused) socket.destroy();
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      setTimeout(() => this.#clients.forEach(({ socket }) => socket.destroy()), 100).unref();
    });
  }

  #rolesOf({ uid, gids }: PeerCredentials): Role[] {
    if (uid === 0 || uid === process.geteuid?.()) return ['root'];
    return GROUP_ROLES.filter((role) => gids.includes(this.#gids.get(role) ?? -1));
  }

  #accept(socket: Socket): void {
    socket.on('error', () => socket.destroy());
    try {
      const peer = readPeerCredentials(socket);
      const roles = this.#rolesOf(peer);
      const quota = this.#admit(peer.uid, roles[0]);
      const client = new ControlConnection(socket, peer, roles, quota);
      this.#clients.add(client);
      quota.add(socket);
      socket.on('close', () => {
        this.#clients.delete(client);
        quota.remove(socket);
      });
      client.serve((request) => this.#execute(request, client)).catch(() => socket.destroy());
    } catch (error) {
      if (this.#refused.size >= REFUSED_MAX) return void socket.destroy();
      this.#refused.add(socket);
      socket.on('close', () => this.#refused.delete(socket));
      closeWithError(socket, error as Error);
    }
  }

  /** Returns the user's quota, or throws the reason why the user may not open a connection. */
  #admit(uid: number, role: Role | undefined): UserQuota {
    if (role === undefined) {
      throw new Refused(
        `permission denied on batond's control socket ${this.#path}\n${accessAdvice(GROUP_ROLES)}`,
        'permission-denied',
      );
    }
    const quota = this.#quotas.getOrInsertComputed(`${role} ${uid}`, () => new UserQuota(role));
    const limit = Math.min(quota.limits.connections, this.#affordableConnections);
    const ofRole = [...this.#quotas.values()].reduce((sum, one) => sum + (one.role === role ? one.connections : 0), 0);
    if (quota.connections >= limit || ofRole >= 2 * limit) {
      throw new Refused(
        `too many connections to batond: the limit is ${limit} for this user and ${2 * limit} for the ${role} role\nTo see which programs are connected, run: ss -xp`,
        'busy',
      );
    }
    return quota;
  }

  async #execute(request: ControlRequest, client: ControlConnection): Promise<void> {
    const [handler, { id }] = [this.#handler, request];
    switch (request.ask) {
      case 'status':
        return client.reply({ id, status: await handler.status() });
      case 'cluster-file':
        return client.reply({ id, clusterFile: handler.clusterFile() });
      case 'link-history':
        return client.reply({ id, linkHistory: await handler.linkHistory(request) });
      case 'operator': {
        const by = ((client.isRoot && request.onBehalfOf) || client.user).slice(0, AUTHOR_MAX_LENGTH);
        return client.reply({ id, operator: await this.#sendOrder({ ...request.request, by }, client) });
      }
      case 'file':
        return client.reply({ id, operator: await handler.file(request.pass, request, client.user) });
      case 'note':
        handler.note(client.isRoot ? request.note : verifyOperatorNote(request.note, client.user, handler.last()));
        return client.reply({ id, end: true });
      case 'moves':
        return client.subscribe(() =>
          this.warnings.listen(request.package, request.readyWithinMs, (move) => client.reply({ id, move })),
        );
      case 'ready':
        this.warnings.ready(request.warning);
        return client.reply({ id, end: true });
      case 'events':
        for (const event of linesAfter(handler.last(request.last), request.after)) client.reply({ id, event });
        if (request.follow) return client.subscribe(() => handler.follow((event) => client.reply({ id, event })));
        return client.reply({ id, end: true });
    }
  }

  async #sendOrder(request: AuthoredRequest, client: ControlConnection): Promise<OperatorAnswer> {
    if (client.isRoot || !isClusterRequest(request)) return this.#handler.ask(request);
    if (this.#operatorOrders >= OPERATOR_ORDERS_MAX) {
      return { ok: false, code: 'busy', text: 'too many requests are waiting for an answer. Try again in a moment' };
    }
    this.#operatorOrders++;
    return this.#handler.ask(request).finally(() => this.#operatorOrders--);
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
