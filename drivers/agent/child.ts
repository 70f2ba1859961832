/** A child process in a session of its own, started by the addon (spawn.c). For the main thread, which alone hears SIGCHLD. */
import { closeSync, readSync } from 'node:fs';
import type { AgentOutcome } from '../../src/input.js';
import { reap, spawn, unwatchLine, watchLine, type LineWatch } from '../linux/socket.js';
import { signalName } from './signal.js';

/** As large as a pipe, so that one read empties it. */
const chunk = Buffer.allocUnsafe(1 << 16);

export class Child {
  static readonly #running = new Set<Child>();
  static #isListening = false;

  readonly ended: Promise<AgentOutcome>;
  readonly #pid: number;
  readonly #output: number;
  readonly #said: (bytes: Buffer) => void;
  /** Null: its output is closed. */
  #watch: LineWatch | null;
  #end: (outcome: AgentOutcome) => void = () => undefined;

  /** `said`: of stdout and stderr together. Throws `NodeJS.ErrnoException` if it cannot be started. */
  constructor(command: string[], environment: string[], stdin: string, said: (bytes: Buffer) => void) {
    if (!Child.#isListening) process.on('SIGCHLD', () => Child.#running.forEach((child) => child.#look()));
    Child.#isListening = true;
    ({ pid: this.#pid, output: this.#output } = spawn(command, environment, stdin));
    Child.#running.add(this);
    this.#said = said;
    this.#watch = watchLine(this.#output, () => this.#read());
    this.ended = new Promise((resolve) => (this.#end = resolve));
  }

  /** Only while its leader is not reaped: until then its number stands for no other group. */
  killGroup(): void {
    try {
      if (Child.#running.has(this)) process.kill(-this.#pid, 'SIGKILL');
    } catch {
      // The program ended meanwhile.
    }
  }

  #look(): void {
    const code = reap(this.#pid);
    if (code === undefined) return;
    Child.#running.delete(this);
    // A process that it left may keep the pipe open: that one is not waited for.
    this.#read();
    this.#close();
    this.#end(code < 0 ? { how: 'killed', signal: signalName(-code) } : { how: 'exited', code });
  }

  #read(): void {
    if (this.#watch === null) return;
    try {
      const length = readSync(this.#output, chunk);
      if (length === 0) this.#close();
      else this.#said(Buffer.from(chunk.subarray(0, length)));
    } catch {
      // EAGAIN: there is nothing to read.
    }
  }

  #close(): void {
    if (this.#watch === null) return;
    unwatchLine(this.#watch);
    closeSync(this.#output);
    this.#watch = null;
  }
}
