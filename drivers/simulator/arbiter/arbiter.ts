/**
 * Simulates an etcd with a single key, running on a client or a node of the topology. It is a register with revisions that
 * is accessed over the network. Its data survives a restart of its process.
 */

import type { Ms } from '../../../src/base/time.js';
import type {
  ArbiterRegisterResponse,
  ArbiterRecord,
  ArbiterRegisterRequest,
} from '../../../src/core/membership/arbiter/arbiter-record.js';
import type { Host } from '../host/host.js';
import type { Random } from '../random.js';
import type { Datagram } from '../wire.js';

export const ETCD_PORT = 2379;
/** The time to serve a request. A read needs a round trip among the etcd members, and a write needs a disk sync. */
const SERVE_MS = { from: 0.2, to: 4 };

/** One request on a connection. It may arrive twice, but is executed only once. */
export interface ArbiterCall {
  call: string;
  request: ArbiterRegisterRequest;
  /** The value that a write expects. Revisions alone would match again after the arbiter has lost its data. */
  expectText?: string | undefined;
}

export interface ArbiterReply {
  call: string;
  answer: ArbiterRegisterResponse;
}

interface Key {
  created: number;
  modified: number;
  text: string;
}

export class Arbiter {
  readonly host: Host;
  /** The extra delay that is added to each answer. */
  slowMs: Ms = 0;
  readonly #random: Random;
  #key: Key | null = null;
  #revision = 1;
  #backup: { key: Key | null; revision: number } = { key: null, revision: 1 };
  #runs = true;
  #frozen = false;
  /** Counts restarts, so that requests that were pending in an earlier process are discarded. */
  #starts = 0;
  readonly #held: (() => void)[] = [];
  readonly #replies = new Map<string, ArbiterReply>();

  constructor(host: Host) {
    this.host = host;
    this.#random = host.random.stream('arbiter');
    host.offerToArbiter = (datagram) => {
      const isCall = datagram.port === ETCD_PORT && 'request' in (datagram.content as ArbiterCall | ArbiterReply);
      if (isCall) this.#receive(datagram);
      return isCall;
    };
  }

  get record(): ArbiterRecord | null {
    return this.#key === null ? null : (JSON.parse(this.#key.text) as ArbiterRecord);
  }

  get runs(): boolean {
    return this.#runs && !this.#frozen;
  }

  stop(): void {
    this.#runs = false;
    this.#starts++;
    this.#replies.clear();
    this.#held.length = 0;
  }

  start(): void {
    this.#runs = true;
  }

  freeze(): void {
    this.#frozen = true;
  }

  thaw(): void {
    this.#frozen = false;
    for (const held of this.#held.splice(0)) held();
  }

  /** Erases the arbiter's data, so that revision numbers start over. */
  forget(): void {
    this.#key = null;
    this.#revision = 1;
  }

  backUp(): void {
    this.#backup = { key: this.#key, revision: this.#revision };
  }

  /** Restores the data and the revision counter from the last backup. */
  restore(): void {
    this.#key = this.#backup.key;
    this.#revision = this.#backup.revision;
    this.#starts++;
    this.#replies.clear();
  }

  #receive({ source, content }: Datagram): void {
    if (!this.#runs) return;
    const { call, request, expectText } = content as ArbiterCall;
    const known = this.#replies.get(call);
    if (known) {
      this.host.routeDatagram(source, ETCD_PORT, known);
      return;
    }
    const starts = this.#starts;
    this.host.sim.clock.after(this.slowMs + this.#random.between(SERVE_MS.from, SERVE_MS.to), () => {
      const serve = (): void => {
        if (starts !== this.#starts || this.#replies.has(call)) return;
        const reply: ArbiterReply = { call, answer: this.#answer(request, expectText) };
        this.#replies.set(call, reply);
        if (this.#replies.size > CALLS_KEPT) this.#replies.delete(this.#replies.keys().next().value!);
        this.host.routeDatagram(source, ETCD_PORT, reply);
      };
      if (this.#frozen) this.#held.push(serve);
      else serve();
    });
  }

  #answer(request: ArbiterRegisterRequest, expectText = this.#key?.text): ArbiterRegisterResponse {
    const key = this.#key;
    switch (request.ask) {
      case 'read':
        return key === null ? { outcome: 'missing' } : { outcome: 'done', ...toStampedRecord(key) };
      case 'create':
        if (key !== null) return { outcome: 'refused', ...toStampedRecord(key) };
        return { outcome: 'done', ...toStampedRecord(this.#put(request.record)) };
      case 'write': {
        if (key === null) return { outcome: 'missing' };
        const { created, modified } = request.expect;
        if (created !== String(key.created) || modified !== String(key.modified) || expectText !== key.text) {
          return { outcome: 'refused', ...toStampedRecord(key) };
        }
        return { outcome: 'done', ...toStampedRecord(this.#put(request.record)) };
      }
    }
  }

  #put(record: ArbiterRecord): Key {
    this.#revision++;
    const created = this.#key?.created ?? this.#revision;
    this.#key = { created, modified: this.#revision, text: JSON.stringify(record) };
    this.host.sim.changed();
    return this.#key;
  }
}

const CALLS_KEPT = 200;

function toStampedRecord({ created, modified, text }: Key): {
  stamp: { created: string; modified: string };
  record: ArbiterRecord;
} {
  const stamp = { created: String(created), modified: String(modified) };
  return { stamp, record: JSON.parse(text) as ArbiterRecord };
}
