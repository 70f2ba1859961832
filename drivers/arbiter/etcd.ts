/**
 * Uses etcd as the arbiter, through the JSON gateway of its v3 API and a single key, `/baton/CLUSTER/voter`. Reads are
 * linearizable. A write is one compare-and-swap transaction, which returns the key's current value if the comparison
 * fails.
 */

import type { Ms } from '../../src/base/time.js';
import type {
  ArbiterRequest,
  ArbiterRegisterResponse,
  ArbiterRecord,
  ArbiterRegisterRequest,
  ArbiterCompareAndSwapToken,
} from '../../src/core/membership/arbiter/arbiter-record.js';
import type { EtcdArbiterSettings } from './arbiter-port.js';
import { formatEtcdFailure, type EtcdFailure } from './etcd-errors.js';
import { EtcdGateway } from './etcd-gateway.js';
import { parseArbiterRecord, serializeArbiterRecord, parseArbiterRecordTimestamp } from './record.js';

interface KeyValue {
  token: ArbiterCompareAndSwapToken;
  text: string;
}

/** The contents of the etcd key. `record` is null if baton did not write the value. */
export interface EtcdKeyContents {
  token: ArbiterCompareAndSwapToken;
  record: ArbiterRecord | null;
  writtenAt: Date | null;
}

type Fields = Record<string, unknown>;

export class EtcdArbiter {
  readonly #gateway: EtcdGateway;
  readonly #key: string;
  /**
   * The last value seen in the key. A write compares this value as well as the revisions, because an etcd restored from
   * a backup, or a different etcd behind the next endpoint, may have the same revisions for different data.
   */
  #last: KeyValue | null = null;

  constructor({ cluster, arbiter }: EtcdArbiterSettings) {
    this.#gateway = new EtcdGateway(arbiter);
    this.#key = base64(`/baton/${cluster}/voter`);
  }

  /** Sends a request to etcd. It never throws, and returns within `withinMs` unless this thread itself is delayed. */
  async ask(request: ArbiterRequest, withinMs: Ms): Promise<ArbiterRegisterResponse> {
    if (request.ask === 'look' || request.ask === 'put') {
      return unknown('an etcd arbiter does not support disk requests');
    }
    const isRead = request.ask === 'read';
    const text = isRead ? '' : serializeArbiterRecord(request.record, new Date());
    const [path, body] = isRead
      ? ['/v3/kv/range', { key: this.#key }]
      : ['/v3/kv/txn', this.#transaction(request, text)];
    // A write may be repeated, because only one copy can pass the comparison. A repeated creation would give an unrelated
    // etcd that is listed by mistake the same identity as a voter.
    const exchange = await this.#gateway.post(path, body, withinMs, request.ask !== 'create');
    if (!exchange.ok) return unknown(formatEtcdFailure(exchange));
    return isRead
      ? this.#toAnswer(parseRangeResponse(exchange.body), 'done')
      : this.#parseWriteResponse(exchange.body, request, text);
  }

  /** Reads the key, regardless of who wrote its value. */
  async inspect(withinMs: Ms): Promise<EtcdKeyContents | 'missing' | EtcdFailure> {
    const exchange = await this.#gateway.post('/v3/kv/range', { key: this.#key }, withinMs, true);
    if (!exchange.ok) return exchange;
    const found = parseRangeResponse(exchange.body);
    if (found === 'missing') return found;
    if (found === null) return { text: 'the server did not send a valid etcd response' };
    return {
      token: found.token,
      record: parseArbiterRecord(found.text),
      writtenAt: parseArbiterRecordTimestamp(found.text),
    };
  }

  /** Deletes the key unless it has been written since the given revision. */
  async remove({ modified }: ArbiterCompareAndSwapToken, withinMs: Ms): Promise<'done' | 'written' | EtcdFailure> {
    const compare = [{ key: this.#key, result: 'EQUAL', target: 'MOD', mod_revision: modified }];
    const success = [{ request_delete_range: { key: this.#key } }];
    const exchange = await this.#gateway.post('/v3/kv/txn', { compare, success }, withinMs, false);
    if (!exchange.ok) return exchange;
    return asObject(exchange.body)?.['succeeded'] === true ? 'done' : 'written';
  }

  /** Returns the reason why etcd does not answer, or null if it answers, regardless of the key's value. */
  async checkConnection(withinMs: Ms): Promise<EtcdFailure | null> {
    const exchange = await this.#gateway.post('/v3/kv/range', { key: this.#key }, withinMs, true);
    return exchange.ok ? null : exchange;
  }

  close(): void {
    this.#gateway.close();
  }

  #transaction(request: Exclude<ArbiterRegisterRequest, { ask: 'read' }>, text: string): Fields {
    const get = { request_range: { key: this.#key } };
    const put = { request_put: { key: this.#key, value: base64(text) } };
    return { compare: this.#comparison(request), success: [put, get], failure: [get] };
  }

  #comparison(request: Exclude<ArbiterRegisterRequest, { ask: 'read' }>): Fields[] {
    const same = { key: this.#key, result: 'EQUAL' };
    if (request.ask === 'create') return [{ ...same, target: 'VERSION', version: '0' }];
    const { created, modified } = request.expect;
    const last = this.#last;
    const isLast = last?.token.created === created && last.token.modified === modified;
    return [
      { ...same, target: 'CREATE', create_revision: created },
      { ...same, target: 'MOD', mod_revision: modified },
      ...(isLast ? [{ ...same, target: 'VALUE', value: base64(last.text) }] : []),
    ];
  }

  #parseWriteResponse(
    body: unknown,
    request: Exclude<ArbiterRegisterRequest, { ask: 'read' }>,
    text: string,
  ): ArbiterRegisterResponse {
    const { succeeded, responses } = asObject(body) ?? {};
    const range = Array.isArray(responses) ? asObject(responses.at(-1))?.['response_range'] : undefined;
    if (range === undefined) return unknown('etcd did not return the result of the transaction');
    const found = parseRangeResponse(range);
    if (succeeded !== true) {
      if (found === 'missing' && request.ask === 'create') {
        return unknown('etcd reported that the key exists, but did not return it');
      }
      // The text includes the time of writing, so only another copy of this request can have stored it.
      const isOwn = found !== null && found !== 'missing' && found.text === text;
      return this.#toAnswer(found, isOwn ? 'done' : 'refused');
    }
    if (found === 'missing' || found === null) {
      return unknown('etcd accepted the write, but the key was missing afterwards');
    }
    return this.#toAnswer(found, 'done');
  }

  #toAnswer(found: KeyValue | 'missing' | null, outcome: 'done' | 'refused'): ArbiterRegisterResponse {
    this.#last = null;
    if (found === 'missing') return { outcome: 'missing' };
    if (found === null) return unknown('the server did not send a valid etcd response');
    const record: ArbiterRecord | null = parseArbiterRecord(found.text);
    if (record === null) {
      return unknown(
        `the etcd key ${fromBase64(this.#key)} contains a value that baton did not write: ${found.text.slice(0, 80)}`,
      );
    }
    this.#last = found;
    return { outcome, stamp: found.token, record };
  }
}

function unknown(text: string): ArbiterRegisterResponse {
  return { outcome: 'unknown', text };
}

/**
 * Extracts the key from a RangeResponse (etcd's rpc.proto), whose JSON form omits empty fields. Returns null if the
 * value is not a RangeResponse.
 */
function parseRangeResponse(range: unknown): KeyValue | 'missing' | null {
  const fields = asObject(range);
  // Every etcd response has a header, so an empty object came from some other server.
  if (fields === null || asObject(fields['header']) === null) return null;
  const kvs = fields['kvs'];
  if (kvs === undefined) return 'missing';
  const kv = Array.isArray(kvs) && kvs.length === 1 ? asObject(kvs[0]) : null;
  if (kv === null) return null;
  const { create_revision: created, mod_revision: modified, value = '' } = kv;
  if (!isRevision(created) || !isRevision(modified) || typeof value !== 'string') return null;
  return { token: { created, modified }, text: fromBase64(value) };
}

/** Checks for a valid etcd revision. JSON carries these 64-bit integers as decimal strings. */
function isRevision(value: unknown): value is string {
  return typeof value === 'string' && /^[1-9][0-9]{0,18}$/.test(value);
}

function asObject(value: unknown): Fields | null {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : null;
}

const base64 = (text: string): string => Buffer.from(text, 'utf8').toString('base64');
const fromBase64 = (text: string): string => Buffer.from(text, 'base64').toString('utf8');
