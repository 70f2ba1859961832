/**
 * Watches from the host which machines can write to the shared disk, and reports each change to its parent process.
 * The only argument is the JSON of `WatchedMachine[]`.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { monotonicMs } from '../../drivers/namespaces/prober.js';
import type { WriterSample } from './judge.js';

export interface WatchedMachine {
  name: string;
  controlGroup: string;
  /** The loop device through which this machine reaches the shared disk. */
  device: string;
}

const SAMPLE_EVERY_MS = 20;
const machines = JSON.parse(process.argv[2]!) as WatchedMachine[];
/** Maps a process ID to its machine, or to undefined for a process of the host. */
let owners = new Map<string, WatchedMachine | undefined>();

/** Returns an empty string if the process has exited. */
function readProc(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    return '';
  }
}

function ownerOf(pid: string): WatchedMachine | undefined {
  if (owners.has(pid)) return owners.get(pid);
  const groups = readProc(pid, 'cgroup');
  return machines.find(({ controlGroup }) => groups.includes(`/${basename(controlGroup)}`));
}

function isWriter(machine: WatchedMachine): boolean {
  // The kernel lists a file system here while any mount namespace has it mounted, even after a lazy unmount.
  if (existsSync(`/sys/fs/ext4/${basename(machine.device)}`)) return true;
  return [...owners].some(([pid, owner]) => owner === machine && /^\d+ \(postgres\) [^ZX]/.test(readProc(pid, 'stat')));
}

function sample(): string[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  owners = new Map(pids.map((pid) => [pid, ownerOf(pid)]));
  const writers = machines.filter(isWriter);
  // The machines are read one after the other. Reading them again rules out a handover between the two readings.
  return (writers.length > 1 ? writers.filter(isWriter) : writers).map(({ name }) => name);
}

let reported: string | undefined;
setInterval(() => {
  const nodes = sample();
  if (nodes.join() !== reported) process.send!({ at: monotonicMs(), nodes } satisfies WriterSample);
  reported = nodes.join();
}, SAMPLE_EVERY_MS);
process.on('disconnect', () => process.exit());
