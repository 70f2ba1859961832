/**
 * Handles an operator's plan, apply and keep requests on this node. Messages are sent to all nodes and only the
 * coordinator answers, so a request also works from a node that runs a different configuration and knows no
 * coordinator.
 */

import {
  revisionNumber,
  runsRevision,
  type ClusterConfigValidation,
  type ConfigTextId,
} from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import type { ConfigFileRequest, OperatorAnswer } from '../request.js';
import type { ConfigTransferMessage } from '../wire/transfer-message.js';
import { recordCommittedRevision } from './activation.js';
import { handleConfirmRevisionMessage, handleProposeMessage } from './proposal.js';
import {
  answerOperator,
  nextRequestToken,
  reachablePeers,
  resendIntervalMs,
  sendTransferMessage,
  type ReconfigContext,
  type PendingConfigRequest,
} from './state.js';
import { beginValidation, listValidationProblems, advanceValidation } from './validation.js';

/**
 * Returns how long to wait for the coordinator. An existing coordinator answers within milliseconds, but an election
 * takes a few `nodeTimeout` periods.
 */
export function coordinatorTimeoutMs({ env }: ReconfigContext): Ms {
  return Math.max(5000, 3 * env.cluster.timing.nodeTimeoutMs);
}

export function beginConfigRequest(context: ReconfigContext, operator: number, request: ConfigFileRequest): void {
  const { state, now } = context;
  const isPlan = request.ask === 'file-plan';
  if (request.ask === 'file-apply' && request.id === state.known?.revision.id) state.known.isWanted = true;
  const validation = request.ask === 'file-keep' ? null : beginValidation(context, request.id, isPlan);
  if (isPlan) state.commandTest = request.triesCommands && request.id;
  if (isPlan && request.triesCommands) validation!.triesCommands = true;
  const base = revisionNumber(state.known?.revision);
  const until = now + coordinatorTimeoutMs(context);
  state.pendingRequests.push({
    operator,
    request,
    token: nextRequestToken(context),
    base,
    validation,
    checked: 0,
    sentAt: 0,
    until,
  });
}

/** Rule F9: asks the coordinator to apply this node's draft, which `checked` nodes have validated already. */
export function submitDraft(context: ReconfigContext, id: ConfigTextId, checked: number): void {
  const { state, now } = context;
  if (state.pendingRequests.some(({ operator }) => operator === null)) return;
  state.pendingRequests.push({
    operator: null,
    request: { ask: 'file-apply', id },
    token: nextRequestToken(context),
    base: revisionNumber(state.known?.revision),
    validation: null,
    checked,
    sentAt: 0,
    until: now + coordinatorTimeoutMs(context),
  });
}

export function cancelDraftSubmission({ state }: ReconfigContext): void {
  state.pendingRequests = state.pendingRequests.filter(({ operator }) => operator !== null);
}

function answerRequest(context: ReconfigContext, { operator }: PendingConfigRequest, answer: OperatorAnswer): void {
  const submission = context.state.draft?.submission;
  if (operator !== null) answerOperator(context, operator, answer);
  else if (submission && !answer.ok) submission.refusal = answer.text;
}

export function advanceConfigRequests(context: ReconfigContext): void {
  const { state } = context;
  state.pendingRequests = state.pendingRequests.filter((pending) => {
    const answer = advanceRequest(context, pending);
    if (answer !== null) answerRequest(context, pending, answer);
    return answer === null;
  });
}

export function handleConfigRequestRefusal(
  context: ReconfigContext,
  { token, text }: ConfigTransferMessage & { says: 'refusal' },
): void {
  const { state } = context;
  const pending = state.pendingRequests.find((one) => one.token === token);
  if (pending === undefined) return;
  state.pendingRequests = state.pendingRequests.filter((one) => one !== pending);
  answerRequest(
    context,
    pending,
    answerFromKnownRevision(context, pending) ?? { ok: false, code: 'wrong-state', text },
  );
}

/** Advances one request. Returns the answer for the operator, or null if the request is still pending. */
function advanceRequest(context: ReconfigContext, pending: PendingConfigRequest): OperatorAnswer | null {
  const { now } = context;
  const done = answerFromKnownRevision(context, pending);
  if (done !== null) return done;
  if (pending.validation !== null) {
    const found = advanceValidation(context, pending.validation);
    const answer = found && finishValidation(context, pending, found);
    if (found === null || answer !== null) return answer;
  }
  if (now >= pending.until) {
    const text =
      'no coordinator answered, so the cluster may have no quorum. The configuration was probably not changed. To check, run: baton status';
    return { ok: false, code: 'no-quorum', why: 'no-quorum', text };
  }
  return askCoordinator(context, pending);
}

function finishValidation(
  context: ReconfigContext,
  pending: PendingConfigRequest,
  found: ClusterConfigValidation,
): OperatorAnswer | null {
  const { request } = pending;
  const problems = listValidationProblems(found);
  if (problems.length > 0) return { ok: false, code: 'invalid-configuration', text: problems.join('\n'), data: found };
  if (request.ask !== 'file-apply') return { ok: true, text: 'all nodes accept the configuration', data: found };
  pending.validation = null;
  pending.checked = Object.keys(found.verdicts).length;
  pending.until = context.now + coordinatorTimeoutMs(context);
  if (context.membership.kind !== 'off') return null;
  // A cluster without packages has no coordinator, so this node commits the revision itself; differing configurations
  // can do no harm there. If two revisions are applied at once, this random number picks the winner.
  const since = { term: -1, revision: Math.floor(context.env.random() * 2 ** 32) };
  recordCommittedRevision(
    context,
    { number: revisionNumber(context.state.known?.revision) + 1, since, id: request.id },
    false,
  );
  return answerFromKnownRevision(context, pending);
}

/**
 * Derives the answer to a request from the newest revision that this node knows of. Returns null if there is no answer
 * yet.
 */
function answerFromKnownRevision(
  context: ReconfigContext,
  { request, base }: PendingConfigRequest,
): OperatorAnswer | null {
  const { known, file } = context.state;
  const number = revisionNumber(known?.revision);
  if (request.ask === 'file-plan') return null;
  if (request.ask === 'file-keep') {
    if (number > base) {
      return {
        ok: false,
        code: 'wrong-state',
        text: `revision ${base} has already been rolled back or replaced. Revision ${number} is active`,
      };
    }
    return known?.isOnProbation
      ? null
      : { ok: true, text: `revision ${number} is confirmed and will not roll back`, data: { number } };
  }
  if (known?.revision.id === request.id) {
    return { ok: true, text: `the configuration is active as revision ${number}`, data: { number } };
  }
  const isFirst =
    known === null && file.id === request.id && runsRevision(file, null) && !hasPeerWithOtherConfig(context);
  return isFirst ? { ok: true, text: 'this configuration is already active', data: { number } } : null;
}

function hasPeerWithOtherConfig({ health }: ReconfigContext): boolean {
  return health.ignoredPeers.some(({ cause }) => cause === 'other-file');
}

function askCoordinator(context: ReconfigContext, pending: PendingConfigRequest): OperatorAnswer | null {
  const { env, now } = context;
  const { request, token, base, checked } = pending;
  const message: ConfigTransferMessage =
    request.ask === 'file-apply'
      ? {
          says: 'propose',
          token,
          id: request.id,
          base,
          checked,
          cold: request.cold === true,
          confirmMs: Math.ceil(request.confirmMs ?? 0),
        }
      : { says: 'keep', token, number: base };
  if (context.membership.election.role === 'coordinator') {
    const text =
      message.says === 'propose'
        ? handleProposeMessage(context, env.self.name, message)
        : handleConfirmRevisionMessage(context, message);
    return text === null ? null : { ok: false, code: 'wrong-state', text };
  }
  if (now - pending.sentAt < resendIntervalMs(env)) return null;
  pending.sentAt = now;
  for (const node of reachablePeers(context)) sendTransferMessage(context, node, message);
  return null;
}
