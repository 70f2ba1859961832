/** An entry of a package's `copy`: a folder that goes from its holder to its other nodes. */
import type { Ms } from '../time.js';

export interface CopyJob {
  /** The same on all nodes; without a slash at its end. */
  path: string;
  /** Paths below it, with wildcards. None: all of it. */
  include: string[];
  /** Patterns of rsync. They win over `include`. */
  exclude: string[];
  /** Is what the holder does not have deleted on the other nodes? */
  delete: boolean;
  /** What happens when it is due. An operator can have it copied in either case. */
  does: 'copy' | 'compare';
  /** Absent: it is due at the times of `at` only. */
  everyMs?: Ms;
  /** Minutes after midnight, by the holder's local time. */
  at: number[];
  /** A command that has to end with 0 before anything is copied. */
  when?: string[];
  /** The command that reaches another node, with its options. */
  ssh: string[];
  /** Nodes are reached at their address on this net. Absent: by their names. */
  net?: string;
  /** KiB a second. Absent: no limit. */
  bandwidth?: number;
  /** For each node. */
  timeoutMs: Ms;
}
