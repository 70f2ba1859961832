/** The processes of a copy: ssh, rsync and the shell. None of them outlives the process that watches the lease. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';

/** An operator's ssh agent is left out, so that what works by hand works on schedule, too. */
const ENVIRONMENT = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };
const COMPLAINT_MAX = 400;

export interface Child {
  pid: number | undefined;
  input: Writable;
  lines: AsyncIterableIterator<string>;
  /** `code` null: it was killed, or never ran. `complaint`: the beginning of its stderr, on one line. */
  ended: Promise<{ code: number | null; complaint: string }>;
}

/** `signal` kills it and all that it has started. */
export function start(command: readonly string[], signal: AbortSignal, cwd = '/'): Child {
  signal.throwIfAborted();
  const child = spawn('setpriv', ['--pdeathsig', 'TERM', '--', ...command], { cwd, env: ENVIRONMENT, detached: true });
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // It has ended meanwhile.
    }
  };
  signal.addEventListener('abort', kill);
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (said = (said + text).slice(0, COMPLAINT_MAX)));
  // Its end tells why it does not read.
  child.stdin.on('error', () => undefined);
  const ended = new Promise<Awaited<Child['ended']>>((resolve) => {
    child.once('error', (error) => resolve({ code: null, complaint: error.message }));
    child.once('close', (code) => resolve({ code, complaint: said.trim().replace(/\s*\n\s*/g, '; ') }));
  }).finally(() => signal.removeEventListener('abort', kill));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return { pid: child.pid, input: child.stdin, lines, ended };
}
