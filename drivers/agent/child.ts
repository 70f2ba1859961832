/**
 * A child process in its own session, started by the native addon (spawn.c). Only the main thread can use it, because
 * no other thread receives SIGCHLD.
 */

import { closeSync, readSync } from 'node:fs';
import type { AgentOutcome } from '../../src/core/input.js';
import { unwatchSerialLine, watchSerialLine, type DescriptorWatch } from '../linux/native/line.js';
import { discardOutput, reapChildProcess, spawn } from '../linux/native/spawn.js';
import { signalName } from './signal.js';

/** The read buffer is as large as a pipe's capacity, so that a single read empties the pipe. */
const chunk = Buffer.allocUnsafe(1 << 16);

export interface RunningCommand {
  readonly ended: Promise<AgentOutcome>;
  killGroup(): void;
}

/** A reservation for running one command, either in this process or in the launcher process. */
export interface CommandSpawnReservation {
  /**
   * Starts the command and passes both stdout and stderr to `onOutput`. Throws `NodeJS.ErrnoException` if the command
   * cannot be started.
   */
  spawn(command: string[], environment: string[], stdin: string, onOutput: (bytes: Buffer) => void): RunningCommand;
  /** Releases the reservation if no command was started with it. */
  release(): void;
  /**
   * Returns whether the launcher (the process that runs the command) failed while it ran, so that the command's outcome
   * is unknown.
   */
  isLost(): boolean;
}

/** Runs commands as children of this process, with its rights. */
export const DIRECT_SPAWN_RESERVATION: CommandSpawnReservation = {
  spawn: (...request) => new Child(...request),
  release: () => undefined,
  isLost: () => false,
};

class Child implements RunningCommand {
  static readonly #running = new Set<Child>();
  /** The PIDs of the processes that discard the output of what a command left behind. */
  static readonly #discarding = new Set<number>();
  static #isListening = false;

  readonly #outcome = Promise.withResolvers<AgentOutcome>();
  readonly ended = this.#outcome.promise;
  readonly #pid: number;
  readonly #output: number;
  readonly #onOutput: (bytes: Buffer) => void;
  /** The watch on the output pipe. It is null once the pipe is closed. */
  #watch: DescriptorWatch | null;

  constructor(command: string[], environment: string[], stdin: string, onOutput: (bytes: Buffer) => void) {
    if (!Child.#isListening) process.on('SIGCHLD', () => Child.#reapAll());
    Child.#isListening = true;
    ({ pid: this.#pid, output: this.#output } = spawn(command, environment, stdin));
    Child.#running.add(this);
    this.#onOutput = onOutput;
    this.#watch = watchSerialLine(this.#output, () => this.#read());
  }

  /** Kills the process group, but only if its leader has not been reaped. After that, the group ID could be reused. */
  killGroup(): void {
    try {
      if (Child.#running.has(this)) process.kill(-this.#pid, 'SIGKILL');
    } catch {
      // The program has already exited.
    }
  }

  static #reapAll(): void {
    for (const child of Child.#running) child.#reapIfExited();
    for (const pid of Child.#discarding) if (reapChildProcess(pid) !== undefined) Child.#discarding.delete(pid);
  }

  #reapIfExited(): void {
    const code = reapChildProcess(this.#pid);
    if (code === undefined) return;
    Child.#running.delete(this);
    // The first read empties the pipe, and the second finds its end, unless a process that the command left behind keeps it open.
    this.#read();
    this.#read();
    this.#close({ hasWriter: true });
    this.#outcome.resolve(code < 0 ? { how: 'killed', signal: signalName(-code) } : { how: 'exited', code });
  }

  #read(): void {
    if (this.#watch === null) return;
    try {
      const length = readSync(this.#output, chunk);
      if (length === 0) this.#close();
      else this.#onOutput(Buffer.from(chunk.subarray(0, length)));
    } catch {
      // EAGAIN: there is nothing to read.
    }
  }

  /** A remaining writer gets another reader, because its next output would otherwise kill it with SIGPIPE. */
  #close({ hasWriter = false } = {}): void {
    if (this.#watch === null) return;
    unwatchSerialLine(this.#watch);
    const reader = hasWriter ? discardOutput(this.#output) : 0;
    if (reader > 0) Child.#discarding.add(reader);
    closeSync(this.#output);
    this.#watch = null;
  }
}
