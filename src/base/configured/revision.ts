/**
 * Defines the plain-data types for changing the configuration file while the cluster runs (rules F1 to F15 of
 * docs/internals/membership.md).
 */

import type { Ms } from '../time.js';

/** Identifies the text of a configuration file by 32 hex digits of its hash. */
export type ConfigTextId = string;

/** A configuration file that the cluster has committed. Applying the same text again creates a new revision. */
export interface Revision {
  /** The revision number shown to operators. The configuration that ran before the first change is number 1. */
  number: number;
  /**
   * The version of the cluster state that introduced this revision. It distinguishes two revisions with the same
   * number, which can occur with `quorum: none`.
   */
  since: { term: number; revision: number };
  id: ConfigTextId;
}

export interface RevisionOrigin {
  /** The node on which the revision was applied, or whose local file it came from. */
  by: string;
  cause: 'applied' | 'went-back' | 'own-file';
  /** For a rollback, the problem with the previous revision. */
  why?: string;
}

/** The number of a revision that was rolled back, and the reason if this node learned it. */
export interface ConfigRollback {
  revision: number;
  why?: string;
}

/** Identifies the configuration that a node runs. It is stored in the state directory. */
export interface RunningConfig {
  id: ConfigTextId;
  /** The newest revision that this node has activated. It is null if none was ever applied. */
  revision: Revision | null;
  /**
   * Why the node runs a text other than that revision's: it was started with a manually edited file, or it rolled back
   * on its own (rule F7).
   */
  departs?: 'edited' | 'went-back';
  /** The previous configuration text, kept while the revision is on probation. */
  fallback?: ConfigTextId;
  /** How the revision came about. It is known only if this node received the cluster state that introduced it. */
  origin?: RevisionOrigin;
  /** Set while no other node is known to have learned of the revision, which was applied on this node alone. */
  isUnshared?: true;
  /** The revision that removed this node from the cluster. */
  leftWith?: Revision;
  /** The edited file that the daemon found at startup and did not activate. It is not stored. */
  draft?: Draft;
}

/** A valid configuration file that waits until enough nodes have been restarted with it (rule F9). */
export interface Draft {
  id: ConfigTextId;
  digest: string;
  /** The nodes that both the active configuration and the draft list. */
  nodes: string[];
  /** How many of these nodes must have the draft, including this one. */
  needed: number;
  /** Set if the draft names another key file, which only a starting daemon reads. */
  hasOtherKey?: true;
  /** Set if the draft failed the checks of this host at startup, because no other node has a say (rule F8). */
  problems?: string[];
}

/** Describes the effects on the cluster of switching from the active configuration to a new one. */
export interface ConfigChangeImpact {
  /** The digests of the active configuration (`from`) and the new one (`digest`). */
  from: string;
  digest: string;
  /** The time after which a lease granted under the new configuration has certainly expired. */
  overMs: Ms;
  nodes: string[];
  /** The packages that are enabled in the new configuration. */
  packages: string[];
  /** The NICs that are removed from a network that still exists, named like `alpha/eth1`. */
  goneNics: string[];
  /** The virtual IPs that have a different owner in the new configuration (rule F4). */
  barred: string[];
  /** The programs that the change stops and starts. It is absent if no package's programs change. */
  programs?: ProgramChanges;
  /** The exclusive packages that must be stopped first. */
  halts: string[];
  /**
   * The changed configuration keys that a running daemon cannot apply. Clients may notice an outage while all daemons
   * restart.
   */
  cold: string[];
  /** Whether the daemon must restart to apply the change. */
  restarts: boolean;
  /** Set if a cluster with packages changes from `quorum: none` to a quorum (`begins`), or the reverse (`ends`). */
  quorum?: 'begins' | 'ends';
  hasOtherArbiter: boolean;
  hasOtherAgents: boolean;
}

/** The result of validating a configuration file on one node, as messages. A file with any problem is not applied. */
export interface NodeConfigValidation {
  problems: string[];
  warnings: string[];
  /** The packages with a changed health check that fails on the node, and whether the check that it replaces passes. */
  failedChecks?: Record<string, 'old-passes' | 'both-fail'>;
  /** Only in the result of the node that was asked. A client cannot work this out, because it sees no command arguments. */
  programs?: ProgramChanges;
}

/** The names of the programs that a change stops, and of those that it then starts, by package. */
export type ProgramChanges = Record<string, { stopped: string[]; started: string[] }>;

export interface ConfigReadResult extends NodeConfigValidation {
  /** The configuration text, compressed and encrypted for transfer to other nodes. Each character represents one byte. */
  parcel: string;
  /** Those of the problems that only rule out a change while the cluster runs, and not one by restarting. */
  liveOnly?: string[];
  /** The effects of the change. It is null if the text is not a configuration that this version of baton can run. */
  change: ConfigChangeImpact | null;
}

/** The results of validating a configuration file on all nodes. */
export interface ClusterConfigValidation {
  verdicts: Record<string, NodeConfigValidation>;
  /** The nodes that are unreachable. */
  away: string[];
}

/** The placeholder for a node that has never applied a revision, used where the ID of its text is not needed. */
export const INITIAL_RUNNING_CONFIG: RunningConfig = { id: '0'.repeat(32), revision: null };

export function revisionNumber(revision: Revision | null | undefined): number {
  return revision?.number ?? 1;
}

/** Returns a negative number if `a` is older than `b`. A missing revision is older than any other. */
export function compareRevisions(a: Revision | null | undefined, b: Revision | null | undefined): number {
  if (!a || !b) return Number(Boolean(a)) - Number(Boolean(b));
  return a.number - b.number || a.since.term - b.since.term || a.since.revision - b.since.revision;
}

/** Returns whether the node runs exactly that revision. */
export function runsRevision(file: RunningConfig, revision: Revision | null): boolean {
  return file.departs === undefined && compareRevisions(file.revision, revision) === 0;
}

/** Returns the problems that also rule out a change by restarting. */
export function restartProblems({ problems, liveOnly }: Pick<ConfigReadResult, 'problems' | 'liveOnly'>): string[] {
  return problems.filter((problem) => !liveOnly?.includes(problem));
}

export function withoutDraft(file: RunningConfig): RunningConfig {
  const rest = { ...file };
  delete rest.draft;
  return rest;
}
