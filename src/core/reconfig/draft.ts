/**
 * Rule F9: activates an edited file once it has passed its checks and enough nodes have been restarted with it. Until
 * then the node runs the active configuration, and only reports the digest of its draft.
 *
 * Safety does not depend on this file, because a daemon that starts with another configuration has no lease (rule F3).
 */
import { peerInfo, setRecurringPart } from '../health/monitor.js';
import { compareRevisions, withoutDraft } from '../configured/revision.js';
import { encodeDraftReport, reportsDraft } from '../wire/draft-report.js';
import { PART_KIND, type HeartbeatPart } from '../wire/part.js';
import { advanceDraftCheck, forgetDraftCheck } from './draft-check.js';
import type { ReconfigContext } from './state.js';

/** Returns whether the report names this node's draft. */
export function handleDraftReport({ state, now }: ReconfigContext, node: string, part: HeartbeatPart): boolean {
  const { draft } = state.file;
  if (draft === undefined || state.draft === undefined) return false;
  if (!draft.nodes.includes(node) || !reportsDraft(part, draft.digest)) return false;
  state.draft.reportedAt[node] = now;
  return true;
}

export function withdrawDraft({ env, state }: ReconfigContext): void {
  env.file = state.file = withoutDraft(state.file);
}

/**
 * Checks and reports the draft, and activates it when its time has come. Returns whether the node is waiting for the
 * check or for that time.
 */
export function advanceDraft(context: ReconfigContext): boolean {
  const { env, state, now, health, takeover, out } = context;
  const { draft, revision } = state.file;
  if (draft === undefined) forgetDraftCheck(context);
  if (draft === undefined || !advanceDraftCheck(context, draft)) {
    if (state.draft !== undefined) setRecurringPart(health, PART_KIND.draft, null);
    delete state.draft;
    return state.draftCheck?.survey != null;
  }
  if (state.draft === undefined) setRecurringPart(health, PART_KIND.draft, encodeDraftReport(draft.digest));
  const progress = (state.draft ??= { reportedAt: {}, agreedAt: null });
  const { nodeTimeoutMs, heartbeatMs } = env.cluster.timing;
  // A peer withdraws its draft by sending heartbeats without it. Silence is no withdrawal once the nodes have agreed,
  // because a peer that has activated the draft may use another port or address.
  const agreeing = Object.entries(progress.reportedAt).filter(
    ([node, at]) =>
      peerInfo(health, node).heardAt - at < 2 * heartbeatMs && (progress.agreedAt ?? now) - at < nodeTimeoutMs,
  );
  const isBehind = compareRevisions(state.known?.revision, revision) > 0;
  if (agreeing.length + 1 < draft.needed || isBehind || state.isTaking || takeover.stopping !== null) {
    progress.agreedAt = null;
    return false;
  }
  // The peers need time to receive this node's report, because they may not hear it after its restart.
  if (now < (progress.agreedAt ??= now) + nodeTimeoutMs) return true;
  state.isTaking = true;
  out.push({ kind: 'take-draft' });
  return false;
}
