/**
 * Sends POST requests to etcd's JSON gateway, one at a time over keep-alive connections, starting with the endpoint
 * that answered last. Each request has its own deadline, and the outcome of a request that was sent but not answered is
 * unknown. A repeatable request also goes to the next endpoint if no response arrives for a while, because a frozen etcd
 * member still accepts connections.
 */

import { Agent as PlainAgent, request as plainRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Ms } from '../../src/base/time.js';
import { PEM_FILE_MAX_BYTES, readRegularFileSync } from '../../src/config/reading/bounded-file.js';
import type { EtcdArbiterSettings } from './arbiter-port.js';
import { DnsCache } from './dns-cache.js';
import { explainEtcdError, explainHttpError, type EtcdFailure, type ConnectionStage } from './etcd-errors.js';

/** The result of a request to etcd. After a failure, `sent` means that etcd may still have executed the request. */
export type EtcdResponse = { ok: true; body: unknown } | ({ ok: false; sent: boolean } & EtcdFailure);

/** This limit is far above any valid response. It stops baton from reading an endless stream from some other server. */
const ANSWER_BYTES_MAX = 4 << 20;
const TEXT_MAX = 200;
/**
 * No further endpoint is tried if less time than this remains. A timer may fire slightly early, and the remainder is
 * too short for a response.
 */
const MIN_ATTEMPT_MS = 5;
/** All endpoints are asked within this part of the time limit, because a lease ends long before a late answer is useless. */
const STAGGER_FRACTION = 0.3;

const NO_ENDPOINT: EtcdResponse = { ok: false, sent: false, text: 'the configuration file lists no etcd endpoint' };

type Settings = EtcdArbiterSettings['arbiter'];

export class EtcdGateway {
  readonly #settings: Settings;
  readonly #endpoints: readonly URL[];
  readonly #dnsCache = new DnsCache();
  readonly #agents = new Map<number, PlainAgent | TlsAgent>();
  /** The index of the endpoint to try first, which is the one that answered last. */
  #preferredIndex = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#endpoints = settings.endpoints.map((text) => new URL(text));
  }

  /**
   * Sends a request and never throws. While time remains, a `repeatable` request goes to the next endpoint after any
   * failure, or in parallel if an endpoint stays silent. Any other request is retried only if it certainly was not
   * sent.
   */
  post(path: string, body: unknown, withinMs: Ms, repeatable: boolean): Promise<EtcdResponse> {
    const text = JSON.stringify(body);
    return repeatable ? this.#postToAny(path, text, withinMs) : this.#postOnce(path, text, withinMs);
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
    this.#agents.clear();
  }

  async #postOnce(path: string, body: string, withinMs: Ms): Promise<EtcdResponse> {
    const end = performance.now() + withinMs;
    let outcome = NO_ENDPOINT;
    for (let tries = 0; tries < this.#endpoints.length; tries++) {
      const leftMs = end - performance.now();
      if (tries > 0 && leftMs < MIN_ATTEMPT_MS) break;
      const asked = this.#preferredIndex;
      outcome = await this.#postTo(asked, path, body, leftMs);
      if (outcome.ok) return outcome;
      if (this.#preferredIndex === asked) this.#preferredIndex = (asked + 1) % this.#endpoints.length;
      if (outcome.sent) break;
    }
    return outcome;
  }

  /** Tries the endpoints with overlapping requests, and returns the first successful response. */
  #postToAny(path: string, body: string, withinMs: Ms): Promise<EtcdResponse> {
    const count = this.#endpoints.length;
    const end = performance.now() + withinMs;
    const first = this.#preferredIndex;
    return new Promise((resolve) => {
      let tries = 0;
      let open = 0;
      let sent = false;
      let last = NO_ENDPOINT;
      let timer: NodeJS.Timeout | undefined;
      const finish = (outcome: EtcdResponse): void => {
        clearTimeout(timer);
        resolve(outcome);
      };
      const ask = (): void => {
        clearTimeout(timer);
        const leftMs = end - performance.now();
        if (tries >= count || (tries > 0 && leftMs < MIN_ATTEMPT_MS)) {
          if (open === 0) finish(last.ok ? last : { ...last, sent });
          return;
        }
        const asked = (first + tries++) % count;
        open++;
        void this.#postTo(asked, path, body, leftMs).then((outcome) => {
          open--;
          if (outcome.ok) {
            this.#preferredIndex = asked;
            return finish(outcome);
          }
          last = outcome;
          sent ||= outcome.sent;
          ask();
        });
        if (tries < count) timer = setTimeout(ask, (withinMs * STAGGER_FRACTION) / (count + 1));
      };
      ask();
    });
  }

  async #postTo(index: number, path: string, body: string, withinMs: Ms): Promise<EtcdResponse> {
    const url = new URL(path, this.#endpoints[index]);
    try {
      const agent = this.#agentFor(index, url);
      const options = {
        method: 'POST',
        agent,
        headers: { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) },
      };
      const asked = url.protocol === 'https:' ? tlsRequest(url, options) : plainRequest(url, options);
      const outcome = await exchange(asked, body, withinMs);
      if (!outcome.ok) {
        this.#discardAgent(index, agent);
        this.#dnsCache.rotateAddresses(url.hostname);
      }
      return outcome.ok ? outcome : { ...outcome, text: `${url.host}: ${outcome.text}` };
    } catch (error) {
      // The certificate or key is unreadable, or the two do not match because they are being renewed.
      this.#agents.delete(index);
      return { ok: false, sent: false, text: `${url.host}: ${(error as Error).message}` };
    }
  }

  /** Discards an HTTP agent. Only its idle sockets are closed, because another request may still be using the agent. */
  #discardAgent(index: number, agent: PlainAgent | TlsAgent): void {
    for (const sockets of Object.values(agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy();
    if (this.#agents.get(index) === agent) this.#agents.delete(index);
  }

  /**
   * Returns the HTTP agent for an endpoint. After each failure the agent is recreated and the certificates and key are
   * reread, because they may have been renewed.
   */
  #agentFor(index: number, url: URL): PlainAgent | TlsAgent {
    const known = this.#agents.get(index);
    if (known !== undefined) return known;
    const kept = { keepAlive: true, maxFreeSockets: 1, noDelay: true, lookup: this.#dnsCache.lookup };
    const { ca, cert, key } = this.#settings;
    const agent =
      url.protocol === 'https:'
        ? new TlsAgent({
            ...kept,
            ...(ca !== undefined && { ca: readRegularFileSync(ca, PEM_FILE_MAX_BYTES) }),
            ...(cert !== undefined && { cert: readRegularFileSync(cert, PEM_FILE_MAX_BYTES) }),
            ...(key !== undefined && { key: readRegularFileSync(key, PEM_FILE_MAX_BYTES) }),
          })
        : new PlainAgent(kept);
    this.#agents.set(index, agent);
    return agent;
  }
}

function exchange(asked: ClientRequest, body: string, withinMs: Ms): Promise<EtcdResponse> {
  return new Promise((resolve) => {
    let sent = false;
    const stage = (): ConnectionStage => {
      if (asked.reusedSocket) return 'known';
      if (asked.protocol === 'http:') return 'plain';
      return sent ? 'known' : 'handshake';
    };
    const fail = (text: string): void => refused(explainEtcdError(text, stage()));
    const refused = ({ text, ...more }: EtcdFailure): void => {
      clearTimeout(timer);
      resolve({ ok: false, sent, text: text.slice(0, TEXT_MAX), ...more });
      asked.destroy();
    };
    const timer = setTimeout(() => fail(`no answer within ${Math.round(withinMs)} ms`), withinMs);
    asked.on('socket', (socket) => {
      const connected = (): void => void (sent = true);
      // Node sends the request as soon as the connection is established or, with TLS, as soon as the handshake
      // completes.
      if (!socket.connecting && asked.reusedSocket) connected();
      else socket.once('encrypted' in socket ? 'secureConnect' : 'connect', connected);
    });
    asked.on('error', (error: NodeJS.ErrnoException) =>
      fail(error.code ? `${error.code}, ${error.message}` : error.message),
    );
    asked.on('response', (answer) => {
      const usage = peerKeyUsage(answer.socket);
      read(
        answer,
        (text) => {
          const { statusCode: status = 0 } = answer;
          if (status !== 200) return refused(explainHttpError({ status, body: text, usage }));
          const body = tryParseJson(text);
          if (body === undefined) return fail(`the server did not send a valid etcd response: ${text.trim()}`);
          clearTimeout(timer);
          resolve({ ok: true, body });
        },
        fail,
      );
    });
    asked.end(body);
  });
}

function read(answer: IncomingMessage, done: (text: string) => void, fail: (text: string) => void): void {
  const chunks: Buffer[] = [];
  let length = 0;
  answer.on('data', (chunk: Buffer) => {
    length += chunk.length;
    if (length > ANSWER_BYTES_MAX) fail('the response is larger than 4 MB');
    else chunks.push(chunk);
  });
  answer.on('error', (error) => fail(error.message));
  answer.on('aborted', () => fail('the connection closed before the response was complete'));
  answer.on('end', () => done(Buffer.concat(chunks).toString('utf8')));
}

/** Returns the extended key usage of the peer's certificate. */
function peerKeyUsage(socket: Socket): readonly string[] | undefined {
  return socket instanceof TLSSocket ? socket.getPeerCertificate().ext_key_usage : undefined;
}

/** Parses JSON, or returns undefined if the text is not valid JSON. */
function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
