/** One entry of a package's `copy` list: a directory that is copied from the active node to the package's other nodes. */

import type { Ms } from '../time.js';

export interface CopyJob {
  /** The directory to copy, without a trailing slash. It is the same on all nodes. */
  path: string;
  /**
   * The paths to copy, relative to the directory and with optional wildcards. If the list is empty, everything is
   * copied.
   */
  include: string[];
  /** The rsync patterns of files to skip. They take precedence over `include`. */
  exclude: string[];
  /** Whether files that the active node does not have are deleted on the other nodes. */
  delete: boolean;
  /** Whether a scheduled run copies the files or only compares them. An operator can start a copy in either case. */
  does: 'copy' | 'compare';
  /** The interval between runs. If absent, the job runs only at the times in `at`. */
  everyMs?: Ms;
  /** The times of day at which the job runs, in minutes after midnight in the active node's local time. */
  at: number[];
  /** A command that must exit with 0 before anything is copied. */
  when?: string[];
  /** The remote shell command for reaching another node, with its options. */
  ssh: string[];
  /** The network whose addresses are used to reach the other nodes. If absent, their names are used. */
  net?: string;
  /** The bandwidth limit in KiB per second. If absent, there is no limit. */
  bandwidth?: number;
  /** The timeout for copying to one node. */
  timeoutMs: Ms;
}
