/** Runs the system programs that a cutover needs, and waits for conditions. */

import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toolOutput } from '../../../drivers/host-tool.js';
import { replaceFile } from '../../config/replace-file.js';
import type { HostAddress } from '../../host/host.js';
import { sharesNetworkNamespace } from '../../host/keepalived-processes.js';
import { formatHostAddress } from '../../host/network/address-removal.js';
import { CommandFailure } from '../command.js';

const POLL_MS = 50;

/** Runs a program and returns its output. The timeout is long because `systemctl` waits for a service to stop. */
export async function run(program: string, ...args: string[]): Promise<string> {
  return (await toolOutput(program, args, { timeoutMs: 150_000 })).trim();
}

export const succeeds = (program: string, ...args: string[]): Promise<boolean> =>
  run(program, ...args).then(
    () => true,
    () => false,
  );

/** Deletes an address without its subnet's secondary addresses, and returns whether that succeeded. */
export async function deleteAddress(nic: string, address: HostAddress): Promise<boolean> {
  if (address.family === 4) {
    await succeeds('sh', '-c', 'echo 1 > "$0"', `/proc/sys/net/ipv4/conf/${nic}/promote_secondaries`);
  }
  return succeeds('ip', 'address', 'del', formatHostAddress(address), 'dev', nic);
}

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
  if (text === null) {
    rmSync(path);
  } else {
    mkdirSync(dirname(path), { recursive: true });
    await replaceFile(path, `# Written by "baton cutover".\n[Service]\n${text}\n`, { mode: 0o644 });
  }
  await run('systemctl', 'daemon-reload');
}
