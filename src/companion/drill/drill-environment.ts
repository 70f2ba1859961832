/** All that a drill needs of the node on which it runs. batond stands behind it, and in tests the simulator does. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Control } from '../client/control.js';
import type { JournalLine, Note } from '../client/document.js';
import type { Cluster } from '../config/cluster.js';
import type { Copier } from '../copy/before-drill.js';
import type { Ms } from '../input.js';
import { readUptimeLog, type UptimeLine } from '../report/uptime-file.js';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import type { NodeStatus } from '../status.js';

export interface Site {
  cluster: Cluster;
  copy: Copier;
  status(): Promise<NodeStatus>;
  ask(request: OperatorRequest): Promise<OperatorAnswer>;
  note(note: Note): Promise<void>;
  /** Its newest lines, the oldest of them first. */
  journal(): Promise<JournalLine[]>;
  uptimeLog(): Promise<UptimeLine[]>;
  /** The wall clock, in milliseconds since 1970. */
  now(): Ms;
  /** Ends early, and without an error, at the signal. */
  sleep(ms: Ms, signal?: AbortSignal): Promise<void>;
  pid: number;
  /** Is there such a process on this node? */
  lives(pid: number): boolean;
}

export function siteOf(control: Control, stateDir: string, cluster: Cluster, copy: Copier): Site {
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
