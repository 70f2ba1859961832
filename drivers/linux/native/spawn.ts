/** The TypeScript interface of `spawn.c`: starting a program without copying the daemon. */

import { nativeAddon } from './addon.js';

const addon = nativeAddon as {
  /**
   * Returns the exit code of a process that `spawn` started, or the negated number of the signal that killed it. Returns
   * undefined while it is running.
   */
  reapChildProcess: (pid: number) => number | undefined;
  /**
   * Starts a process that reads the pipe until its end, and that can outlive this one. Returns its PID, which must be
   * reaped, or a negated errno.
   */
  discardOutput: (fd: number) => number;
  spawn(command: Uint8Array, environment: Uint8Array, stdin: Uint8Array, result: Int32Array): void;
  replaceProcess(words: Uint8Array): never;
};

const packed = (words: readonly string[]): Buffer => Buffer.from(`${words.join('\0')}\0`);

export const { discardOutput, reapChildProcess } = addon;

/**
 * Starts a program in its own session. `environment` holds `NAME=value` strings, and the returned `output` is a pipe
 * with the program's stdout and stderr.
 */
export function spawn(command: string[], environment: string[], stdin: string): { pid: number; output: number } {
  const result = new Int32Array(2);
  addon.spawn(packed(command), packed(environment), Buffer.from(stdin), result);
  return { pid: result[0]!, output: result[1]! };
}

/**
 * Replaces this process with another program through execv(3), keeping its PID and standard streams. Throws
 * `ErrnoException`.
 */
export const replaceProcess = (words: readonly string[]): never => addon.replaceProcess(packed(words));
