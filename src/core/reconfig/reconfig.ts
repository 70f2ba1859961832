/**
 * The entry point of the reconfig stage, which switches the configuration file while the cluster runs (rules F1 to F15 of
 * docs/internals/membership.md).
 *
 *   operator ─▶ request ─▶ validation ──check, want, chunk──▶ every node reads the text
 *                   └─propose─▶ coordinator: proposal ─▶ cluster state ─▶ probation
 *   any node reports "revision 14 is committed" ─▶ activation ─▶ take-file ─▶ file-taken ─▶ each stage's `applyConfig`
 *
 * This stage accepts its messages from every node of the cluster, whichever configuration that node runs. All other
 * messages are accepted only from nodes with the same configuration.
 */

import { retainEntries } from '../../base/configured/removed-names.js';
import { compareRevisions, revisionNumber, runsRevision, type RunningConfig } from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { isNicTrafficInput, type Input } from '../input.js';
import { suspendedRevision } from '../membership/leases/lease-config.js';
import * as membership from '../membership/membership.js';
import { otherNodeNames } from '../membership/state.js';
import { isSwitchingToQuorum } from '../membership/voters/quorum-switch.js';
import type { Alarm, DecisionExplanation, ConfigRevisionStatus } from '../status.js';
import { PART_KIND, type HeartbeatPart } from '../wire/part.js';
import { decodeRevisionReport } from '../wire/revision-report.js';
import { decodeConfigChunk, decodeTransferMessage, type ConfigTransferMessage } from '../wire/transfer-message.js';
import {
  activateCommittedRevision,
  handleRevisionReport,
  publishRevisionReport,
  logConfigActivated,
} from './activation.js';
import { expireConfigTexts, handleChunk, handleChunkRequest, handleConfigRead } from './config-transfer.js';
import { advanceDraft, handleDraftReport, withdrawDraft } from './draft.js';
import { beginConfigRequest, handleConfigRequestRefusal, advanceConfigRequests } from './operator-request.js';
import { coordinateConfigChange, configProbationTimeoutMs } from './probation.js';
import { handleConfirmRevisionMessage, handleProposeMessage } from './proposal.js';
import { sendTransferMessage, type ReconfigState, type ReconfigContext } from './state.js';
import { answerValidationRequests, handleValidationRequest, handleValidationResult } from './validation.js';

export type { ReconfigState, ReconfigContext } from './state.js';

export function initialState(file: RunningConfig, now: Ms): ReconfigState {
  const revision = file.leftWith ?? file.revision;
  const isOnProbation = file.fallback !== undefined || file.departs === 'went-back';
  return {
    file,
    known: revision && { revision, isOnProbation, at: now },
    ownReport: null,
    peerReports: {},
    texts: {},
    checks: {},
    pendingRequests: [],
    tokens: 0,
    watch: null,
    committedAt: null,
    isTaking: false,
    ledAt: now,
    alarms: {},
    decisions: [],
    dropped: {},
    isBusy: revision !== null || file.draft !== undefined,
    dueAt: null,
  };
}

/** Returns whether this stage needs to handle the input. In steady state it does not. */
function hasWork({ env, state, now, membership: membershipState }: ReconfigContext, input: Input): boolean {
  if (isNicTrafficInput(input)) return false;
  if (state.isBusy || env.mail.length > 0 || now >= (state.dueAt ?? Infinity)) return true;
  if (state.file.draft !== undefined) return true;
  return input.kind === 'operator-asked' || input.kind === 'file-read' || isChangeInProgress(state, membershipState);
}

/**
 * Returns whether this node is the coordinator and the cluster state records a change that is unfinished, new to this
 * node, or rolled back by it alone.
 */
function isChangeInProgress(state: ReconfigState, membershipState: membership.MembershipState): boolean {
  const applied = membership.storedClusterState(membershipState)?.file;
  if (applied === undefined || membershipState.election.role !== 'coordinator') return false;
  if (state.file.departs === 'went-back') return true;
  return applied.before !== undefined || compareRevisions(applied, state.known?.revision) > 0;
}

/** Returns whether a configuration file is being validated or applied, at the request of this node or a peer. */
export function hasOpenRequest({ pendingRequests, checks, isTaking }: ReconfigState): boolean {
  return isTaking || pendingRequests.length > 0 || Object.values(checks).some(({ isOwed }) => isOwed);
}

export function handleInput(context: ReconfigContext, input: Input): void {
  if (!hasWork(context, input)) return;
  const { env, state, now } = context;
  if (input.kind === 'file-read') {
    handleConfigRead(context, input);
  } else if (input.kind === 'draft-withdrawn') {
    withdrawDraft(context);
  } else if (input.kind === 'file-taken') {
    handleConfigActivated(context);
  } else if (input.kind === 'operator-asked') {
    const { id, request } = input;
    if (request.ask === 'file-plan' || request.ask === 'file-apply' || request.ask === 'file-keep') {
      beginConfigRequest(context, id, request);
    }
  }
  let hasChanged = env.mail.length === 0;
  for (const { node, part } of env.mail) hasChanged = handlePart(context, node, part) || hasChanged;
  if (hasChanged || state.isBusy || isChangeInProgress(state, context.membership) || now >= (state.dueAt ?? Infinity)) {
    advance(context);
  }
}

function handleConfigActivated(context: ReconfigContext): void {
  const { env, state, now } = context;
  state.file = env.file;
  state.isTaking = false;
  state.ledAt = now;
  // Discard the cached results for configuration texts that were already read, because each result is a comparison with
  // the previous configuration.
  retainEntries(state.texts, (_, { is }) => is !== 'read');
  for (const byNode of [state.peerReports, state.checks]) {
    retainEntries<unknown>(byNode, (node) => otherNodeNames(env).includes(node));
  }
  logConfigActivated(context);
}

/** Decodes and handles one heartbeat part for this stage. Returns whether it contained new information. */
function handlePart(context: ReconfigContext, node: string, part: HeartbeatPart): boolean {
  if (part.kind === PART_KIND.draft) return handleDraftReport(context, node, part);
  const { dropped } = context.state;
  const message =
    part.kind === PART_KIND.revision
      ? decodeRevisionReport(part)
      : part.kind === PART_KIND.leaf
        ? decodeConfigChunk(part)
        : decodeTransferMessage(part);
  if (message === null) dropped['letter-malformed'] = (dropped['letter-malformed'] ?? 0) + 1;
  else if ('revision' in message) return handleRevisionReport(context, node, message);
  else if ('says' in message) handleTransferMessage(context, node, message);
  else handleChunk(context, node, message);
  return true;
}

function handleTransferMessage(context: ReconfigContext, node: string, message: ConfigTransferMessage): void {
  switch (message.says) {
    case 'want':
      return handleChunkRequest(context, node, message.id, message.from);
    case 'check':
      return handleValidationRequest(context, node, message);
    case 'verdict':
      return handleValidationResult(context, node, message);
    case 'refusal':
      return handleConfigRequestRefusal(context, message);
    case 'propose':
    case 'keep': {
      const text =
        message.says === 'keep'
          ? handleConfirmRevisionMessage(context, message)
          : handleProposeMessage(context, node, message);
      if (text !== null) sendTransferMessage(context, node, { says: 'refusal', token: message.token, text });
    }
  }
}

/**
 * Does all work that the current state calls for. While a change is in progress it runs four times per heartbeat
 * interval, so no other deadlines are needed.
 */
function advance(context: ReconfigContext): void {
  const { env, state, now } = context;
  const hasPendingValidations = answerValidationRequests(context);
  advanceConfigRequests(context);
  // Update this node's revision report first, because the coordinator counts its own report like any other.
  publishRevisionReport(context);
  coordinateConfigChange(context);
  const follows = activateCommittedRevision(context);
  const isUnclear = publishRevisionReport(context);
  const awaitsDraft = advanceDraft(context);
  advanceConfigRequests(context);
  state.isBusy =
    hasPendingValidations ||
    follows ||
    isUnclear ||
    awaitsDraft ||
    state.pendingRequests.length > 0 ||
    isChangeInProgress(state, context.membership);
  const expiry = expireConfigTexts(context);
  const isWaiting = state.dueAt !== null && state.dueAt > now;
  const nextCheckAt = now + env.cluster.timing.heartbeatMs / 4;
  state.dueAt = !state.isBusy ? expiry : isWaiting ? Math.min(state.dueAt!, nextCheckAt) : nextCheckAt;
}

export function deadline(state: ReconfigState): Ms {
  return state.dueAt ?? Infinity;
}

export interface ReconfigStatus {
  file: ConfigRevisionStatus | null;
  alarms: Alarm[];
  decisions: DecisionExplanation[];
  dropped: Record<string, number>;
}

export function status(
  env: NodeEnvironment,
  state: ReconfigState,
  membershipState: membership.MembershipState,
): ReconfigStatus {
  const { file, known, alarms, decisions, dropped } = state;
  const report = { alarms: Object.values(alarms), decisions, dropped };
  if (known === null) return { ...report, file: null };
  const recorded = membership.storedClusterState(membershipState)?.file;
  const applied =
    recorded !== undefined && runsRevision(file, recorded) && membershipState.kind !== 'off' ? recorded : undefined;
  const { before, trial } = applied ?? {};
  const isBehind = compareRevisions(known.revision, file.leftWith ?? file.revision) > 0;
  const isFinished = before === undefined && !isSwitchingToQuorum(env, membership.storedClusterState(membershipState));
  const onProbation = trial?.confirmMs === undefined ? 'trial' : 'unconfirmed';
  const isOnProbation = file.fallback !== undefined && file.leftWith === undefined;
  const missing = suspendedRevision(env, membershipState);
  return {
    ...report,
    file: {
      number: revisionNumber(file.revision),
      id: file.id,
      ...(file.departs && { departs: file.departs }),
      ...file.origin,
      ...(missing && { missing }),
      state: missing
        ? 'outdated'
        : isBehind
          ? 'changing'
          : isOnProbation
            ? onProbation
            : isFinished
              ? 'settled'
              : 'changing',
      ...(isOnProbation && { backAt: known.at + (trial?.confirmMs ?? configProbationTimeoutMs(env)) }),
    },
  };
}
