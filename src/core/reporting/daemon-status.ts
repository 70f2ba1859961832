/** Defines the data that the control socket returns: a daemon's status and the entries of its event log. */

import type { JournalEntry, NodeStatus } from '../status.js';
import type { CompanionServiceName } from './cause.js';

/** How late the engine thread woke up after its deadlines, over the last minute and since startup. */
export interface WakeUpLatency {
  p99Ms: number;
  maxMs: number;
}

export interface DaemonStatus {
  version: string;
  pid: number;
  /** The milliseconds since the daemon started. */
  uptimeMs: number;
  lateness: WakeUpLatency;
  /** The reason why lease renewals are nftables transactions instead of packets. It is absent if packets work. */
  renewalProblem?: string;
  /** The mount options of /proc, if they hide other processes from batond. */
  processHiding?: { hidepid: string; gid: number };
  shadow: boolean;
  /** The number of inputs that the state machine has handled since startup. */
  inputs: number;
  status: NodeStatus;
  /**
   * The state of the configuration file on this node's disk. It is absent if the file matches the running configuration
   * or cannot be read.
   */
  diskFile?: DiskConfigStatus;
}

export interface DiskConfigStatus {
  /**
   * How the configuration file on disk relates to the running configuration: it matches (`in-force`), it has not yet
   * been replaced by the cluster's newer revision (`old`), or it was `edited`.
   */
  state: 'in-force' | 'old' | 'edited';
  /** Whether the file was edited before the active revision was applied, so that it may lack that revision's changes. */
  isOfOlder?: boolean;
  /** The number of the revision whose text the file holds, if another node's revision has replaced it (rule F16). */
  droppedRevision?: number;
  /** Whether a daemon that starts now would run this file instead of the cluster's revision. */
  runsAtRestart?: boolean;
}

/** The path and text of the configuration file that the daemon runs. */
export interface ConfigFileText {
  path: string;
  text: string;
}

/** An event log entry as it is stored and displayed, with the node's name and the wall-clock time. */
export type JournalLine = JournalEntry & { node: string; time: string };

/** An entry that a program running alongside batond adds to the event log. */
export type CompanionEvent = { event: CompanionServiceName } & Pick<
  JournalEntry,
  'cause' | 'package' | 'peer' | 'from' | 'to' | 'evidence'
>;
