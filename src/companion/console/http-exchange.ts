/** Represents, in the companion process, the requests that the HTTP process relays. That process is not trusted. */

import { isIP, type Socket } from 'node:net';
import { sendMessage, type HttpProcessMessage, type RequestHead, type ResponseHeaders } from './http/channel.js';
import { HTTP_LIMITS } from './http/limits.js';
import { HttpError } from './request-body.js';

/** Event streams are closed while the HTTP process has not read this many bytes. At twice as many, it is replaced. */
const MAX_CHANNEL_BACKLOG_BYTES = 64 * 1024 * 1024;

/** A request and its response. */
export interface HttpExchange extends RequestHead {
  /** A signal that is aborted when an admitted request has been answered, or its client has disconnected. */
  closed: AbortSignal;
  /**
   * Declares that the token is valid, and returns the body, or null if the request has no acceptable Content-Length.
   * Throws `HttpError` if too many requests are in progress.
   */
  admit(): Promise<string | null>;
  writeHead(status: number, headers: ResponseHeaders): void;
  write(text: string): void;
  end(text: string): void;
  /** Closes the client's connection. */
  abort(): void;
}

export type HttpHandler = (exchange: HttpExchange) => void;

export class HttpExchanges {
  readonly #channel: Socket;
  readonly #handler: HttpHandler;
  readonly #admitted = new Map<number, { closing: AbortController; setBody: (text: string | null) => void }>();

  constructor(channel: Socket, handler: HttpHandler) {
    this.#channel = channel;
    this.#handler = handler;
    channel.once('close', () => {
      for (const id of this.#admitted.keys()) this.#close(id);
    });
  }

  /** Handles a message about a request. Throws an `Error` if the HTTP process violates the protocol. */
  receive(message: Extract<HttpProcessMessage, { id: number }>): void {
    const { id } = message;
    if (message.type === 'closed') return this.#close(id);
    if (message.type === 'body') {
      return this.#admitted.get(id)?.setBody(typeof message.text === 'string' ? message.text : null);
    }
    const { method, path, token, address } = message;
    const isValid = Number.isInteger(id) && [method, path, token, address].every((field) => typeof field === 'string');
    if (!isValid || this.#admitted.has(id)) throw new Error('the HTTP process sent an invalid message');
    if (this.#channel.writableLength > 2 * MAX_CHANNEL_BACKLOG_BYTES) {
      throw new Error('the HTTP process does not read its responses');
    }
    this.#handler(this.#open(id, { method, path, token, address: isIP(address) ? address : 'an unknown address' }));
  }

  #open(id: number, head: RequestHead): HttpExchange {
    const channel = this.#channel;
    const closing = new AbortController();
    const abort = (): void => {
      sendMessage(channel, { type: 'abort', id });
      this.#close(id);
    };
    return {
      ...head,
      closed: closing.signal,
      admit: () => this.#admit(id, closing),
      writeHead: (status, headers) => sendMessage(channel, { type: 'head', id, status, headers }),
      write: (text) =>
        channel.writableLength > MAX_CHANNEL_BACKLOG_BYTES
          ? abort()
          : sendMessage(channel, { type: 'write', id, text }),
      end: (text) => sendMessage(channel, { type: 'end', id, text }),
      abort,
    };
  }

  #admit(id: number, closing: AbortController): Promise<string | null> {
    const limit = HTTP_LIMITS.activeRequests;
    if (this.#admitted.size >= limit) {
      throw new HttpError(503, `The web console of this node has reached its limit of ${limit} concurrent requests.`);
    }
    sendMessage(this.#channel, { type: 'admit', id });
    return new Promise((setBody) => this.#admitted.set(id, { closing, setBody }));
  }

  #close(id: number): void {
    const request = this.#admitted.get(id);
    this.#admitted.delete(id);
    request?.closing.abort();
    request?.setBody(null);
  }
}
