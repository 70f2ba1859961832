/**
 * Handles the connections of the HTTP process. It serves the static files, which reveal nothing about the cluster, and
 * relays all other requests to the companion process. A body is relayed only after the token has been verified.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { ConnectionPool } from '../connection-pool.js';
import { sendMessage, type ListenSettings, type ResponseMessage } from './channel.js';
import { HTTP_LIMITS } from './limits.js';

const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};
/** Paths and tokens are cut to this length, which no valid one reaches. */
const MAX_FIELD_LENGTH = 128;
/** Requests are refused while the companion process has not read this many bytes. */
const MAX_CHANNEL_BACKLOG_BYTES = 8 * 1024 * 1024;

interface Connection {
  /** The TCP socket, also if the connection uses TLS. */
  socket: Socket;
  requests: Set<OpenRequest>;
}

interface OpenRequest {
  id: number;
  connection: Connection;
  response: ServerResponse;
  isAdmitted: boolean;
  timer?: NodeJS.Timeout;
}

/** Identifies a connection. Node.js has no public link from a TLS socket to its TCP socket. */
const endpointsOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;

export class RequestRelay {
  readonly #channel: Socket;
  readonly #assets: ReadonlyMap<string, { type: string; bytes: Buffer }>;
  readonly #idle = new ConnectionPool(HTTP_LIMITS.idleConnections);
  readonly #connections = new Map<string, Connection>();
  readonly #relayed = new Map<number, OpenRequest>();
  #nextId = 1;

  constructor(server: Server, channel: Socket, assets: ListenSettings['assets']) {
    this.#channel = channel;
    this.#assets = new Map(assets.map(([path, { type, text }]) => [path, { type, bytes: Buffer.from(text) }]));
    server.on('connection', (socket: Socket) => this.#accept(socket));
    server.on('request', (request, response) => this.#receive(request, response));
  }

  /** Applies a message from the companion process to its request, unless the client has disconnected. */
  respond(message: ResponseMessage): void {
    const open = this.#relayed.get(message.id);
    if (open === undefined) return;
    const { response, connection } = open;
    switch (message.type) {
      case 'admit':
        return this.#admit(open);
      case 'head':
        if (response.headersSent) return void connection.socket.destroy();
        return response.writeHead(message.status, message.headers).flushHeaders();
      case 'write':
        if (response.writableLength > HTTP_LIMITS.streamBacklogBytes) return void connection.socket.destroy();
        return void response.write(message.text);
      case 'end':
        return this.#end(open, message.text);
      case 'abort':
        return void connection.socket.destroy();
    }
  }

  #accept(socket: Socket): void {
    const key = endpointsOf(socket);
    const connection: Connection = { socket, requests: new Set() };
    this.#connections.set(key, connection);
    this.#idle.add(socket);
    socket.once('close', () => {
      if (this.#connections.get(key) === connection) this.#connections.delete(key);
      this.#idle.remove(socket);
      // A pipelined response that is still queued gets no 'close' event.
      for (const open of connection.requests) this.#forget(open);
    });
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const connection = this.#connections.get(endpointsOf(request.socket));
    if (connection === undefined || connection.requests.size >= HTTP_LIMITS.pipelinedRequests) {
      return void request.socket.destroy();
    }
    const open: OpenRequest = { id: this.#nextId++, connection, response, isAdmitted: false };
    connection.requests.add(open);
    response.once('close', () => this.#forget(open));
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value);
    const { method = '', url = '', headers } = request;
    const [path = ''] = url.slice(0, MAX_FIELD_LENGTH).split('?');
    const asset = method === 'GET' || method === 'HEAD' ? this.#assets.get(path) : undefined;
    if (asset) {
      response.writeHead(200, { 'content-type': `${asset.type}; charset=utf-8` });
      return this.#end(open, asset.bytes);
    }
    if (this.#channel.writableLength > MAX_CHANNEL_BACKLOG_BYTES) {
      response.writeHead(503, { 'content-type': 'text/plain; charset=utf-8' });
      return this.#end(open, 'The web console is overloaded. Try again in a moment.\n');
    }
    const token = /^Bearer (\S+)$/i.exec(headers.authorization ?? '')?.[1]?.slice(0, MAX_FIELD_LENGTH) ?? '';
    const address = connection.socket.remoteAddress ?? '';
    this.#relayed.set(open.id, open);
    sendMessage(this.#channel, { type: 'request', id: open.id, method, path, token, address });
  }

  #admit(open: OpenRequest): void {
    open.isAdmitted = true;
    this.#idle.remove(open.connection.socket);
    const request = open.response.req;
    const send = (text: string | null): void => sendMessage(this.#channel, { type: 'body', id: open.id, text });
    if (Number(request.headers['content-length']) <= HTTP_LIMITS.bodyBytes) {
      readText(request).then(send, () => open.connection.socket.destroy());
    } else {
      send(null);
    }
  }

  #end(open: OpenRequest, body: string | Buffer): void {
    open.timer = setTimeout(() => open.connection.socket.destroy(), HTTP_LIMITS.responseMs);
    open.response.end(body);
  }

  #forget(open: OpenRequest): void {
    const { socket, requests } = open.connection;
    clearTimeout(open.timer);
    requests.delete(open);
    if (this.#relayed.delete(open.id)) sendMessage(this.#channel, { type: 'closed', id: open.id });
    if (open.isAdmitted && ![...requests].some(({ isAdmitted }) => isAdmitted)) this.#idle.add(socket);
  }
}
