/**
 * The coordinator brings a change to its end (rules F2, F5, F6). Each step is a document, so that the next coordinator goes on from there.
 *
 *   committed ──all have stored it──▶ told to all ──nothing of the file before answers──▶ bar lifted ──well for a while──▶ over
 *                                                                                           └─not well in 10 s──▶ the file before
 */
import type { Ms } from '../input.js';
import { journal, raise } from '../journal.js';
import { ownFile, withoutGone } from '../membership/cluster-file.js';
import { compareVersions, type AppliedFile, type Document } from '../membership/document.js';
import * as membership from '../membership/member.js';
import { hasStored, leaseBound } from '../membership/post.js';
import { others, patienceMs, type Coordinatorship } from '../membership/state.js';
import { compareRevisions, runs } from '../revision.js';
import type { World } from '../world.js';
import { learn } from './following.js';
import { isAtRest, isRunning, obstacle, propose } from './proposal.js';
import { livingPeers, type Context, type Watch } from './state.js';
import { beginSurvey, pursueSurvey } from './survey.js';
import { obtain } from './texts.js';

/** So long the text of the file before has to reach all nodes; it goes back without those that have not read it by then. */
const BACK_SURVEY_MS: Ms = 3000;

/** The cluster has so long to be well under a new file. */
export function trialMs({ cluster }: World): Ms {
  return Math.max(10_000, 4 * cluster.timing.nodeTimeoutMs);
}

/** And has to stay so for longer than a node needs to count as lost. */
function wellMs({ cluster }: World): Ms {
  return 1.5 * cluster.timing.nodeTimeoutMs;
}

export function steer(context: Context): void {
  const { world, state, now, membership: met } = context;
  const { post } = met;
  const applied = membership.document(met)?.file;
  if (post.role !== 'coordinator' || applied === undefined) state.committedAt = state.watch = null;
  else if (compareRevisions(applied, state.known?.revision) > 0) tellCommitted(context, post, applied);
  else if (applied.before === undefined) state.watch = null;
  else if (runs(state.file, applied)) {
    if (state.watch?.number !== applied.number || state.watch.term !== met.record.term)
      state.watch = {
        number: applied.number,
        term: met.record.term,
        since: now,
        wellSince: null,
        hasPassed: false,
        back: null,
      };
    const document = membership.changeable(world, met, now);
    if (document !== null && applied.barred !== undefined) liftBar(context, post, document, state.watch);
    else if (document !== null) judge(context, document, state.watch);
  }
}

/** F2. A node that hears of it without the document loses its lease (F3), so those that answer have a moment to store that. */
function tellCommitted(context: Context, post: Coordinatorship, applied: AppliedFile): void {
  const { world, state, now, membership: met } = context;
  if (post.committed.term !== met.record.term || compareVersions(post.committed, applied.since) < 0) return;
  state.committedAt ??= now;
  const isAwaited = (node: string): boolean =>
    met.peers[node]?.health === 'alive' && !hasStored(post, node, applied.since);
  if (others(world).some(isAwaited) && now < state.committedAt + patienceMs(world)) return;
  state.committedAt = null;
  const { number, since, id, trial } = applied;
  learn(context, { number, since, id }, trial !== undefined);
}

/** F5. Nodes that have left the file say nothing any more: their leases have to end. */
function liftBar(context: Context, post: Coordinatorship, document: Document, { since }: Watch): void {
  const { world, now, out, membership: met } = context;
  const isOver = now >= Math.max(post.oldLeasesEnd, since + membership.grantedOverMs(world, document));
  const nodes = new Set([...others(world), ...Object.keys(post.leaseBounds)]);
  const isSilent = (node: string): boolean => isClear(context, node) || now >= leaseBound(post, node);
  const areAll = now >= post.oldLeasesEnd && isClear(context, world.self.name) && [...nodes].every(isSilent);
  if (!isOver && !areAll) return;
  const file = { ...document.file! };
  delete file.barred;
  const next = withoutGoneNodes(world, withoutGone(world, { ...document, file }));
  membership.proposeDocument(world, met, now, next, 'bar-lifted', out);
}

/** A node that comes back into the file under that name begins without orders. */
function withoutGoneNodes({ cluster }: World, document: Document): Document {
  const stays = (node: string): boolean => cluster.nodes.some(({ name }) => name === node);
  const { orders, fences } = document;
  return {
    ...document,
    orders: {
      ...orders,
      haltedNodes: orders.haltedNodes.filter(stays),
      removedNodes: orders.removedNodes.filter(stays),
    },
    ...(fences && { fences: Object.fromEntries(Object.entries(fences).filter(([node]) => stays(node))) }),
  };
}

function isClear({ world, state }: Context, node: string): boolean {
  const word = node === world.self.name ? state.word : state.words[node];
  return word?.isClear === true && compareRevisions(word.revision, state.file.revision) === 0;
}

function judge(context: Context, document: Document, watch: Watch): void {
  const { world, now } = context;
  const { trial } = document.file!;
  if (watch.back !== null) return goBack(context, document, watch.back);
  const unwell = trial === undefined ? null : whatIsUnwell(context, document, trial);
  watch.wellSince = unwell === null ? (watch.wellSince ?? now) : null;
  if (watch.wellSince !== null && (trial === undefined || now - watch.wellSince >= wellMs(world)))
    watch.hasPassed = true;
  if (!watch.hasPassed) {
    if (unwell !== null && now - watch.since >= trialMs(world) && !isAnyBusy(context, document))
      fail(context, watch, unwell);
  } else if (trial?.confirmMs !== undefined) {
    if (now - watch.since >= trial.confirmMs) fail(context, watch, 'it was not confirmed in time');
  } else end(context, document, watch);
}

function whatIsUnwell(context: Context, document: Document, trial: NonNullable<AppliedFile['trial']>): string | null {
  const { world, now, health, membership: met } = context;
  for (const node of trial.nodes) {
    const { health: is, answers, isRestarting } = membership.view(world, met, health, now, node);
    if (isRestarting) return `${node} restarts`;
    if (is !== 'alive' || !answers) return `${node} is not heard under it`;
    if (!isClear(context, node)) return `${node} has not taken it`;
  }
  const { clusterHalted, packages: orders } = document.orders;
  const isWanted = (name: string): boolean => !clusterHalted && !orders[name]?.halted;
  const down = trial.packages.filter((name) => isWanted(name) && !isRunning(context, document, name));
  return down.length === 0 ? null : `${down.join(', ')} does not run under it`;
}

/** A program that starts or halts has its own time-out. */
function isAnyBusy({ world, now, health, membership: met }: Context, { placements, file }: Document): boolean {
  return file!.trial!.packages.some((name) => {
    const node = placements[name]?.node;
    const holder = node == null ? null : membership.view(world, met, health, now, node);
    return holder?.health === 'alive' && holder.jobs[name]?.isBusy === true;
  });
}

function fail(context: Context, watch: Watch, why: string): void {
  watch.back = { why, survey: null };
  journal(context, { event: 'file', to: 'going-back', cause: 'trial-failed', evidence: { number: watch.number, why } });
}

/** The longer T(L) stays in the document until no lease of the file before can be left. */
function end(context: Context, document: Document, { since }: Watch): void {
  const { world, now, out, membership: met } = context;
  if (now < since + membership.grantedOverMs(world, document)) return;
  const file = { ...document.file! };
  delete file.before;
  delete file.trial;
  membership.proposeDocument(world, met, now, { ...document, ...ownFile(world), file }, 'trial-passed', out);
}

/** The file before comes as a new revision, by the same rules as any other. */
function goBack(context: Context, document: Document, back: NonNullable<Watch['back']>): void {
  const { world, state, now } = context;
  const { before, number } = document.file!;
  // The coordinator of that time may be gone, and its text with it. This node's own differs in comments at most.
  const own = state.file.fallback === undefined ? undefined : obtain(context, state.file.fallback, []);
  if (own === null) return;
  const id = own?.change?.digest === before!.digest ? state.file.fallback! : before!.id;
  back.survey ??= beginSurvey(context, id, false, BACK_SURVEY_MS);
  if (pursueSurvey(context, back.survey) === null || !isAtRest(document)) return;
  const change = obtain(context, id, livingPeers(context))?.change ?? null;
  const refusal = change === null ? 'its text is on no node that lives' : obstacle(context, document, change);
  if (refusal === null)
    return propose(context, document, id, change!, { by: world.self.name, cause: 'went-back', why: back.why });
  // A restart is over in a moment.
  if (document.restarts !== undefined && now < back.survey.until + 2 * trialMs(world)) return;
  raise(
    context,
    'file-stays',
    'file-stays',
    `revision ${number} stays, although ${back.why}. The file before cannot come back: ${refusal}`,
  );
  end(context, document, state.watch!);
}
