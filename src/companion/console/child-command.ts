/** Runs a baton command in a child process, so that the web console stays responsive in the meantime. */
import { execFile } from 'node:child_process';
import { batonExecutablePath } from '../../config/version.js';

const OUTPUT_MAX = 16 * 1024 * 1024;

export interface ChildCommandResult {
  ok: boolean;
  stdout: string;
  /** The command's standard error, or the reason why it did not finish. */
  stderr: string;
}

/**
 * Runs baton with the given arguments. `signal` ends it with SIGKILL, because a simulation never yields and would not
 * handle SIGTERM before it finishes.
 */
export function runBatonCommand(args: string[], signal?: AbortSignal): Promise<ChildCommandResult> {
  return new Promise((resolve) => {
    const options = { maxBuffer: OUTPUT_MAX, env: { ...process.env, NO_COLOR: '1' } };
    const kill = (): void => void child.kill('SIGKILL');
    const child = execFile(process.execPath, [batonExecutablePath(), ...args], options, (error, stdout, stderr) => {
      signal?.removeEventListener('abort', kill);
      const isCutShort = error !== null && typeof error.code !== 'number';
      resolve({
        ok: error === null,
        stdout,
        stderr: isCutShort ? `baton ${args[0]} did not finish: ${error.signal ?? error.message}` : stderr,
      });
    });
    if (signal?.aborted) kill();
    else signal?.addEventListener('abort', kill);
  });
}
