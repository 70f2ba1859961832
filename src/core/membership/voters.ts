/**
 * Who votes (rules V1 to V4). Only the coordinator changes the voters, in one step of joint consensus:
 *
 *   {a b c d} ──d is lost, 0.8 s──▶ next {a b c}, previous {a b c d} ──committed by both──▶ {a b c}
 *
 * A lost disk, or an arbiter that was made anew, is another voter of the same name (V4): the old one goes, the new one comes.
 */
import { record } from '../journal.js';
import { computedOnce } from '../computed-once.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { putForward } from './commit.js';
import { ARBITER, compareVersions, type Document, type Voter } from './document.js';
import { changeableDocument } from './proposal.js';
import { isQuorum, namesOf } from './quorum.js';
import { selfVoter, voterKey, type Coordinatorship, type MembershipState, type Context, type Moment } from './state.js';

/** V2: so long the wanted voters must have been the same. */
const SETTLED_MS = 800;
/** V2: a coordinator is to have heard everybody: so much older than nodeTimeout it is before it changes the voters. */
const BEYOND_TIMEOUT_MS = 300;
/** Without an arbiter fewer are no gain: of two voters both are needed. */
const LEAST = 3;

/** The arbiter last. */
function byName(a: Voter, b: Voter): number {
  if (a.name === ARBITER || b.name === ARBITER) return a.name === ARBITER ? 1 : -1;
  return a.name < b.name ? -1 : 1;
}

/** Nodes that may vote: of the cluster file, and not removed by an operator. */
function entitled({ cluster }: World, { orders }: Pick<Document, 'orders'>): string[] {
  return cluster.nodes.map(({ name }) => name).filter((name) => !orders.removedNodes.includes(name));
}

/** Nodes that answer this coordinator, with the storage ids that they report. */
function answering(context: Moment, post: Coordinatorship): Voter[] {
  const { world, state, now } = context;
  const { nodeTimeoutMs } = world.cluster.timing;
  const voters = [selfVoter(context)];
  for (const name in post.answered) {
    const { at, storageId } = post.answered[name]!;
    if (now - at < nodeTimeoutMs && state.peers[name]?.health !== 'left') voters.push({ name, storageId });
  }
  return voters;
}

/** The arbiter as a voter: as this coordinator has seen it, else as the document has it, else as it was last seen; null: never. */
function knownArbiter(
  { arbiter }: MembershipState,
  { since }: Coordinatorship,
  present: readonly Voter[],
): Voter | null {
  const listed = present.find(({ name }) => name === ARBITER) ?? null;
  if (arbiter === null || arbiter.storageId === null) return listed;
  const seen = { name: ARBITER, storageId: arbiter.storageId };
  return arbiter.answeredAt >= since ? seen : (listed ?? seen);
}

/** V1: who should vote, by who answers now. Null: the voters stay as they are. */
export function wantedVoters(context: Moment, post: Coordinatorship): Voter[] | null {
  const { world, state } = context;
  const { document } = state.record;
  const { quorum } = world.cluster;
  if (document === null) return null;
  const present = document.voters.next;
  const names = entitled(world, document);
  const wanted = answering(context, post).filter(({ name }) => names.includes(name));
  // One at most, and always the same, so that the wanted voters do not change while nothing else does.
  const lost = present.filter(({ name }) => names.includes(name) && !namesOf(wanted).includes(name)).sort(byName);
  if (wanted.length === 0) return null;
  // One whose vote has to go takes it along, however few are left: kept, it would be missed as soon as that node stops.
  const few = present.every(({ name }) => name === ARBITER || names.includes(name)) ? null : [...wanted];
  const isEven = (): boolean => wanted.length % 2 === 0;
  if (typeof quorum === 'object' && quorum.arbiter !== undefined) {
    if (!isEven() && quorum.onArbiterLoss === 'surrender') wanted.push(...lost.slice(0, 1));
    if (!isEven()) return wanted;
    const arbiter = knownArbiter(state, post, present);
    return arbiter === null ? few : [...wanted, arbiter];
  }
  if (isEven() && wanted.length < names.length) wanted.push(...lost.slice(0, 1));
  return wanted.length < Math.min(LEAST, names.length) ? few : wanted;
}

function keysOf(voters: readonly Voter[]): string {
  return voters.map(voterKey).sort().join(' ');
}

/** Those of a document are mostly the wanted ones, too. */
const keysOfListed = computedOnce(keysOf);

function areSame(some: readonly Voter[], others: readonly Voter[]): boolean {
  const isAmongOthers = ({ name, storageId }: Voter): boolean =>
    others.some((other) => other.name === name && other.storageId === storageId);
  return some.length === others.length && some.every(isAmongOthers);
}

/** V2: once a heartbeat. */
export function reviewVoters(context: Context, post: Coordinatorship): void {
  const { world, state, now } = context;
  const { document } = state.record;
  if (state.kind !== 'voting' || document === null || document.voters.previous !== undefined) return;
  const { next } = document.voters;
  if (mayYield(context, post, next)) return;
  const wanted = wantedVoters(context, post) ?? next;
  const key = areSame(wanted, next) ? keysOfListed(next) : keysOf(wanted);
  if (key !== post.wanted) {
    post.wanted = key;
    post.wantedSince = now;
  }
  const isDue =
    key !== keysOfListed(next) && now >= changeAt(world, post) && !wanted.some(({ name }) => isSuspect(state, name));
  if (!isDue || changeableDocument(context) === null || !haveDocument(world, post, next, wanted)) return;
  const voters = { next: [...wanted].sort(byName), previous: next };
  post.why = reasons(context, post, document, wanted);
  decide(context, post.why, voters);
  putForward(context, post, { ...document, voters }, 'voters-differ');
}

/**
 * A8: who can serve nobody, and has its majority by the arbiter alone, takes the vote from nobody: the lost ones may be well, and
 * one of them is to be elected.
 */
function mayYield(context: Moment, post: Coordinatorship, next: readonly Voter[]): boolean {
  const { state } = context;
  if (state.arbiter?.reach !== 'none') return false;
  const there = answering(context, post).map(voterKey);
  return !isQuorum({ next: [...next] }, (voter) => there.includes(voter));
}

/** One that may be dying is no ground to stand on: within nodeTimeout it is heard again, or wanted no more. */
function isSuspect({ peers }: MembershipState, name: string): boolean {
  return peers[name]?.health === 'suspect';
}

function changeAt(world: World, { since, wantedSince }: Coordinatorship): Ms {
  return Math.max(wantedSince + SETTLED_MS, since + world.cluster.timing.nodeTimeoutMs + BEYOND_TIMEOUT_MS);
}

/** Has every node that is to become a voter stored what is committed? One that cannot store would only hold up the others. */
function haveDocument(
  world: World,
  { answered, committed }: Coordinatorship,
  present: readonly Voter[],
  wanted: readonly Voter[],
): boolean {
  const known = present.map(voterKey);
  return wanted.every((voter) => {
    if (voter.name === ARBITER || voter.name === world.self.name || known.includes(voterKey(voter))) return true;
    const answer = answered[voter.name];
    return answer !== undefined && compareVersions(answer.version, committed) >= 0;
  });
}

/** V3: both majorities have the joint document, so the new voters go on alone; no matter who put it forward. */
export function finishVoters(context: Context, post: Coordinatorship): void {
  const { state } = context;
  const { document } = state.record;
  if (document?.voters.previous === undefined || changeableDocument(context) === null) return;
  putForward(context, post, { ...document, voters: { next: document.voters.next } }, 'voters-joint');
}

/** Name → why its vote comes or goes. */
function reasons(
  { world, state }: Moment,
  { answered }: Coordinatorship,
  { voters: { next }, orders }: Document,
  wanted: readonly Voter[],
): Record<string, string> {
  const why: Record<string, string> = {};
  for (const voter of wanted) {
    if (next.some((it) => voterKey(it) === voterKey(voter))) continue;
    if (namesOf(next).includes(voter.name)) why[voter.name] = 'has other storage than before';
    else why[voter.name] = voter.name === ARBITER ? 'makes the number odd' : 'answers';
  }
  for (const { name } of next) {
    if (namesOf(wanted).includes(name)) continue;
    if (name === ARBITER) why[name] = 'the number is odd without it';
    else if (orders.removedNodes.includes(name)) why[name] = 'was removed';
    else if (!entitled(world, { orders }).includes(name)) why[name] = 'is not in the cluster file';
    else if (state.peers[name]?.health === 'left') why[name] = 'has left';
    else why[name] = answered[name] === undefined ? 'was not heard' : 'is silent';
  }
  return why;
}

/** For `why`. */
function decide(context: Context, why: Record<string, string>, { next, previous }: Required<Document['voters']>): void {
  for (const [name, cause] of Object.entries(why)) {
    const text = namesOf(next).includes(name) ? 'gets a vote' : 'has no vote any more';
    const evidence = { voters: namesOf(next), before: namesOf(previous) };
    record(context, name === ARBITER ? 'arbiter' : name, text, cause, evidence);
  }
}
