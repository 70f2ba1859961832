/**
 * Defines the messages between the companion process and the unprivileged HTTP process, which are lines of JSON. The
 * companion process verifies every token itself, so the HTTP process has no more rights than its clients.
 */

import type { Socket } from 'node:net';
import { LineSplitter } from '../../../client/lines.js';

export interface Asset {
  type: string;
  text: string;
}

/** A certificate and its private key, in PEM format. */
export interface TlsCredentials {
  cert: string;
  key: string;
}

export interface ListenSettings {
  host: string;
  port: number;
  tls: TlsCredentials | null;
  /** The static files and their URL paths. */
  assets: [string, Asset][];
}

export interface RequestHead {
  method: string;
  path: string;
  token: string;
  /** The IP address of the client. */
  address: string;
}

export type ResponseHeaders = Readonly<Record<string, string>>;

export type ResponseMessage =
  /** The request has a valid token. The HTTP process answers with `body`. */
  | { type: 'admit'; id: number }
  | { type: 'head'; id: number; status: number; headers: ResponseHeaders }
  | { type: 'write' | 'end'; id: number; text: string }
  | { type: 'abort'; id: number };

export type CompanionMessage =
  | { type: 'listen'; settings: ListenSettings }
  | { type: 'renew'; tls: TlsCredentials }
  | ResponseMessage;

export type HttpProcessMessage =
  | { type: 'listening' }
  | { type: 'failed'; reason: string }
  | ({ type: 'request'; id: number } & RequestHead)
  /** `text` is null if the request has no acceptable Content-Length. */
  | { type: 'body'; id: number; text: string | null }
  | { type: 'closed'; id: number };

export function sendMessage(channel: Socket, message: CompanionMessage | HttpProcessMessage): void {
  if (channel.writable) channel.write(`${JSON.stringify(message)}\n`);
}

/** Calls `onMessage` for each message. It closes the channel if a line is too long or invalid, or `onMessage` throws. */
export function receiveMessages<T>(channel: Socket, maxLength: number, onMessage: (message: T) => void): void {
  const lines = new LineSplitter();
  // Errors need no handling here, because a 'close' event follows every error.
  channel.on('error', () => undefined).once('end', () => channel.destroy());
  channel.setEncoding('utf8').on('data', (piece: string) => {
    try {
      for (const line of lines.add(piece)) onMessage(JSON.parse(line) as T);
      if (lines.rest.length > maxLength) channel.destroy();
    } catch {
      channel.destroy();
    }
  });
}
