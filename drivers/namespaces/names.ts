/**
 * Names a lab's namespaces, and removes what killed labs left behind.
 *
 *     bt4711-c0ffee-2-alpha
 *       │    │    │  └ the node, switch or client
 *       │    │    └ the lab's number within this process
 *       │    └ the process's start time in clock ticks (base 36), which detects a reused PID
 *       └ the PID of the owning process
 */

import { readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readProcessStat } from '../process-stat.js';
import { unmountBelow } from './disk.js';
import { runUnchecked } from './shell.js';

const NAME = /^bt(\d+)-([0-9a-z]+)-\d+(?:-[\w-]+)?$/;

/** Returns a process's start time, or null if the process does not exist. */
function processStartTime(pid: number): string | null {
  return readProcessStat(pid)?.startTicks.toString(36) ?? null;
}

let labs = 0;

/** Returns the name prefix for a new lab. */
export function nextLabNamePrefix(): string {
  return `bt${process.pid}-${processStartTime(process.pid) ?? '0'}-${labs++}`;
}

/** Returns whether the name belongs to a lab whose process has exited. It is false for any name that no lab generates. */
export function isLeftoverLabName(name: string): boolean {
  const match = NAME.exec(name);
  return match !== null && processStartTime(Number(match[1])) !== match[2];
}

async function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => []);
}

/** Kills all processes in the network namespace and deletes it. */
export async function removeNamespace(name: string): Promise<void> {
  const { stdout } = await runUnchecked('ip', ['netns', 'pids', name]);
  for (const pid of stdout.split(/\s+/).filter(Boolean)) {
    try {
      process.kill(Number(pid), 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  }
  await runUnchecked('ip', ['netns', 'del', name]);
}

export async function labNamespaces(prefix: string): Promise<string[]> {
  return (await namesIn('/run/netns')).filter((name) => name.startsWith(`${prefix}-`));
}

export function labDirectory(prefix: string): string {
  return join(tmpdir(), prefix);
}

/**
 * Returns the directory for the commands that daemons run. Unlike `labDirectory`, its whole path is writable only by
 * root.
 */
export function labCommandDirectory(prefix: string): string {
  return join('/run', prefix);
}

/** Removes the namespaces and directories of labs whose process has exited, and returns their names. */
export async function removeLeftoverLabs(): Promise<string[]> {
  const namespaces = (await namesIn('/run/netns')).filter(isLeftoverLabName);
  const folders = (await namesIn(tmpdir())).filter(isLeftoverLabName);
  for (const name of namespaces) await removeNamespace(name);
  for (const name of folders) await unmountBelow(join(tmpdir(), name));
  for (const name of folders) await rm(join(tmpdir(), name), { recursive: true, force: true });
  const commands = (await namesIn('/run')).filter(isLeftoverLabName);
  for (const name of commands) await rm(labCommandDirectory(name), { recursive: true, force: true });
  return [...namespaces, ...folders, ...commands];
}
