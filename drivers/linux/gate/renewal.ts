/**
 * The two transactions of a renewal (rules G2, G4), made once and sent again and again: what changes are the token's key
 * and the time-out, so the cost does not depend on the number of addresses.
 */
import type { Ms } from '../../../src/input.js';
import { randomBytes } from '../crypto.js';
import { encodeBatch, type Batch } from '../netlink/batch.js';
import { addElements, deleteElements, flushSet, type Draft } from '../netlink/nftables.js';
import { addTo, ARP, empty, INET, PROTOCOL, TOKEN_BYTES } from './rules.js';

/** Looked for in what was encoded, to find where the kernel wants the real ones. */
const KEY_MARK = Buffer.from('b1e55edc0ffe', 'hex');
const TIMEOUT_MARK_MS = 0x0001_6b5a_1c3d_2e4f;

const flushLeases = (): Draft[] => [flushSet(ARP, 'lease'), flushSet(INET, 'lease')];

function addLeases(timeoutMs: Ms): Draft[] {
  return [
    ...addElements(ARP, 'lease', [{ key: PROTOCOL.arp, timeoutMs }]),
    ...addElements(INET, 'lease', [
      { key: PROTOCOL.ip, timeoutMs },
      { key: PROTOCOL.ip6, timeoutMs },
    ]),
  ];
}

/** Closed at once, and nothing held. */
export const closing = (): Batch => encodeBatch([...flushLeases(), ...empty('held')]);
/** Closed at once. */
export const expiry = (): Batch => encodeBatch(flushLeases());

/** A batch with places to be filled in. */
class Form {
  readonly #batch: Batch;
  readonly #keys: number[];
  readonly #timeouts: number[];

  /** `fixed` comes behind `drafts`, and nothing is filled in there. */
  constructor(drafts: readonly Draft[], fixed: readonly Draft[] = []) {
    this.#batch = encodeBatch([...drafts, ...fixed]);
    const timeoutMark = Buffer.alloc(8);
    timeoutMark.writeBigUInt64BE(BigInt(TIMEOUT_MARK_MS));
    const open = this.#batch.bytes.subarray(0, this.#batch.starts[drafts.length]);
    this.#keys = placesOf(KEY_MARK, open);
    this.#timeouts = placesOf(timeoutMark, open);
  }

  filled(key: Uint8Array, timeoutMs: Ms): Batch {
    for (const at of this.#keys) this.#batch.bytes.set(key, at);
    for (const at of this.#timeouts) this.#batch.bytes.writeBigUInt64BE(BigInt(timeoutMs), at);
    return this.#batch;
  }
}

function placesOf(mark: Buffer, bytes: Buffer): number[] {
  const places: number[] = [];
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1)) places.push(at);
  return places;
}

export class Renewal {
  readonly #arming: Form;
  readonly #acting: Form;
  /** With the held addresses of that text. */
  #changing: { text: string; form: Form } | null = null;
  readonly #key = randomBytes(TOKEN_BYTES);
  #count = randomBytes(4).readUInt32BE();

  constructor() {
    this.#arming = new Form(addElements(INET, 'token', [{ key: KEY_MARK, timeoutMs: TIMEOUT_MARK_MS }]));
    this.#acting = new Form(Renewal.#act());
  }

  static #act(): Draft[] {
    return [deleteElements(INET, 'token', [KEY_MARK]), ...flushLeases(), ...addLeases(TIMEOUT_MARK_MS)];
  }

  /**
   * To be called before `arm` if other addresses are held from now on: hundreds of them take a busy machine longer to write down
   * than the token lives.
   */
  prepare(held: readonly string[]): Form {
    const text = held.join(' ');
    if (this.#changing?.text !== text)
      this.#changing = { text, form: new Form(Renewal.#act(), [...empty('held'), ...addTo('held', held)]) };
    return this.#changing.form;
  }

  /** A token that no one had before, and that lives for so long. */
  arm(forMs: Ms): Batch {
    this.#count = (this.#count + 1) >>> 0;
    // The rest of the key, and where the count began, are of this process: two of them do not take each other's.
    this.#key.writeUInt32BE(this.#count, TOKEN_BYTES - 4);
    return this.#arming.filled(this.#key, forMs);
  }

  /** Opens for so long if the token lives; its first message, and no other, is refused with ENOENT if it does not. `held`: those that are from now on, null: as before. */
  act(remainderMs: Ms, held: readonly string[] | null): Batch {
    return (held === null ? this.#acting : this.prepare(held)).filled(this.#key, remainderMs);
  }
}
