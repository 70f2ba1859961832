/**
 * How batond talks to the process that does the disk I/O. A question is answered by its deadline, whatever the
 * disk does; what was begun for it goes on, and until that is done no other is begun. So no old write ever comes after a newer
 * one.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Ms } from '../../../src/input.js';
import type { ArbiterAnswer, DiskRequest } from '../../../src/membership/arbiter-record.js';
import { DiskKeys } from './disk-keys.js';
import type { DiskPlace, DiskQuestion } from './io-process.js';

const PROGRAM = new URL('./io-process.js', import.meta.url);
/** A process that ends is started again, but not in a circle. */
const REST_MS: Ms = 500;

export interface DiskSettings extends DiskPlace {
  /** Cluster keys in hex, the oldest first: with that one everybody can read what is written. */
  keys: string[];
  /** The file that the keys come from. It is read again when it changes. */
  keyFile: string;
}

interface Question {
  since: Ms;
  answered: (answer: ArbiterAnswer) => void;
}

export class DiskLine {
  readonly #place: DiskPlace;
  readonly #keys: DiskKeys;
  #child: ChildProcess | null = null;
  #startedAt: Ms = -REST_MS;
  /** The question that the process works on. */
  #open: Question | null = null;
  #whenFree: (() => void)[] = [];
  #heard = '';

  constructor({ keys, keyFile, ...place }: DiskSettings) {
    this.#place = place;
    this.#keys = new DiskKeys(keys, keyFile);
  }

  /** Never rejects. */
  ask(request: DiskRequest, withinMs: Ms): Promise<ArbiterAnswer> {
    // Even while the disk hangs: of a rotation that was missed no key would be known any more.
    this.#keys.follow();
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#whenFree = this.#whenFree.filter((waiting) => waiting !== begin);
        resolve({ outcome: 'unknown', text: this.#silence() });
      }, withinMs);
      const answered = (answer: ArbiterAnswer): void => {
        clearTimeout(timer);
        resolve(answer);
      };
      const begin = (): void => {
        if (this.#open !== null) return void this.#whenFree.push(begin);
        this.#begin(request, answered);
      };
      begin();
    });
  }

  /** A process that hangs is left behind. */
  close(): void {
    this.#child?.stdin?.end();
    this.#child?.unref();
  }

  #silence(): string {
    const paths = this.#place.paths.join(', ');
    if (this.#open === null) return `${paths}: no answer in time`;
    return `${paths}: no answer for ${((performance.now() - this.#open.since) / 1000).toFixed(1)} s`;
  }

  #begin(request: DiskRequest, answered: Question['answered']): void {
    const child = this.#child ?? this.#start();
    if (child === null) return answered({ outcome: 'unknown', text: 'the process that reads the disk has just ended' });
    this.#open = { since: performance.now(), answered };
    const line: DiskQuestion = { question: request, keys: this.#keys.all.map((key) => key.toString('hex')) };
    child.stdin?.write(`${JSON.stringify(line)}\n`);
  }

  #start(): ChildProcess | null {
    if (performance.now() < this.#startedAt + REST_MS) return null;
    this.#startedAt = performance.now();
    let child: ChildProcess;
    try {
      child = spawn(process.execPath, [...process.execArgv, fileURLToPath(PROGRAM)], {
        stdio: ['pipe', 'pipe', 'ignore'],
        env: {},
      });
    } catch {
      // No memory for it (ENOMEM): that costs the vote of the arbiter, not batond.
      return null;
    }
    this.#child = child;
    this.#heard = '';
    const ended = (error?: Error): void => {
      if (this.#child !== child) return;
      this.#child = null;
      const why = error === undefined ? '' : `: ${error.message}`;
      this.#done({ outcome: 'unknown', text: `the process that reads the disk ended${why}` });
    };
    child.on('error', ended);
    child.on('exit', () => ended());
    child.stdin?.on('error', () => undefined);
    child.stdout?.setEncoding('utf8');
    // Late output of a former process must not answer a question to this one.
    child.stdout?.on('data', (text: string) => this.#child === child && this.#hear(text));
    child.stdin?.write(`${JSON.stringify(this.#place)}\n`);
    return child;
  }

  #hear(text: string): void {
    this.#heard += text;
    for (let end = this.#heard.indexOf('\n'); end >= 0; end = this.#heard.indexOf('\n')) {
      const line = this.#heard.slice(0, end);
      this.#heard = this.#heard.slice(end + 1);
      this.#done(JSON.parse(line) as ArbiterAnswer);
    }
  }

  #done(answer: ArbiterAnswer): void {
    const open = this.#open;
    this.#open = null;
    open?.answered(answer);
    for (const begin of this.#whenFree.splice(0)) begin();
  }
}
