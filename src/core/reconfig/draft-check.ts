/**
 * Rule F9: has the reachable nodes check a draft against their hosts and its arbiter, as `baton apply` does. The check
 * is repeated only when a daemon has started, so that a rejected file cannot become active at an arbitrary later time.
 */
import { clearAlarm, raiseAlarm } from '../reporting/journal.js';
import { peerInfo } from '../health/monitor.js';
import type { Draft } from '../configured/revision.js';
import { isNodeReachable, type ReconfigContext } from './state.js';
import { advanceValidation, beginValidation, listValidationProblems } from './validation.js';

const PROBLEMS_SHOWN = 3;

/** Starts or continues the check if one is due, and returns whether the draft has passed it. */
export function advanceDraftCheck(context: ReconfigContext, draft: Draft): boolean {
  const { state, health } = context;
  if (draft.problems !== undefined) return recordVerdict(context, draft.problems);
  const check = (state.draftCheck ??= { runs: {}, survey: null, hasPassed: false });
  const reachable = draft.nodes.filter((node) => isNodeReachable(context, node));
  const runOf = (node: string): string => peerInfo(health, node).incarnation;
  // The first nodes to activate the draft restart, which must not make the others start over.
  const hasAgreed = state.draft?.agreedAt != null;
  if (!hasAgreed && reachable.length >= draft.needed && reachable.some((node) => check.runs[node] !== runOf(node))) {
    for (const node of reachable) check.runs[node] = runOf(node);
    check.survey = { ...beginValidation(context, draft.id, true), forRestart: true };
    check.hasPassed = false;
  }
  const found = check.survey && advanceValidation(context, check.survey);
  if (found === null) return check.hasPassed;
  check.survey = null;
  // A node that went offline during the check is asked when it returns.
  for (const node of found.away) delete check.runs[node];
  return (check.hasPassed = recordVerdict(context, listValidationProblems(found)));
}

export function forgetDraftCheck(context: ReconfigContext): void {
  delete context.state.draftCheck;
  clearAlarm(context, 'file-rejected');
}

/** Updates the alarm, and returns whether there are no problems. */
function recordVerdict(context: ReconfigContext, problems: readonly string[]): boolean {
  if (problems.length === 0) clearAlarm(context, 'file-rejected');
  else raiseAlarm(context, 'file-rejected', 'file-rejected', { problems: problems.slice(0, PROBLEMS_SHOWN) });
  return problems.length === 0;
}
