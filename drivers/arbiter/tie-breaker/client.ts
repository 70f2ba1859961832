/**
 * Uses a tie-breaker as the arbiter. It offers the same compare-and-swap register as `../etcd.ts`. The stamp is part of
 * the encrypted value, so that everything the state machine learns from the tie-breaker was written by a node.
 */

import { randomInt } from 'node:crypto';
import type { Ms } from '../../../src/base/time.js';
import { deriveTransportKey } from '../../../src/config/tie-breaker-credentials.js';
import type { TieBreakerAddress } from '../../../src/config/values/tie-breaker-address.js';
import type {
  ArbiterCompareAndSwapToken,
  ArbiterRecord,
  ArbiterRegisterResponse,
  ArbiterRequest,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import { parseArbiterRecord, parseArbiterRecordTimestamp, serializeArbiterRecord } from '../record.js';
import { TieBreakerConnections } from './connections.js';
import {
  connectionFailure,
  formatTieBreakerFailure,
  refusalFailure,
  storageFailure,
  unreadableRecordFailure,
  type TieBreakerFailure,
} from './failures.js';
import { decodeReply, encodeRequest, randomVersion, type Operation, type Register } from './protocol.js';
import { decryptRecord, encryptRecord } from './record-cipher.js';

export interface TieBreakerSettings {
  cluster: string;
  address: TieBreakerAddress;
  /** Returns the current cluster keys, with the newest last. */
  keys: () => readonly Uint8Array[];
}

interface Decrypted {
  token: ArbiterCompareAndSwapToken;
  record: ArbiterRecord;
  writtenAt: Date | null;
}

export interface TieBreakerContents {
  version: string;
  found: Decrypted | 'missing' | 'unreadable';
}

interface Outcome {
  register: Register;
  isSwapped: boolean;
  hasNewestKey: boolean;
}

export class TieBreakerArbiter {
  readonly #settings: TieBreakerSettings;
  readonly #connections: TieBreakerConnections;
  /** The last contents seen. A write needs their version. */
  #last: TieBreakerContents | null = null;
  /** Counts the requests, because the answer to a read that a write has overtaken is out of date (rule A9). */
  #asked = 0;

  constructor(settings: TieBreakerSettings) {
    this.#settings = settings;
    this.#connections = new TieBreakerConnections(settings.address);
  }

  /** Sends a request. It never throws, and returns within `withinMs` unless this thread itself is delayed. */
  async ask(request: ArbiterRequest, withinMs: Ms): Promise<ArbiterRegisterResponse> {
    if (request.ask === 'look' || request.ask === 'put') {
      return { outcome: 'unknown', text: 'a tie-breaker does not support disk requests' };
    }
    const expect = request.ask === 'write' ? request.expect : null;
    // A write that expects other contents than the last ones seen becomes a read, and is reported as refused.
    const swap = request.ask === 'read' ? null : this.#swapIfExpected(expect, request.record);
    const asked = ++this.#asked;
    const outcome = await this.#send(swap ?? { op: 'get' }, withinMs);
    if ('text' in outcome) return unknown(outcome);
    if (request.ask === 'read') void this.#encryptWithNewestKey(outcome.register, withinMs);
    const contents = this.#decrypt(outcome.register);
    if (asked === this.#asked) this.#last = contents;
    const { found } = contents;
    if (found === 'missing') return { outcome: 'missing' };
    if (found === 'unreadable') return unknown(unreadableRecordFailure(this.#settings.address));
    const isDone = request.ask === 'read' || outcome.isSwapped;
    return { outcome: isDone ? 'done' : 'refused', stamp: found.token, record: found.record };
  }

  /** Reads the register, regardless of who wrote its value. */
  async inspect(withinMs: Ms): Promise<(TieBreakerContents & { hasNewestKey: boolean }) | TieBreakerFailure> {
    const outcome = await this.#send({ op: 'get' }, withinMs);
    return 'text' in outcome ? outcome : { ...this.#decrypt(outcome.register), hasNewestKey: outcome.hasNewestKey };
  }

  /** Empties the register unless it has been written since it had that version. */
  async remove(version: string, withinMs: Ms): Promise<'done' | 'written' | TieBreakerFailure> {
    const next = { version: randomVersion(), value: null };
    const outcome = await this.#send({ op: 'swap', expect: version, next }, withinMs);
    if ('text' in outcome) return outcome;
    return outcome.isSwapped ? 'done' : 'written';
  }

  /** Makes sure that the record can be read without the older cluster key. Returns null if it can. */
  async prepareForNewestKey(withinMs: Ms): Promise<TieBreakerFailure | null> {
    const outcome = await this.#send({ op: 'get' }, withinMs);
    return 'text' in outcome ? outcome : this.#encryptWithNewestKey(outcome.register, withinMs);
  }

  close(): void {
    this.#connections.close();
  }

  /** `expect` is null if the register is expected to be empty. */
  #swapIfExpected(expect: ArbiterCompareAndSwapToken | null, record: ArbiterRecord): Operation | null {
    if (this.#last === null) return null;
    const { version, found } = this.#last;
    const isExpected =
      typeof found === 'string'
        ? found === 'missing' && expect === null
        : found.token.created === expect?.created && found.token.modified === expect.modified;
    if (!isExpected) return null;
    const stamp = `${expect?.created ?? randomInt(1, 2 ** 47)} ${BigInt(expect?.modified ?? 0) + 1n}`;
    const text = `${stamp}\n${serializeArbiterRecord(record, new Date())}`;
    return { op: 'swap', expect: version, next: this.#encrypt(randomVersion(), text) };
  }

  /**
   * Encrypts the record again if it was written before the current key rotation. The version and the stamp stay the
   * same, so that no node takes this for a write, and no other node's write fails because of it.
   */
  async #encryptWithNewestKey(register: Register, withinMs: Ms): Promise<TieBreakerFailure | null> {
    const { cluster, keys } = this.#settings;
    const [older, newer] = keys();
    if (newer === undefined || decryptRecord(cluster, newer, register) !== null) return null;
    const text = decryptRecord(cluster, older!, register);
    if (text === null) return null;
    const { version } = register;
    const outcome = await this.#send({ op: 'swap', expect: version, next: this.#encrypt(version, text) }, withinMs);
    return 'text' in outcome ? outcome : null;
  }

  #encrypt(version: string, text: string): Register {
    const { cluster, keys } = this.#settings;
    return { version, value: encryptRecord(cluster, keys(), version, text) };
  }

  #decrypt(register: Register): TieBreakerContents {
    const { cluster, keys } = this.#settings;
    const { version } = register;
    if (register.value === null) return { version, found: 'missing' };
    const text = keys().reduce<string | null>((found, key) => found ?? decryptRecord(cluster, key, register), null);
    const [, created, modified, json = ''] = /^(\d+) (\d+)\n(.*)$/s.exec(text ?? '') ?? [];
    const record = parseArbiterRecord(json);
    if (created === undefined || modified === undefined || record === null) return { version, found: 'unreadable' };
    return { version, found: { token: { created, modified }, record, writtenAt: parseArbiterRecordTimestamp(json) } };
  }

  async #send(operation: Operation, withinMs: Ms): Promise<Outcome | TieBreakerFailure> {
    const { cluster, address, keys } = this.#settings;
    const identity = { cluster, keys: keys().map(deriveTransportKey) };
    const nonce = randomVersion();
    const request = encodeRequest(identity, nonce, operation);
    // A lease may depend on a swap. If it failed during a restart of the tie-breaker, a read would have to precede the next.
    const exchange = await this.#connections.exchange(request, withinMs, operation.op === 'swap');
    if ('code' in exchange) return connectionFailure(address, exchange.code);
    const reply = decodeReply(identity, nonce, exchange.frame);
    if (reply === null) return connectionFailure(address, 'INVALID');
    if (typeof reply === 'string') return refusalFailure(address, reply);
    const { result, hasNewestKey } = reply;
    if (result.is === 'failed') return storageFailure(address, result.code);
    if (result.is === 'current') return { register: result.register, isSwapped: false, hasNewestKey };
    if (operation.op !== 'swap') return connectionFailure(address, 'INVALID');
    return { register: operation.next, isSwapped: true, hasNewestKey };
  }
}

function unknown(failure: TieBreakerFailure): ArbiterRegisterResponse {
  return { outcome: 'unknown', text: formatTieBreakerFailure(failure), ...(failure.isForeign && { why: 'foreign' }) };
}
