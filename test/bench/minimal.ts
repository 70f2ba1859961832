/** Compiles and runs `minimal.c`, a minimal interface failover that serves as a baseline. */

import { spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import { ALPHA_ADDRESS, GATEWAY, PREFIX_LENGTH } from './network.js';

/** Compiles the program into `folder` and returns its path. Throws an error with the compiler's output on failure. */
export function compileMinimalFailover(folder: string): string {
  const program = join(folder, 'minimal');
  const source = fileURLToPath(new URL('test/bench/minimal.c', packageRoot()));
  const { status, stderr } = spawnSync('cc', ['-O2', '-Wall', '-o', program, source], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`minimal.c does not compile: ${stderr}`);
  return program;
}

export interface MinimalFailoverRun {
  /** Resolves when the program is watching the NIC. */
  ready: Promise<void>;
  /** Resolves when the program has moved the address. */
  moved: Promise<void>;
  end(): void;
}

/** Moves the address from one NIC to the other, either when the first NIC's carrier changes or immediately. */
export function runMinimalFailover(
  program: string,
  namespace: string,
  from: string,
  to: string,
  when: number | 'now',
): MinimalFailoverRun {
  const words = [from, to, `${ALPHA_ADDRESS}/${PREFIX_LENGTH}`, GATEWAY, String(when)];
  const child = spawn('ip', ['netns', 'exec', namespace, program, ...words], { stdio: ['ignore', 'pipe', 'pipe'] });
  let stdout = '';
  let stderrText = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderrText += text));
  const waitForOutput = (word: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const look = (): void => (stdout.includes(word) ? resolve() : undefined);
      child.stdout.on('data', look);
      child.on('error', reject);
      child.on('close', () =>
        stdout.includes(word) ? resolve() : reject(new Error(`minimal: ${stderrText || 'ended'}`)),
      );
    });
  const run = { ready: waitForOutput('ready'), moved: waitForOutput('moved'), end: () => void child.kill('SIGKILL') };
  // A caller may await only one of the promises, so the other must not cause an unhandled rejection.
  run.ready.catch(() => {});
  run.moved.catch(() => {});
  return run;
}
