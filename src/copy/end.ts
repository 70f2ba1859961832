/** One end of a copy, on this node or by ssh on another. While it is open, no other copy reads or writes the job's folder there. */
import { quoted } from '../shell-word.js';
import { start, type Child } from './child.js';
import { END_SCRIPT, LOCKED } from './end-script.js';
import { readMark, type Look, type Mark } from './mark.js';
import { filterOptions, sshOf } from './rsync.js';
import type { Task } from './task.js';

/** The script gives its lock up after a minute of silence, as when this node has lost its power. */
const SPEAKS_EACH_MS = 10_000;
/** Seconds to wait for a lock. Here a short copy is waited for; there only one that is about to end. */
const PATIENCE = { here: '30', there: '2' };
const SSH_FAILED = 255;

/** Another copy has the lock of an end. */
export class Busy extends Error {
  override readonly name = 'Busy';
}

export class End {
  /** Aborted when the script has ended, and the lock is gone with it. */
  readonly closed: AbortSignal;
  readonly #child: Child;
  readonly #where: keyof typeof PATIENCE;

  /** `host` null: this node. */
  constructor({ job, stateFolder }: Task, host: string | null, signal: AbortSignal) {
    this.#where = host === null ? 'here' : 'there';
    const words = [stateFolder, job.path, PATIENCE[this.#where], ...filterOptions(job)];
    const shell = ['bash', '--norc', '-c', END_SCRIPT, 'baton-copy', ...words];
    this.#child = start(host === null ? shell : [...sshOf(job), host, shell.map(quoted).join(' ')], signal);
    const timer = setInterval(() => this.#child.input.write('\n'), SPEAKS_EACH_MS);
    const closing = new AbortController();
    this.closed = closing.signal;
    void this.#child.ended.then(({ code, complaint }) => {
      clearInterval(timer);
      closing.abort(this.#errorOf(code, complaint));
    });
  }

  /** Of this node's end, after a look: the very folder that was looked at, even if it was unmounted or renamed since. */
  get folder(): string {
    return `/proc/${this.#child.pid}/cwd`;
  }

  async look(): Promise<Look> {
    const told = await this.#ask('look');
    const found = told.get('found');
    const [, fingerprint = '', files = '0'] = /^([0-9a-f]{64}) +-(\d+)$/.exec(found ?? '') ?? [];
    if (found !== undefined && fingerprint === '') throw new Error(`the files ${this.#where} cannot be listed`);
    return {
      mark: readMark(told.get('mark') ?? ''),
      fingerprint,
      mount: told.get('mount') ?? '',
      files: Number(files),
    };
  }

  /** It is on the disk when this resolves. */
  async mark(mark: Mark): Promise<void> {
    await this.#ask(`mark ${JSON.stringify(mark)}`);
  }

  /** Makes the folder for what is overwritten, which only root may read. */
  async makeRoomToKeep(): Promise<void> {
    await this.#ask('keep');
  }

  /** Brings the job's files to the disk. */
  async flush(): Promise<void> {
    await this.#ask('flush');
  }

  async close(): Promise<void> {
    this.#child.input.end();
    await this.#child.ended;
  }

  async #ask(order: string): Promise<Map<string, string>> {
    const { input, lines, ended } = this.#child;
    input.write(`${order}\n`);
    const told = new Map<string, string>();
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      if (line.value === '=ok') return told;
      const [, key, value] = /^=(\w+) (.*)$/s.exec(line.value) ?? [];
      if (key !== undefined) told.set(key, value!);
    }
    await ended;
    throw this.closed.reason;
  }

  #errorOf(code: number | null, complaint: string): Error {
    if (code === LOCKED) return new Busy(`another copy of this folder is under way ${this.#where}`);
    if (code === SSH_FAILED) return new Error(`root does not get there by ssh: ${complaint}`);
    return new Error(`${this.#where}: ${complaint || `the shell ended with ${code ?? 'a signal'}`}`);
  }
}
