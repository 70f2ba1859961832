/** Runs a command of this package in a process of its own, so that the page stays live meanwhile. */
import { execFile } from 'node:child_process';
import { batonProgram } from '../version.js';

const OUTPUT_MAX = 16 * 1024 * 1024;

export interface Ended {
  ok: boolean;
  stdout: string;
  /** Or why it did not run to its end. */
  stderr: string;
}

/** `signal` kills it: a rehearsal computes without a pause, and so would not look at a SIGTERM before its end. */
export function runBaton(words: string[], signal?: AbortSignal): Promise<Ended> {
  return new Promise((resolve) => {
    const options = { maxBuffer: OUTPUT_MAX, env: { ...process.env, NO_COLOR: '1' } };
    const kill = (): void => void child.kill('SIGKILL');
    const child = execFile(process.execPath, [batonProgram(), ...words], options, (error, stdout, stderr) => {
      signal?.removeEventListener('abort', kill);
      const isCutShort = error !== null && typeof error.code !== 'number';
      resolve({
        ok: error === null,
        stdout,
        stderr: isCutShort ? `baton ${words[0]} did not finish: ${error.signal ?? error.message}` : stderr,
      });
    });
    if (signal?.aborted) kill();
    else signal?.addEventListener('abort', kill);
  });
}
