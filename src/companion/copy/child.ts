/**
 * Starts the subprocesses of a copy: ssh, rsync and the shell. None of them outlives the process that monitors the
 * lease.
 */

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';

/** The operator's SSH agent is not passed on, so that a copy that works manually also works on schedule. */
const ENVIRONMENT = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };
const MAX_STDERR_CHARS = 400;

export interface CopySubprocess {
  pid: number | undefined;
  input: Writable;
  lines: AsyncIterableIterator<string>;
  /**
   * Resolves when the process ends. `code` is null if it was killed or never ran. `complaint` is the beginning of its
   * standard error, as one line.
   */
  ended: Promise<{ code: number | null; complaint: string }>;
}

/** Starts a command. Aborting `signal` kills the process and all its children. */
export function spawnCopySubprocess(command: readonly string[], signal: AbortSignal, cwd = '/'): CopySubprocess {
  signal.throwIfAborted();
  const child = spawn('setpriv', ['--pdeathsig', 'TERM', '--', ...command], { cwd, env: ENVIRONMENT, detached: true });
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  };
  signal.addEventListener('abort', kill);
  let stderrText = '';
  child.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (stderrText = (stderrText + text).slice(0, MAX_STDERR_CHARS)));
  // Ignore write errors, because the process's exit status explains why it stopped reading.
  child.stdin.on('error', () => undefined);
  const ended = new Promise<Awaited<CopySubprocess['ended']>>((resolve) => {
    child.once('error', (error) => resolve({ code: null, complaint: error.message }));
    child.once('close', (code) => resolve({ code, complaint: stderrText.trim().replace(/\s*\n\s*/g, '; ') }));
  }).finally(() => signal.removeEventListener('abort', kill));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return { pid: child.pid, input: child.stdin, lines, ended };
}
