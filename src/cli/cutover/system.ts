/** Runs the system programs that a cutover needs, and waits for conditions. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { sharesNetworkNamespace } from '../../host/keepalived-processes.js';
import { CommandFailure } from '../command.js';

const POLL_MS = 50;

/** Runs a program and returns its output. Throws `CommandFailure` with the program's error message. */
export async function run(program: string, ...args: string[]): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { timeout: 150_000 })).stdout.trim();
  } catch (error) {
    const { stderr, message } = error as Error & { stderr?: string };
    throw new CommandFailure(`"${[program, ...args].join(' ')}" failed: ${stderr?.trim() || message}`);
  }
}

export const succeeds = (program: string, ...args: string[]): Promise<boolean> =>
  run(program, ...args).then(
    () => true,
    () => false,
  );

/** Returns whether systemd manages the services of this network namespace. */
export function hasSystemd(): boolean {
  return existsSync('/run/systemd/system') && sharesNetworkNamespace(1);
}

export interface WaitOptions {
  withinMs: number;
  signal?: AbortSignal | undefined;
  /** Receives the reason for the wait whenever it changes, unless the wait is short. */
  log?: (line: string) => void;
}

/** Polls until `obstacle` returns null. Throws `CommandFailure` with the last obstacle if the time runs out. */
export async function waitUntilClear(
  obstacle: () => Promise<string | null> | string | null,
  { withinMs, signal, log }: WaitOptions,
): Promise<void> {
  const begunAt = performance.now();
  let logged = '';
  for (let found = await obstacle(); found !== null; found = await obstacle()) {
    const waitedMs = performance.now() - begunAt;
    if (signal?.aborted) throw new CommandFailure('the command was interrupted');
    if (waitedMs > withinMs) throw new CommandFailure(found);
    if (waitedMs > 2000 && found !== logged) log?.(`   Waiting, because ${(logged = found)}`);
    await sleep(POLL_MS);
  }
}

/** Writes a drop-in with these settings for a service, or deletes it if `text` is null, and reloads systemd. */
export async function writeDropIn(path: string, text: string | null): Promise<void> {
  if (text === null && !existsSync(path)) return;
  if (text === null) rmSync(path);
  else {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `# Written by "baton cutover".\n[Service]\n${text}\n`);
  }
  await run('systemctl', 'daemon-reload');
}
