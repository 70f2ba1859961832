/** Everything that a drill needs from the node on which it runs. batond provides it, and in tests the simulator does. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { Control } from '../../client/control.js';
import type { JournalLine, CompanionEvent } from '../../core/reporting/daemon-status.js';
import type { OperatorAnswer, OperatorRequest } from '../../core/request.js';
import type { NodeStatus } from '../../core/status.js';
import { readUptimeLog, type UptimeLogEntry } from '../../uptime/uptime-file.js';
import type { CopyFilesBeforeDrill } from '../copy/before-move.js';

export interface DrillEnvironment {
  cluster: Cluster;
  copy: CopyFilesBeforeDrill;
  status(): Promise<NodeStatus>;
  ask(request: OperatorRequest): Promise<OperatorAnswer>;
  note(note: CompanionEvent): Promise<void>;
  /** Returns the newest event log entries in chronological order. */
  journal(): Promise<JournalLine[]>;
  uptimeLog(): Promise<UptimeLogEntry[]>;
  /** Returns the wall clock time in milliseconds since 1970. */
  now(): Ms;
  /** Sleeps, and returns early without an error if `signal` is aborted. */
  sleep(ms: Ms, signal?: AbortSignal): Promise<void>;
  pid: number;
  /** Returns whether a process with this PID exists on this node. */
  lives(pid: number): boolean;
}

export function createDrillEnvironment(
  control: Control,
  stateDir: string,
  cluster: Cluster,
  copy: CopyFilesBeforeDrill,
): DrillEnvironment {
  return {
    cluster,
    copy,
    status: async () => (await control.status()).status,
    ask: (request) => control.ask(request),
    note: (note) => control.note(note),
    journal: () => control.journal(),
    uptimeLog: async () => (await readUptimeLog(stateDir)).lines,
    now: () => Date.now(),
    sleep: (ms, signal) => sleep(ms, undefined, { signal }).catch(() => undefined),
    pid: process.pid,
    lives: (pid) => {
      try {
        return process.kill(pid, 0);
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EPERM';
      }
    },
  };
}
