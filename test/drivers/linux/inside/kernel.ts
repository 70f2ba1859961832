/** Functions that test code inside a network namespace uses to change and inspect the kernel. */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { poll } from '../../../kit/wait.js';

/**
 * Runs an `ip` command such as `ip('link set eth0 up')`. It acts on the namespace of this process unless the command
 * has `-n`.
 */
export const ip = (line: string): string => execFileSync('ip', line.split(' '), { encoding: 'utf8' });

export const readIfindex = (nic: string): number => Number(readFileSync(`/sys/class/net/${nic}/ifindex`, 'utf8'));

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Resolves to true as soon as the condition holds, or to false after `ms` milliseconds. */
export function until(condition: () => boolean, ms = 3000): Promise<boolean> {
  return poll(condition, { withinMs: ms, everyMs: 2 });
}
