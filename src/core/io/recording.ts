/**
 * The format of a flight recording. The first JSON line holds the start or a snapshot. Each further line holds one
 * input, its time, the results of the cryptographic calls in that step, and the resulting event log entries. A
 * recording therefore neither needs nor contains the key. `simulation/replay` reads it back, and must reproduce the same
 * event log byte for byte.
 */

import type { Cluster } from '../../base/cluster.js';
import type { RunningConfig } from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import type { Input } from '../input.js';
import type { NodeState } from '../node.js';
import type { JournalEntry } from '../status.js';
import type { Cipher, HmacFunction } from '../wire/crypto.js';

/** The format version, which is incremented whenever an older reader would misread a recording. */
export const RECORDING_FORMAT = 1;

export interface RecordingStart {
  recording: typeof RECORDING_FORMAT;
  version: string;
  at: Ms;
  /** The kernel's boot ID, if it is known. Recordings from the same boot share one monotonic clock. */
  boot?: string;
  /** The same moment on the cluster-wide clock. See `commonAt` in `RecordedInput`. */
  commonAt?: Ms;
  cluster: Cluster;
  node: string;
  incarnation: string;
  /** The IDs of the cluster keys when the daemon started. */
  keys: string[];
  seed: number;
  /** The running configuration revision. It is absent if no configuration was ever applied. */
  file?: RunningConfig;
  /** The state to continue from, or null for a fresh start. */
  state: NodeState | null;
}

export interface RecordedInput {
  at: Ms;
  /** The same moment on a clock that all of the cluster's recordings share, if there is one (as in the simulator). */
  commonAt?: Ms;
  input: Input;
  /** The result of each call to `env.seal`, which authenticates a message, in hex. */
  seals?: string[];
  /**
   * The result of each decryption (`env.cipher.open`), in hex. Encryption results are not recorded, because they
   * affect no decision.
   */
  opened?: (string | null)[];
  journal?: JournalEntry[];
}

/**
 * Records the results of the authentication and decryption functions, until they are collected for the next recording
 * line.
 */
export class CryptoCallRecorder {
  #seals: string[] = [];
  #opened: (string | null)[] = [];

  seal(hmac: HmacFunction): HmacFunction {
    return (...rest) => {
      const sealed = hmac(...rest);
      this.#seals.push(sealed.toHex());
      return sealed;
    };
  }

  cipher(cipher: Cipher): Cipher {
    return {
      seal: (...rest) => cipher.seal(...rest),
      open: (...rest) => {
        const plain = cipher.open(...rest);
        this.#opened.push(plain && plain.toHex());
        return plain;
      },
    };
  }

  wrap({ seal: hmac, cipher }: { seal: HmacFunction; cipher: Cipher }): { seal: HmacFunction; cipher: Cipher } {
    return { seal: this.seal(hmac), cipher: this.cipher(cipher) };
  }

  /** Works like `wrap`, but records nothing while `isRecording` returns false. */
  whileRecording(
    plain: { seal: HmacFunction; cipher: Cipher },
    isRecording: () => boolean,
  ): { seal: HmacFunction; cipher: Cipher } {
    const kept = this.wrap(plain);
    const chosen = (): { seal: HmacFunction; cipher: Cipher } => (isRecording() ? kept : plain);
    return {
      seal: (...rest) => chosen().seal(...rest),
      cipher: { seal: (...rest) => plain.cipher.seal(...rest), open: (...rest) => chosen().cipher.open(...rest) },
    };
  }

  takeRecorded(): Pick<RecordedInput, 'seals' | 'opened'> {
    const [seals, opened] = [this.#seals, this.#opened];
    this.#seals = [];
    this.#opened = [];
    return { ...(seals.length > 0 && { seals }), ...(opened.length > 0 && { opened }) };
  }
}

/** Parses one line of a recording. Throws a SyntaxError if the line is not JSON. */
export function parseRecordingLine(line: string): RecordingStart | RecordedInput {
  return JSON.parse(line, (_, value: unknown) =>
    isBytes(value) ? new Uint8Array(Buffer.from(value.$bytes, 'hex')) : value,
  ) as RecordingStart | RecordedInput;
}

export function formatRecordingLine(entry: RecordingStart | RecordedInput): string {
  return (
    JSON.stringify(entry, (_, value: unknown) => (value instanceof Uint8Array ? { $bytes: value.toHex() } : value)) +
    '\n'
  );
}

function isBytes(value: unknown): value is { $bytes: string } {
  return typeof value === 'object' && value !== null && '$bytes' in value && typeof value.$bytes === 'string';
}
