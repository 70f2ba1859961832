/** Defines the requests that an operator can send to a node, and their responses. */

import type { ConfigTextId } from '../base/configured/revision.js';

export interface LockParameters {
  owner: string;
  reason: string;
  /** The duration of the lock. If absent, the lock lasts until it is released. */
  forMs?: number;
  dryRun?: boolean;
}

/** Says how long a lock lasts, as in "for 2h". */
export function lockSpanText(forMs: number | undefined): string {
  if (forMs === undefined) return 'until it is unlocked';
  if (forMs % 3_600_000 === 0) return `for ${forMs / 3_600_000}h`;
  return forMs % 60_000 === 0 ? `for ${forMs / 60_000}m` : `for ${forMs / 1000}s`;
}

export type OperatorRequest =
  /** Moves a network's addresses to another NIC of this node. If `to` is absent, the best other NIC is chosen. */
  | { ask: 'link-switch'; net: string; to?: string; dryRun?: boolean }
  /** Prevents automatic failover to or from this NIC. */
  | ({ ask: 'link-lock'; nic: string } & LockParameters)
  | { ask: 'link-unlock'; nic: string; dryRun?: boolean }
  /**
   * Makes one network, or all networks, test its NICs with full instead of light polling for one polling window. `baton
   * test` uses this.
   */
  | { ask: 'poll-now'; net?: string }
  /**
   * The operator confirms that nothing is left running of a package that baton could not confirm as stopped on this
   * node (state `unclean`). `force` clears that state even if the monitor command still detects leftovers.
   */
  | { ask: 'package-clear'; package: string; force?: boolean; dryRun?: boolean }
  /**
   * A program on this node reports its own health. If `program` is absent, the report applies to the package's only
   * self-reporting program.
   */
  | { ask: 'agent-report'; package: string; state: ReportedState; program?: string; text?: string; dryRun?: boolean }
  | ConfigFileRequest
  | ClusterRequest;

/**
 * The requests that change the configuration. Only root may send them, because a configuration file names programs that
 * run as root. The text must already be on this node.
 */
export type ConfigFileRequest =
  /** Has every reachable node validate the configuration text. The response data is a `ClusterConfigValidation`. */
  | { ask: 'file-plan'; id: ConfigTextId; triesCommands?: true }
  /**
   * Validates the text like `file-plan`, and then has the coordinator commit it. The response data holds the `number`
   * of the new revision, which is then on probation. `cold` applies it even if all daemons have to restart. With
   * `confirmMs`, the cluster rolls back unless `file-keep` arrives within that time.
   */
  | { ask: 'file-apply'; id: ConfigTextId; cold?: boolean; confirmMs?: number }
  | { ask: 'file-keep' };

/** A request with its author, such as `ann (uid 1000)`. batond adds the author, and refuses the field from a client. */
export type AuthoredRequest = OperatorRequest & { by?: string };

export const AUTHOR_MAX_LENGTH = 200;

/** Returns the author of a request as evidence for an event. It is empty if the author is not known. */
export function authorOf({ by }: AuthoredRequest): { by?: string } {
  return by === undefined ? {} : { by };
}

export const REPORTED_STATES = ['ok', 'degraded', 'failed'] as const;
export type ReportedState = (typeof REPORTED_STATES)[number];

/** The requests that the coordinator executes, regardless of which node receives them. */
export type ClusterRequest =
  /**
   * Starts the cluster. With `force`, it starts with only the nodes that are reachable now, and the operator confirms
   * that the others are powered off (rule P3).
   */
  | { ask: 'cluster-run'; force?: boolean; dryRun?: boolean }
  /**
   * Stops the cluster. With `cluster-keep`, packages stay as they are until `cluster-run`, whether or not the daemons
   * are running.
   */
  | { ask: 'cluster-halt' | 'cluster-keep'; dryRun?: boolean }
  | ({ ask: 'package-lock'; package: string } & LockParameters)
  | ({ ask: 'node-lock'; node: string; adopts?: string[] } & LockParameters)
  | { ask: 'package-unlock'; package: string; dryRun?: boolean }
  | { ask: 'node-unlock'; node: string; dryRun?: boolean }
  | { ask: 'node-run' | 'node-remove'; node: string; dryRun?: boolean }
  /**
   * Here and in the requests that move packages, `force` accepts a destination that is not ready, and `endDrain` resets
   * the connections that would otherwise be drained. `safe` refuses a halt that would leave a package without a node.
   */
  | { ask: 'node-halt'; node: string; safe?: boolean; force?: boolean; endDrain?: boolean; dryRun?: boolean }
  /**
   * With `node-fenced`, the operator confirms that the node is powered off. With `node-unfence`, the fence agents are
   * asked to unfence it.
   */
  | { ask: 'node-fenced' | 'node-unfence'; node: string; dryRun?: boolean }
  | {
      ask: 'package-halt' | 'package-enable' | 'package-disable' | 'package-reset-failed';
      package: string;
      dryRun?: boolean;
    }
  | { ask: 'package-start'; package: string; to?: string; dryRun?: boolean }
  | { ask: 'package-move'; package: string; to?: string; force?: boolean; endDrain?: boolean; dryRun?: boolean }
  /** Moves all packages from `node` to the node that received the request. */
  | { ask: 'takeover'; node: string; force?: boolean; dryRun?: boolean }
  /** Moves all packages away from the node that received the request. */
  | { ask: 'surrender'; to?: string; force?: boolean; dryRun?: boolean };

/** The codes of refusals, which docs/reference/client-api.md explains. A released code keeps its meaning. */
export const REFUSAL_CODES = [
  'unknown-name',
  'locked',
  'maintenance',
  'no-destination',
  'would-stop-service',
  'wrong-state',
  'not-configured',
  'invalid-configuration',
  'invalid-request',
  'permission-denied',
  'too-old',
  'busy',
  'no-quorum',
  'timeout',
  'failed',
  'other',
] as const;
export type RefusalCode = (typeof REFUSAL_CODES)[number];

/** Returns the code of a refusal from another process, which has none if it is older, and may have a new one if it is newer. */
export function knownRefusalCode({ code, why }: { code?: unknown; why?: unknown }): RefusalCode {
  return REFUSAL_CODES.find((known) => known === (code ?? why)) ?? 'other';
}

/** The response to an operator request. `why` repeats the code `no-quorum` for programs that predate the codes. */
export type OperatorAnswer =
  | { ok: true; text: string; data?: unknown }
  | { ok: false; code: RefusalCode; text: string; why?: 'no-quorum'; data?: unknown };

/**
 * The kinds of move that wait until subscribed programs are ready: operator commands, an automatic failback, and a
 * `stop` of batond on the active node.
 */
export const PLANNED_MOVE_KINDS = ['package-move', 'takeover', 'surrender', 'node-halt', 'failback', 'stop'] as const;
export type MoveOrder = (typeof PLANNED_MOVE_KINDS)[number];

/** The longest time for which a program that is warned of a move may delay it, in milliseconds. */
export const LISTENER_TIMEOUT_MAX_MS = 30_000;

/**
 * The notifications that a subscribed program receives about one package move: first `warning`, and then `over` with
 * the same number.
 */
export type PlannedMoveNotice =
  /** Announces an upcoming move. `to` is null if no node can receive the package. */
  | { is: 'warning'; warning: number; order: MoveOrder; from: string; to: string | null }
  /**
   * Ends a warning. `done` is whether the package has left its node. `to` is the announced target if the package now
   * runs there; if it is null, the status shows where the package is.
   */
  | { is: 'over'; warning: number; done: boolean; to: string | null };

/** The owner of the node locks that `baton cutover` sets. */
export const CUTOVER_LOCK_OWNER = 'baton cutover';

/** Returns the command that makes a request which has no option other than `--to`. */
export function commandLine(request: ClusterRequest): string {
  const subject = 'package' in request ? [request.package] : 'node' in request ? [request.node] : [];
  const to = 'to' in request ? ['--to', request.to] : [];
  return ['baton', request.ask.replace('-', ' '), ...subject, ...to].join(' ');
}

/** The directories that a package's copy jobs keep on both ends of a move. A dry run lists them in `data.files`. */
export interface MovedFiles {
  package: string;
  paths: string[];
  from: string;
  to: string;
}
