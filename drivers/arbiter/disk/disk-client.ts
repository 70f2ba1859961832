/**
 * batond's client for the process that performs the arbiter's disk I/O. Every request gets an answer by its deadline,
 * even if the disk hangs. Timed-out I/O continues, and no other request starts until it finishes, so an old write can
 * never land after a newer one.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Ms } from '../../../src/base/time.js';
import type { ArbiterAnswer, DiskRequest } from '../../../src/core/membership/arbiter/arbiter-record.js';
import { ArbiterDiskHmacKeys } from './disk-keys.js';
import type { DiskProcessInit, DiskProcessRequest } from './io-process.js';

const PROGRAM = new URL('./io-process.js', import.meta.url);
/** The minimum time between starts of the I/O process, which prevents a tight restart loop. */
const RESTART_DELAY_MS: Ms = 500;

export interface DiskArbiterSettings extends DiskProcessInit {
  /** The cluster keys in hex, with the oldest first. Records are signed with the oldest key, because every node has it. */
  keys: string[];
  /** The file that the keys come from. It is read again when it changes. */
  keyFile: string;
}

interface PendingRequest {
  since: Ms;
  answered: (answer: ArbiterAnswer) => void;
}

export class DiskArbiterClient {
  readonly #location: DiskProcessInit;
  readonly #keys: ArbiterDiskHmacKeys;
  #child: ChildProcess | null = null;
  #startedAt: Ms = -RESTART_DELAY_MS;
  /** The request that the I/O process is working on. */
  #pending: PendingRequest | null = null;
  #whenFree: (() => void)[] = [];
  #unparsedOutput = '';

  constructor({ keys, keyFile, ...place }: DiskArbiterSettings) {
    this.#location = place;
    this.#keys = new ArbiterDiskHmacKeys(keys, keyFile);
  }

  /** Sends a request to the I/O process. The returned promise never rejects. */
  ask(request: DiskRequest, withinMs: Ms): Promise<ArbiterAnswer> {
    // Reload the keys even while the disk hangs. If a whole key rotation were missed, the key file would share no key
    // with this process and would be ignored.
    this.#keys.reloadKeyFile();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#whenFree = this.#whenFree.filter((waiting) => waiting !== begin);
        resolve({ outcome: 'unknown', text: this.#timeoutMessage() });
      }, withinMs);
      const answered = (answer: ArbiterAnswer): void => {
        clearTimeout(timer);
        resolve(answer);
      };
      const begin = (): void => {
        if (this.#pending !== null) return void this.#whenFree.push(begin);
        this.#begin(request, answered);
      };
      begin();
    });
  }

  /** Asks the I/O process to exit, without waiting for it if it hangs. */
  close(): void {
    this.#child?.stdin?.end();
    this.#child?.unref();
  }

  #timeoutMessage(): string {
    const paths = this.#location.paths.join(', ');
    if (this.#pending === null) return `${paths}: the disk did not respond in time`;
    return `${paths}: the disk has not responded for ${((performance.now() - this.#pending.since) / 1000).toFixed(1)} s`;
  }

  #begin(request: DiskRequest, answered: PendingRequest['answered']): void {
    const child = this.#child ?? this.#start();
    if (child === null) {
      return answered({
        outcome: 'unknown',
        text: 'the process that reads the arbiter disk has exited and will be restarted',
      });
    }
    this.#pending = { since: performance.now(), answered };
    const line: DiskProcessRequest = { question: request, keys: this.#keys.all.map((key) => key.toString('hex')) };
    child.stdin?.write(`${JSON.stringify(line)}\n`);
  }

  #start(): ChildProcess | null {
    if (performance.now() < this.#startedAt + RESTART_DELAY_MS) return null;
    this.#startedAt = performance.now();
    let child: ChildProcess;
    try {
      child = spawn(process.execPath, [...process.execArgv, fileURLToPath(PROGRAM)], {
        stdio: ['pipe', 'pipe', 'ignore'],
        env: {},
      });
    } catch {
      // If the disk I/O process cannot be spawned (ENOMEM), this node loses the arbiter's vote, but batond keeps
      // running.
      return null;
    }
    this.#child = child;
    this.#unparsedOutput = '';
    const ended = (error?: Error): void => {
      if (this.#child !== child) return;
      this.#child = null;
      const why = error === undefined ? '' : `: ${error.message}`;
      this.#done({ outcome: 'unknown', text: `the process that reads the arbiter disk exited${why}` });
    };
    child.on('error', ended);
    child.on('exit', () => ended());
    child.stdin?.on('error', () => undefined);
    child.stdout?.setEncoding('utf8');
    // Late output from a previous process must not be taken as the answer to a request to the current process.
    child.stdout?.on('data', (text: string) => this.#child === child && this.#handleOutput(text));
    child.stdin?.write(`${JSON.stringify(this.#location)}\n`);
    return child;
  }

  #handleOutput(text: string): void {
    this.#unparsedOutput += text;
    for (let end = this.#unparsedOutput.indexOf('\n'); end >= 0; end = this.#unparsedOutput.indexOf('\n')) {
      const line = this.#unparsedOutput.slice(0, end);
      this.#unparsedOutput = this.#unparsedOutput.slice(end + 1);
      this.#done(JSON.parse(line) as ArbiterAnswer);
    }
  }

  #done(answer: ArbiterAnswer): void {
    const open = this.#pending;
    this.#pending = null;
    open?.answered(answer);
    for (const begin of this.#whenFree.splice(0)) begin();
  }
}
