/**
 * Plays one recording through the state machine, with the same inputs at the same times and the recorded results of its
 * cryptographic functions. Releases reword their messages and add evidence, so simulated and recorded events are
 * compared only by the decisions and the data that both sides have.
 */

import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { RecordedInput } from '../../core/io/recording.js';
import { Node } from '../../core/node.js';
import type { JournalEntry } from '../../core/status.js';
import type { Cipher, HmacFunction } from '../../core/wire/crypto.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_POLL, readEtherType } from '../../core/wire/ethernet.js';
import { hexAt, numberAt } from '../../core/wire/octet.js';
import { readClaimedSenderNic } from '../../core/wire/poll.js';
import { ENGLISH } from '../../render/wording/english.js';
import { migrateRecordedInput, migrateRecordedState } from './migrations/migrate.js';
import { RecordingError, type RecordingFile } from './recording-file.js';

/** The number of bytes by which an encrypted message exceeds its plaintext. */
const SEAL_BYTES = 16;

export interface ReplayDifference {
  /** The number of the input at which the difference occurred, counted from 1. */
  input: number;
  recorded: string;
  replayed: string;
}

/**
 * Callbacks for each encrypted or decrypted message, with a unique ID for it. The ID's `channel` names the cluster,
 * both nodes, the path and the session.
 */
export interface CipherObserver {
  sealed?: (message: string, at: Ms) => void;
  opened?: (message: string, at: Ms) => void;
}

export class RecordingPlayer {
  readonly tape: RecordingFile;
  readonly machine: Node;
  /** The first difference between the replayed and the recorded events, or null if there is none. */
  differs: ReplayDifference | null = null;
  /** Whether any events agreed with the recorded ones but had different wording or evidence keys. */
  isReworded = false;
  /** The number of inputs played so far. */
  inputs = 0;
  /** The simulated requests that have no result yet, such as `write-gate 7`. */
  readonly #requests = new Set<string>();
  /** Requests with a lower ID were made before the recording began. */
  readonly #firstRequestId: number;
  #at: Ms;
  #seals: string[] = [];
  #opened: (string | null)[] = [];

  constructor(tape: RecordingFile, sealing: CipherObserver = {}) {
    this.tape = tape;
    const { start } = tape;
    this.#at = start.at;
    const hmac: HmacFunction = () => {
      const recorded = this.#seals.shift();
      // Return a dummy authentication tag if the recording has no more. A state machine that requests more tags than
      // were recorded has already diverged.
      return recorded === undefined ? new Uint8Array(SEAL_BYTES) : new Uint8Array(Buffer.from(recorded, 'hex'));
    };
    const cipher: Cipher = {
      // Nothing is really encrypted in a replay, because the state machine depends only on the length of the encrypted
      // message.
      seal: (channel, counter, plain) => {
        sealing.sealed?.(`${channel} ${counter}`, this.#at);
        return new Uint8Array(plain.length + SEAL_BYTES);
      },
      open: (channel, counter) => {
        const recorded = this.#opened.shift() ?? null;
        if (recorded === null) return null;
        sealing.opened?.(`${channel} ${counter}`, this.#at);
        return new Uint8Array(Buffer.from(recorded, 'hex'));
      },
    };
    try {
      const options = { ...start, seal: hmac, cipher, wording: ENGLISH };
      this.machine = new Node(options, start.at, start.state ? migrateRecordedState(start.state, options) : undefined);
    } catch (error) {
      throw new RecordingError(`${tape.path}: ${error instanceof Error ? error.message : String(error)}`);
    }
    this.#firstRequestId = this.machine.state.takeover.nextId;
  }

  /** Feeds one recorded input to the state machine, compares the events with the recording, and returns the actions. */
  step(entry: RecordedInput): Action[] {
    this.#at = entry.at;
    this.#seals = [...this.#sealOfOwnPoll(entry), ...(entry.seals ?? [])];
    this.#opened = [...(entry.opened ?? [])];
    this.inputs++;
    this.#checkAnswer(entry);
    let actions: Action[];
    try {
      migrateRecordedInput(entry.input);
      actions = this.machine.step(entry.at, entry.input);
    } catch (error) {
      this.giveUp(entry, this.inputs, error);
      return [];
    }
    this.#compare(entry, actions);
    for (const action of actions) {
      if (action.kind === 'write-gate' || action.kind === 'change-host') {
        this.#requests.add(`${action.kind} ${action.id}`);
      }
    }
    return actions;
  }

  /**
   * Kernel changes and gate writes are numbered from one counter, and most of them log no event. If the recording answers
   * a request that the simulation did not make, every later answer would be matched with the wrong request.
   */
  #checkAnswer({ input }: RecordedInput): void {
    if (input.kind !== 'gate-written' && input.kind !== 'host-changed') return;
    const request = `${input.kind === 'gate-written' ? 'write-gate' : 'change-host'} ${input.id}`;
    if (this.#requests.delete(request) || input.id < this.#firstRequestId) return;
    const replayed = `unanswered requests: ${[...this.#requests].join(', ') || 'none'}`;
    this.differs ??= { input: this.inputs, recorded: `the result of ${request}`, replayed };
  }

  /**
   * A daemon recognizes its own poll frames by their bytes, and records no HMAC for them. The frames of versions before
   * 0.4.0 lack a flag, so this version has to verify them, and gets the HMAC from the frame itself.
   */
  #sealOfOwnPoll({ input }: RecordedInput): string[] {
    const { node, version = '0.1.0' } = this.tape.start;
    if (input.kind !== 'frame-received' || !/^0\.[123]\./.test(version)) return [];
    const { bytes } = input;
    if (readEtherType(bytes) !== ETHERTYPE_POLL || readClaimedSenderNic(bytes, node) === null) return [];
    const end = ETHERNET_HEADER_LENGTH + numberAt(bytes, 18, 2);
    return end > bytes.length ? [] : [hexAt(bytes, end - SEAL_BYTES, SEAL_BYTES)];
  }

  /**
   * Records an exception as a difference. Another version may have recorded an input that this version cannot process,
   * but the recorded events remain readable.
   */
  giveUp(entry: RecordedInput, input: number, error: unknown): void {
    const replayed = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.differs ??= { input, recorded: JSON.stringify(entry.journal ?? []), replayed };
  }

  #compare(entry: RecordedInput, actions: readonly Action[]): void {
    if (this.differs !== null) return;
    const made = eventsFromActions(actions);
    if (made.length === 0 && entry.journal === undefined) return;
    const [recorded, replayed] = [JSON.stringify(entry.journal ?? []), JSON.stringify(made)];
    if (recorded === replayed) return;
    if (eventsAgree(entry.journal ?? [], JSON.parse(replayed) as JournalEntry[])) this.isReworded = true;
    else this.differs = { input: this.inputs, recorded, replayed };
  }
}

export function eventsFromActions(actions: readonly Action[]): JournalEntry[] {
  return actions.flatMap((action) => (action.kind === 'journal' ? [action.entry] : []));
}

const DECISION_FIELDS = ['at', 'event', 'cause', 'net', 'nic', 'address', 'peer', 'package', 'from', 'to'] as const;

/** These evidence keys hold text for people, even if the text is a single word. */
const PROSE_KEYS: ReadonlySet<string> = new Set(['text', 'why']);

/** Returns whether the two event lists agree. Both must be plain JSON data and hold the events of a single input. */
export function eventsAgree(recorded: readonly JournalEntry[], simulated: readonly JournalEntry[]): boolean {
  return (
    recorded.length === simulated.length &&
    recorded.every((entry, i) => {
      const other = simulated[i]!;
      // Versions up to 0.4.0 named fewer subjects in the events of alarms.
      const isAlarm = entry.event.startsWith('alarm-');
      return (
        DECISION_FIELDS.every((field) => entry[field] === other[field] || (isAlarm && !(field in entry))) &&
        dataAgrees(entry.evidence ?? {}, other.evidence ?? {})
      );
    })
  );
}

function dataAgrees(recorded: unknown, simulated: unknown): boolean {
  if (isProse(recorded) || isProse(simulated)) return true;
  if (Array.isArray(recorded) && Array.isArray(simulated)) {
    return recorded.length === simulated.length && recorded.every((item, i) => dataAgrees(item, simulated[i]));
  }
  if (isObject(recorded) && isObject(simulated)) {
    return Object.keys(recorded).every(
      (key) => PROSE_KEYS.has(key) || !(key in simulated) || dataAgrees(recorded[key], simulated[key]),
    );
  }
  return recorded === simulated;
}

/** Names, addresses and codes contain no spaces. A string with a space, or a list of such strings, is text for people. */
function isProse(value: unknown): boolean {
  return Array.isArray(value) ? value.some(isProse) : typeof value === 'string' && value.includes(' ');
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
