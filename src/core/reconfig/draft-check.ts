/**
 * Rule F9: has the reachable nodes check a draft against their hosts and its arbiter, as `baton apply` does. The check
 * is repeated only when a daemon has started, so that a rejected file cannot become active at an arbitrary later time.
 */

import type { ClusterConfigValidation, Draft } from '../../base/configured/revision.js';
import type { Ms } from '../../base/time.js';
import { peerInfo } from '../health/health.js';
import { clearAlarm, raiseAlarm } from '../reporting/journal.js';
import { loadConfigText } from './config-transfer.js';
import { isNodeReachable, type PassedDraft, type ReconfigContext } from './state.js';
import { advanceValidation, beginValidation, listValidationProblems } from './validation.js';

const PROBLEMS_SHOWN = 3;
/** Configuration management keeps the hosts busy, and no operator waits. Each step of a draft may take this long. */
export const DRAFT_PATIENCE_MS: Ms = 300_000;

/** Starts or continues the check if one is due. Returns null unless the draft has passed it. */
export function advanceDraftCheck(context: ReconfigContext, draft: Draft): PassedDraft | null {
  const { state, health } = context;
  if (draft.problems !== undefined) {
    recordVerdict(context, draft.problems);
    return null;
  }
  const check = (state.draftCheck ??= { runs: {}, validation: null });
  const reachable = draft.nodes.filter((node) => isNodeReachable(context, node));
  const runOf = (node: string): string => peerInfo(health, node).incarnation;
  // The first nodes to activate the draft restart, which must not make the others start over.
  const hasAgreed = state.draft?.agreedAt != null;
  if (!hasAgreed && reachable.length >= draft.needed && reachable.some((node) => check.runs[node] !== runOf(node))) {
    for (const node of reachable) check.runs[node] = runOf(node);
    check.validation = { ...beginValidation(context, draft.id, true, DRAFT_PATIENCE_MS), forRestart: true };
    delete check.passed;
  }
  const found = check.validation && advanceValidation(context, check.validation);
  if (found === null) return check.passed ?? null;
  check.validation = null;
  // A node that went offline during the check is asked when it returns.
  for (const node of found.away) delete check.runs[node];
  if (!recordVerdict(context, listValidationProblems(found))) return null;
  return (check.passed = describePassedDraft(context, draft, found));
}

function describePassedDraft(
  context: ReconfigContext,
  draft: Draft,
  { verdicts }: ClusterConfigValidation,
): PassedDraft {
  const { change, liveOnly } = loadConfigText(context, draft.id, []) ?? {};
  const isRefusedLive = liveOnly !== undefined || Object.values(verdicts).some(({ warnings }) => warnings.length > 0);
  const removesNode = draft.nodes.length < context.env.cluster.nodes.length;
  return {
    checked: Object.keys(verdicts).length,
    needsRestart: isRefusedLive || draft.hasOtherKey === true || change?.cold.length !== 0,
    changesVoters: removesNode || change?.quorum !== undefined || change?.hasOtherArbiter === true,
  };
}

export function forgetDraftCheck(context: ReconfigContext): void {
  delete context.state.draftCheck;
  clearAlarm(context, 'file-rejected');
}

/** Updates the alarm, and returns whether there are no problems. */
export function recordVerdict(context: ReconfigContext, problems: readonly string[]): boolean {
  if (problems.length === 0) clearAlarm(context, 'file-rejected');
  else raiseAlarm(context, 'file-rejected', 'file-rejected', { problems: problems.slice(0, PROBLEMS_SHOWN) });
  return problems.length === 0;
}
