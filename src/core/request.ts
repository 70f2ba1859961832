/** What an operator can ask of a node, and what is answered. */
import type { TextId } from './revision.js';

export interface LockWords {
  owner: string;
  reason: string;
  /** Absent: until it is unlocked. */
  forMs?: number;
  dryRun?: boolean;
}

export type OperatorRequest =
  /** Move the addresses of a net on this node; `to` absent: the best other NIC. */
  | { ask: 'link-switch'; net: string; to?: string; dryRun?: boolean }
  /** No switch to or from this NIC by itself. */
  | ({ ask: 'link-lock'; nic: string } & LockWords)
  | { ask: 'link-unlock'; nic: string; dryRun?: boolean }
  /** Full polling of one net or all, for one window: for `baton test`. */
  | { ask: 'poll-now'; net?: string }
  /** The operator vouches that what makes the package unclean on this node is gone. `force`: though its monitor sees it. */
  | { ask: 'package-clear'; package: string; force?: boolean; dryRun?: boolean }
  /** A program on this node tells how it is. `program` absent: the only one of the package that reports. */
  | { ask: 'agent-report'; package: string; state: ReportedState; program?: string; text?: string; dryRun?: boolean }
  | FileRequest
  | ClusterRequest;

/** For root alone: a cluster file names programs that run as root. The text is on this node. */
export type FileRequest =
  /** Every node that is heard checks the text. The answer's data is a `FileSurvey`. */
  | { ask: 'file-plan'; id: TextId }
  /**
   * The same, and the coordinator commits it. The answer's data has the `number` of the revision, which is on trial then. `cold`: even if
   * all daemons have to restart. `confirmMs`: the cluster goes back unless `file-keep` comes within that time.
   */
  | { ask: 'file-apply'; id: TextId; cold?: boolean; confirmMs?: number }
  | { ask: 'file-keep' };

export const REPORTED_STATES = ['ok', 'degraded', 'failed'] as const;
export type ReportedState = (typeof REPORTED_STATES)[number];

/** What the coordinator does, whichever node is asked. */
export type ClusterRequest =
  /** `force`: with the nodes reachable now; the operator vouches that the others are off (rule P3). */
  | { ask: 'cluster-run'; force?: boolean; dryRun?: boolean }
  /** `cluster-keep`: packages stay as they are, with or without daemons, until `cluster-run`. */
  | { ask: 'cluster-halt' | 'cluster-keep'; dryRun?: boolean }
  | ({ ask: 'package-lock'; package: string } & LockWords)
  | ({ ask: 'node-lock'; node: string } & LockWords)
  | { ask: 'package-unlock'; package: string; dryRun?: boolean }
  | { ask: 'node-unlock'; node: string; dryRun?: boolean }
  | { ask: 'node-run' | 'node-halt' | 'node-remove'; node: string; dryRun?: boolean }
  /** The operator vouches that the node is off; fence agents are to open it again. */
  | { ask: 'node-fenced' | 'node-unfence'; node: string; dryRun?: boolean }
  | { ask: 'package-halt' | 'package-enable' | 'package-disable'; package: string; dryRun?: boolean }
  | { ask: 'package-start' | 'package-move'; package: string; to?: string; dryRun?: boolean }
  /** All that `node` runs comes to the node that was asked. */
  | { ask: 'takeover'; node: string; dryRun?: boolean }
  /** All that the node that was asked runs goes away. */
  | { ask: 'surrender'; to?: string; dryRun?: boolean };

/** `no-quorum`: nobody may decide now. */
export type OperatorAnswer =
  { ok: true; text: string; data?: unknown } | { ok: false; text: string; why?: 'no-quorum'; data?: unknown };

/** The moves that wait for listeners: operators' orders, an automatic failback, and the `stop` of the holder's batond. */
export const MOVE_ORDERS = ['package-move', 'takeover', 'surrender', 'node-halt', 'failback', 'stop'] as const;
export type MoveOrder = (typeof MOVE_ORDERS)[number];

/** The longest time for which a listener may hold a move back, in milliseconds. */
export const READY_WITHIN_MAX_MS = 30_000;

/** What listeners are told of one move: a `warning`, and then `over` with the same number. */
export type WarningNews =
  /** `to` is null where no node can receive the package. */
  | { is: 'warning'; warning: number; order: MoveOrder; from: string; to: string | null }
  /** `done`: it has left. `to`: it runs there, as the warning said; null: the status tells where it is. */
  | { is: 'over'; warning: number; done: boolean; to: string | null };
