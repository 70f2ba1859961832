/** What the control socket says: `status` of one daemon, and one line of its journal. */
import type { DutyName } from '../cause.js';
import type { JournalEntry, NodeStatus } from '../status.js';

/** How late the engine woke after its deadline, over the last minute and since start. */
export interface Lateness {
  p99Ms: number;
  maxMs: number;
}

export interface DaemonStatus {
  version: string;
  pid: number;
  /** Milliseconds since the daemon started. */
  uptimeMs: number;
  lateness: Lateness;
  shadow: boolean;
  /** Inputs taken and steps made since start. */
  inputs: number;
  status: NodeStatus;
  /** The cluster file on this node's disk. Absent: it is what runs, or cannot be read. */
  diskFile?: DiskFile;
}

export interface DiskFile {
  /** `old`: the cluster has gone on, and it was not replaced yet. */
  state: 'in-force' | 'old' | 'edited';
  /** It was edited before the revision in force came, and may lack what that has changed. */
  isOfOlder?: boolean;
  /** A daemon that starts now runs it, and not the cluster's. */
  runsAtRestart?: boolean;
}

/** The cluster file that the daemon runs. */
export interface ClusterFileText {
  path: string;
  text: string;
}

/** A journal entry as it is kept and shown: with the node's name and the wall clock's time for human eyes. */
export type JournalLine = JournalEntry & { node: string; time: string };

/** What a program beside batond adds to the journal. */
export type Note = { event: DutyName } & Pick<JournalEntry, 'cause' | 'package' | 'peer' | 'from' | 'to' | 'evidence'>;
