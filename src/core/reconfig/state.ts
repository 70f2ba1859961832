/** Defines the state of the reconfig stage, as plain data. */

import type {
  ConfigReadResult,
  NodeConfigValidation,
  Revision,
  RunningConfig,
  ConfigTextId,
} from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import type { Action } from '../action.js';
import type { NodeEnvironment } from '../environment.js';
import { peerInfo, sendToPeer } from '../health/health.js';
import type { HealthState } from '../health/state.js';
import type { MembershipState } from '../membership/membership.js';
import type { StateVersion } from '../membership/replication/cluster-state.js';
import { otherNodeNames } from '../membership/state.js';
import type { ConfigFileRequest, OperatorAnswer } from '../request.js';
import type { Alarm, DecisionExplanation } from '../status.js';
import type { TakeoverState } from '../takeover/takeover.js';
import type { RevisionReport } from '../wire/revision-report.js';
import { encodeTransferMessage, type ConfigTransferMessage } from '../wire/transfer-message.js';

/** The local cache entry for a configuration text that has been requested. */
export type CachedConfigText = { usedAt: Ms } & (
  | { is: 'being-read' }
  | { is: 'read'; reading: ConfigReadResult }
  /**
   * The text is not on this node. `leaves` holds the chunks received so far from the node `from`, in order. `askedFor`
   * is the index of the first chunk that has not been requested yet.
   */
  | { is: 'missing'; from: string | null; chunks: string[]; askedFor: number; askedAt: Ms; heardAt: Ms }
);

/** One round in which this node asks all nodes to validate a configuration text. */
export interface ValidationRound {
  token: string;
  id: ConfigTextId;
  afresh: boolean;
  /** Set if the text is a draft, which a restart would activate. */
  forRestart?: true;
  triesCommands?: true;
  /** The nodes that were reachable when the round began, including this node. */
  nodes: string[];
  verdicts: Record<string, NodeConfigValidation>;
  askedAt: Ms;
  until: Ms;
}

/** An operator's request that has not been answered yet. */
export interface PendingConfigRequest {
  /** It is null if the request submits this node's draft. */
  operator: number | null;
  request: ConfigFileRequest;
  token: string;
  /** The number of the newest revision at the time of the request. */
  base: number;
  /** The validation round in progress. It is null if validation is finished or not needed. */
  validation: ValidationRound | null;
  /** The number of nodes that validated the text. */
  checked: number;
  sentAt: Ms;
  until: Ms;
}

/**
 * The coordinator's record of a revision on probation, which it has watched from the time `since`. A new coordinator
 * starts the probation again.
 */
export interface RevisionProbationState {
  number: number;
  term: number;
  since: Ms;
  /** The time since which the cluster has been healthy. It is null while something is unhealthy. */
  wellSince: Ms | null;
  /** The latest time after the probation's timeout at which a package was still in a planned stop. */
  stoppingAt?: Ms;
  hasPassed: boolean;
  /** The packages that were seen running with the new configuration. Absent until the first evaluation. */
  packages?: Record<string, PackageProbationState>;
  /**
   * Set once the probation has failed, while the previous configuration text is distributed to all nodes for the
   * rollback.
   */
  back: { why: string; validation: ValidationRound | null } | null;
}

export interface PackageProbationState {
  /** The version of the placement under which the package was last seen running. */
  epoch: StateVersion;
  /** The time at which the package's current planned move began, or null if it is not moving. */
  movingSince: Ms | null;
  /**
   * The total time that the package's finished planned moves have taken since the cluster last became healthy
   * (`wellSince`).
   */
  movedMs: Ms;
}

/** What the check of a draft has shown, apart from that no node objects. */
export interface PassedDraft {
  /** The number of nodes that made the check. */
  checked: number;
  /** Whether running daemons cannot switch to the draft. */
  needsRestart: boolean;
  /** Whether it removes a node or changes the quorum, for which the old voters may be unavailable. */
  changesVoters: boolean;
}

export interface DraftProgress {
  /** The time of each peer's last report of the same draft. */
  reportedAt: Record<string, Ms>;
  /**
   * It is present once enough nodes have had the draft, and this node has tried to apply it. `ledAt` is the last time at which
   * there was a coordinator, and `refusal` is the latest answer.
   */
  submission?: { since: Ms; ledAt: Ms; retryAt: Ms; refusal?: string };
  /** The time at which this node found that the nodes have to restart with the draft instead. */
  agreedAt: Ms | null;
}

export interface ReconfigState {
  /** The configuration that this node runs. See `NodeEnvironment.file`. */
  file: RunningConfig;
  /**
   * The newest revision that is known to be committed. `isWanted` means that an operator has asked for it to replace a
   * manually edited file.
   */
  known: { revision: Revision; isOnProbation: boolean; at: Ms; isWanted?: true } | null;
  /** The revision report that this node last sent. It is null before the first one. */
  ownReport: RevisionReport | null;
  /** The latest revision report from each peer. */
  peerReports: Record<string, RevisionReport>;
  texts: Record<ConfigTextId, CachedConfigText>;
  /** The latest validation request from each peer. `isOwed` means that this node has not sent its result yet. */
  checks: Record<string, { token: string; id: ConfigTextId; isOwed: boolean; until: Ms; forRestart?: true }>;
  /** The text whose `command` checks the driver may run when it reads it, because an operator is applying it. */
  commandTest?: ConfigTextId | undefined;
  pendingRequests: PendingConfigRequest[];
  tokens: number;
  watch: RevisionProbationState | null;
  /**
   * The time at which this coordinator found a revision to be committed, whether it proposed the revision or found it
   * in the cluster state.
   */
  committedAt: Ms | null;
  /** It is present while this node reports a draft (rule F9). */
  draft?: DraftProgress;
  /** The check of this node's draft. `runs` holds the daemon run of each node when it was last asked. */
  draftCheck?: { runs: Record<string, string>; validation: ValidationRound | null; passed?: PassedDraft };
  /** Whether this node is in the middle of switching to a new configuration file (the `take-file` action). */
  isTaking: boolean;
  /**
   * The last time at which there was a coordinator with a majority. Initially it is the time at which the configuration
   * was activated.
   */
  ledAt: Ms;
  alarms: Record<string, Alarm>;
  decisions: DecisionExplanation[];
  dropped: Record<string, number>;
  /** Whether a change is in progress, so that the stage must run on every input. */
  isBusy: boolean;
  /** The time at which the stage must run next. It is null if nothing is due. */
  dueAt: Ms | null;
}

/** The context for one step of the reconfig stage. */
export interface ReconfigContext {
  readonly env: NodeEnvironment;
  readonly state: ReconfigState;
  readonly now: Ms;
  readonly health: HealthState;
  readonly membership: MembershipState;
  readonly takeover: TakeoverState;
  readonly out: Action[];
}

/** Returns the interval after which an unanswered message is sent again. */
export function resendIntervalMs({ cluster }: NodeEnvironment): Ms {
  return cluster.timing.heartbeatMs / 2;
}

export function sendTransferMessage(
  { env, health, now, out }: ReconfigContext,
  node: string,
  message: ConfigTransferMessage,
): void {
  sendToPeer(env, health, now, node, [encodeTransferMessage(message)], out, true);
}

/** Returns whether heartbeats arrive from the node, whichever configuration it runs. */
export function isNodeReachable({ env, health, now }: ReconfigContext, node: string): boolean {
  if (node === env.self.name) return true;
  const { health: is, otherFileAt } = peerInfo(health, node);
  return is === 'alive' || is === 'suspect' || now - otherFileAt < env.cluster.timing.nodeTimeoutMs;
}

export function reachablePeers(context: ReconfigContext): string[] {
  return otherNodeNames(context.env).filter((node) => isNodeReachable(context, node));
}

/** Returns a request token that is unique across all runs of the daemon. */
export function nextRequestToken({ env, state }: ReconfigContext): string {
  return `${env.incarnation}.${++state.tokens}`;
}

export function answerOperator({ out }: ReconfigContext, id: number, answer: OperatorAnswer): void {
  out.push({ kind: 'answer-operator', id, answer });
}

/** Updates the metadata of the running configuration, and has the driver store it for the next start. */
export function saveRunningConfig({ env, state, out }: ReconfigContext, file: RunningConfig): void {
  env.file = state.file = file;
  out.push({ kind: 'note-file', file });
}
