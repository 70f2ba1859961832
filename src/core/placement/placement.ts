/**
 * Where each package should be, decided afresh from what is known at one moment: nothing here remembers a plan, so a
 * target that dies on the way, or another coordinator, changes the outcome and nothing else.
 *
 *   verdict (node | rest | as-is) ──compared with the document──▶ change
 *
 * A move has two changes: `halt` where it is, and, once it is released there, the new node (rules C6, C7). Where it can be prepared it
 * has one, in which the old node is the giver.
 */
import type { PlacementAlarm } from '../cause.js';
import type { Package } from '../config/cluster.js';
import type { Orders } from '../membership/document.js';
import { isFrozen } from '../membership/maintenance.js';
import {
  hindrance,
  inability,
  isHalted,
  netsOf,
  netsWithout,
  obstruction,
  occupies,
  storageHindrance,
  type Placements,
} from './candidate.js';
import { checkFailure, passesSince } from './checked.js';
import { choose } from './choice.js';
import {
  barredText,
  disabledText,
  failureWherePlaced,
  isDisabledByFailure,
  mustBeDisabled,
  uncleanWherePlaced,
} from './failed-programs.js';
import * as group from './group.js';
import { goHome, goTogether, wayOut } from './better-place.js';
import { lockText } from './locks.js';
import { programsMs } from './programs.js';
import type { Picture } from './state.js';
import {
  countsAsMove,
  goesByItself,
  isAsked,
  isSteady,
  movedTooOften,
  tooOften,
  type Case,
  type Cause,
  type Verdict,
} from './verdict.js';

export interface Decided {
  verdicts: Record<string, Verdict>;
  /** What the next document should say otherwise; empty: nothing. */
  change: Placements;
}

/** `orders`: as they are about to be. `held`: packages whose placements must not change yet, whatever their verdicts. */
export function decide(picture: Picture, orders: Orders, held?: ReadonlySet<string>): Decided {
  const placements: Placements = { ...picture.document.placements };
  const verdicts: Record<string, Verdict> = {};
  const change: Placements = {};
  const yields = group.yields(picture, orders);
  for (const candidate of group.inOrder(picture.packages)) {
    const { name } = candidate;
    const verdict = judge({ picture, orders, placements, candidate, yields }, verdicts);
    verdicts[name] = verdict;
    const next = held?.has(name) ? null : nextOf(picture, placements, candidate, verdict);
    if (next !== null) change[name] = next;
    const now = next ?? placements[name];
    if (now === undefined) continue;
    const to = isOnItsWay(picture, now, verdict) ? verdict.node : placements[name]?.next;
    placements[name] = to === undefined ? now : { ...now, next: to };
    if (to === undefined) continue;
    // Room is kept for what depends on it as well, for that follows.
    for (const { name: other, dependsOn } of picture.packages) {
      const its = placements[other];
      if (dependsOn.includes(name) && its?.node === now.node) placements[other] = { ...its, next: to };
    }
  }
  return { verdicts, change };
}

/** From a node that does not answer the way may be long: nothing is kept free at the other end. */
function isOnItsWay(
  picture: Picture,
  { node }: Placements[string],
  verdict: Verdict,
): verdict is Extract<Verdict, { to: 'node' }> {
  return verdict.to === 'node' && verdict.node !== node && node !== null && picture.nodes[node]?.health === 'alive';
}

function judge(asked: Omit<Case, 'allowed'>, verdicts: Record<string, Verdict>): Verdict {
  const { picture, orders, placements, candidate } = asked;
  const { name } = candidate;
  if (isFrozen(orders)) return { to: 'as-is', cause: 'kept', why: ['the cluster is in maintenance'] };
  if (orders.clusterHalted) return { to: 'rest', cause: 'cluster-halted', why: ['the cluster is halted'] };
  if (orders.packages[name]?.halted === true)
    return { to: 'rest', cause: 'package-halted', why: ['an operator halted it'] };
  const key = `package ${name}` as const;
  if (orders.locks?.[key]?.isDown) return { to: 'rest', cause: 'locked', why: [lockText(orders, key)!] };
  const unclean = uncleanWherePlaced(picture, name);
  if (unclean !== null) return { to: 'rest', cause: 'unclean', why: [unclean] };
  if (mustBeDisabled(picture, name)) return { to: 'rest', cause: 'program-failed', why: [disabledText(picture, name)] };
  const bound = boundTo(picture, placements, verdicts, candidate);
  if (bound !== null && bound.node === null) return { to: 'rest', cause: 'depends-on', why: [bound.why] };
  const allowed = bound === null ? candidate.nodes : candidate.nodes.filter((node) => node === bound.node);
  const one: Case = { ...asked, allowed };
  const wish = picture.memory.wishes[name];
  if (wish !== undefined && allowed.includes(wish)) {
    const isThere = placements[name]?.node === wish && !isHalted(orders, wish) && failure(picture, name, wish) === null;
    if (isThere || hindrance(picture, orders, placements, candidate, wish, true) === null)
      return { to: 'node', node: wish, cause: 'operator', why: ['an operator wants it there'] };
  }
  const node = placements[name]?.node ?? null;
  return node === null ? judgeNew(one) : judgePlaced(one, node);
}

/** Where what it depends on runs; null: it depends on nothing. */
function boundTo(
  picture: Picture,
  placements: Placements,
  verdicts: Record<string, Verdict>,
  candidate: Package,
): { node: string; why: '' } | { node: null; why: string } | null {
  let node: string | null = null;
  for (const name of candidate.dependsOn) {
    const placement = placements[name];
    const verdict = verdicts[name];
    const goesAway = verdict?.to === 'node' && verdict.node !== placement?.node;
    if (placement?.node == null || placement.state === 'halt' || goesAway || verdict?.to === 'rest')
      return { node: null, why: `it depends on ${name}, which does not run` };
    if (node !== null && placement.node !== node)
      return { node: null, why: `it depends on ${candidate.dependsOn.join(', ')}, which run on different nodes` };
    node = placement.node;
    const isHere = occupies(picture, placements, candidate.name, node);
    if (!isHere && picture.nodes[node]?.jobs[name]?.state !== 'running')
      return { node: null, why: `it depends on ${name}, which has not started on ${node} yet` };
  }
  return node === null ? null : { node, why: '' };
}

function isEnabled({ orders, candidate }: Case): boolean {
  return orders.packages[candidate.name]?.enabled ?? candidate.enabled;
}

function judgeNew(one: Case): Verdict {
  const { picture, orders, placements, candidate, allowed } = one;
  if (!isEnabled(one)) return { to: 'as-is', cause: 'disabled', why: ['it is disabled'] };
  const nodes = goesByItself(one) ? allowed : allowed.filter((node) => node === candidate.nodes[0]);
  const fit = choose(picture, orders, placements, candidate, nodes);
  const { node, why } = fit.node === null ? choose(undemanding(picture), orders, placements, candidate, nodes) : fit;
  if (node === null) return { to: 'as-is', cause: 'never-placed', why: why.length > 0 ? why : [whyNowhere(one)] };
  // At power-up the nodes come one after another: the better one has a moment to appear.
  const better = nodes.slice(0, nodes.indexOf(node)).filter((it) => isUnknown(picture, candidate, it));
  if (better.length > 0 && !picture.lasts(`unknown ${candidate.name}`, 2 * picture.nodeTimeoutMs))
    return { to: 'as-is', cause: 'never-placed', why: [`${better.join(', ')} may still appear`] };
  return { to: 'node', node, cause: 'first-placement', why };
}

/** There is no node to be asked. */
function whyNowhere({ placements, candidate, allowed }: Case): string {
  const { dependsOn, failover, name, nodes } = candidate;
  const [other] = dependsOn;
  const bound = other === undefined ? '' : `${dependsOn.join(', ')} runs on ${placements[other]?.node ?? 'no node'}`;
  if (allowed.length === 0) return `${bound}, where ${name} may not run`;
  const only = `its failover is ${failover}: it starts on ${nodes[0]!} by itself, and on no other node`;
  return other === undefined ? only : `${bound}; ${only}`;
}

function isUnknown(picture: Picture, candidate: Package, node: string): boolean {
  return picture.nodes[node]?.health === 'unheard' || netsWithout(picture, candidate, node, null).length > 0;
}

function judgePlaced(one: Case, node: string): Verdict {
  const { picture, orders, placements, candidate, allowed } = one;
  const { name } = candidate;
  const holder = picture.nodes[node];
  const stay: Verdict = { to: 'node', node, cause: placements[name]!.state === 'run' ? 'settled' : 'resumed', why: [] };
  if (holder === undefined || !candidate.nodes.includes(node))
    return leave(one, node, 'node-removed', [`${node} is not a node of ${name} any more`]);
  if (orders.removedNodes.includes(node)) return leave(one, node, 'node-removed', [`${node} is removed`]);
  if (orders.haltedNodes.includes(node)) return leave(one, node, 'node-halted', [`${node} is halted`]);
  if (!allowed.includes(node)) return leave(one, node, 'follows', [`${candidate.dependsOn.join(', ')} runs elsewhere`]);
  if (holder.isRestarting && placements[name]!.state === 'run') return { ...stay, why: [`${node} restarts`] };
  if (holder.leaving) return leave(one, node, 'node-leaving', [`${node} is about to stop`]);
  if (holder.health === 'left') return leave(one, node, 'node-left', [`${node} has left`]);
  if (holder.health === 'lost') return leave(one, node, 'node-lost', [`${node} is lost`]);
  if (holder.health === 'unheard') return leave(one, node, 'node-lost', [`${node} was not heard yet`]);
  const unable = inability(picture, node);
  if (unable !== null) return leave(one, node, holder.stores ? 'no-answer' : 'cannot-store', [unable]);
  const unprepared = unpreparedText(picture, name, node);
  if (unprepared !== null) return leave(one, node, 'no-answer', [unprepared]);
  if (failureWherePlaced(picture, name) === 'here') return leave(one, node, 'program-failed', [barredText(name, node)]);
  if (!isEnabled(one) && isDisabledByFailure(picture, name))
    return { to: 'rest', cause: 'disabled', why: [disabledText(picture, name)] };
  if (didNotStart(picture, name, node)) return leave(one, node, 'not-started', [`it did not start on ${node}`]);
  const down = netsWithout(picture, candidate, node, false);
  if (down.length > 0) {
    if (!picture.lasts(`net-down ${name}@${node}`, picture.netDownMs)) return stay;
    return leave(one, node, 'net-down', [`${node} has its net ${down.join(', ')} down`]);
  }
  const locked = placements[name]!.state === 'run' ? lockAround(one, node) : null;
  if (locked !== null) return { ...stay, cause: 'locked', why: [locked] };
  const failing = checkFailure(picture, candidate, node);
  if (failing !== null) return leaveFailing(one, node, failing);
  const together = goTogether(one, node) ?? leaveFragments(one, node);
  if (together !== null) return together;
  if (placements[name]!.state === 'run') return wayOut(one, node) ?? goHome(one, node) ?? stay;
  if (!isEnabled(one)) return { to: 'rest', cause: 'disabled', why: ['it is disabled'] };
  const closed = lockText(orders, `node ${node}`);
  if (closed !== null) return leave(one, node, 'locked', [closed]);
  const taken = obstruction(picture, placements, candidate, node) ?? storageHindrance(picture, candidate, node);
  if (taken !== null) return leave(one, node, 'gives-way', [taken]);
  return wayOut(one, node) ?? goHome(one, node) ?? stay;
}

/** A lock of its node, of itself, or of a package that has to go along with it. */
function lockAround({ picture, orders, candidate }: Case, node: string): string | null {
  if (orders.locks === undefined) return null;
  const ofGroup = group
    .groupOf(picture.packages, candidate)
    .flatMap(({ name }) => lockText(orders, `package ${name}`) ?? []);
  return ofGroup[0] ?? lockText(orders, `node ${node}`);
}

/** How long a node may take to start a package of addresses. */
export function startLatestMs({ nodeTimeoutMs }: Picture): number {
  return 1000 + 2 * nodeTimeoutMs;
}

/** Why a package that is placed there will not run there; null: it does, or may yet start. */
export function failure(picture: Picture, name: string, node: string): string | null {
  const unable = inability(picture, node) ?? unpreparedText(picture, name, node);
  if (unable !== null) return unable;
  // What is started again where it did not start before has its time again.
  const isPut = picture.document.placements[name]?.state === 'run';
  if (isPut && failureWherePlaced(picture, name) !== undefined) return barredText(name, node);
  return isPut && didNotStart(picture, name, node) ? `it did not start on ${node}` : null;
}

/** It is on a prepared move to that node, which does not store the order: it runs on where it was. */
function unpreparedText(picture: Picture, name: string, node: string): string | null {
  const isMoving = picture.document.placements[name]?.giver !== undefined;
  return isMoving && picture.nodes[node]!.isBehind ? `${node} has not stored the last order yet` : null;
}

/** The others look again first: until they had time for it there is no alarm. */
function leaveFailing(one: Case, node: string, failing: string): Verdict {
  const { picture, candidate } = one;
  const verdict = leave(one, node, 'check-failed', [failing]);
  const patienceMs = Math.max(...candidate.checks!.map(({ everyMs, timeoutMs }) => everyMs + timeoutMs));
  const isAlarming = picture.lasts(`check-failed ${candidate.name}@${node}`, patienceMs + picture.netDownMs);
  if (verdict.alarm !== 'check-failed-nowhere-to-go' || isAlarming) return verdict;
  delete verdict.alarm;
  return verdict;
}

/** Its node keeps no lease for long: it goes to one that does. What ends leases everywhere does not do so at one moment. */
function leaveFragments(one: Case, node: string): Verdict | null {
  const { picture, candidate } = one;
  if (picture.nodes[node]!.keepsLease || !picture.lasts(`loses-lease ${candidate.name}@${node}`, picture.netDownMs))
    return null;
  const verdict = leave(one, node, 'loses-lease', [`${node} loses its lease again and again`]);
  return verdict.alarm !== undefined || (verdict.to === 'node' && verdict.node !== node) ? verdict : null;
}

function didNotStart(picture: Picture, name: string, node: string): boolean {
  const placement = picture.document.placements[name];
  if (placement?.node !== node || picture.nodes[node]?.jobs[name]?.state === 'running') return false;
  // Put there again since, it has its time again.
  if (placement.state === 'halt') return (picture.memory.failed[`${name}@${node}`] ?? 0) > picture.now;
  const giver = picture.givers[name];
  // It waits for the end of that giver's lease (C6b), which is long after a restart that was given time.
  if (giver && picture.nodes[giver]?.stores === false) return false;
  // While a program starts or halts it has its own time-out.
  if (picture.nodes[node]?.jobs[name]?.isBusy) {
    const candidate = picture.packages.find((one) => one.name === name)!;
    return picture.lasts(`busy ${name}@${node}`, startLatestMs(picture) + programsMs(candidate));
  }
  return picture.lasts(`not-running ${name}@${node}`, startLatestMs(picture));
}

const CANNOT_STAY: readonly Cause[] = [
  'node-halted',
  'node-removed',
  'follows',
  'gives-way',
  'program-failed',
  'locked',
];
const NO_BETTER_HERE: readonly Cause[] = ['not-started', 'loses-lease', 'check-failed', 'program-failed'];

/** It should not stay where it is: to another node if one can receive it and it may go by itself. */
function leave(one: Case, node: string, cause: Cause, why: string[]): Verdict {
  const { picture, orders, placements, candidate, allowed } = one;
  // X3: storage is given back while its node can still say so.
  const must = CANNOT_STAY.includes(cause) || (cause === 'node-leaving' && candidate.exclusive === true);
  const stayOr = (more: string[], alarm?: PlacementAlarm): Verdict => ({
    ...(must ? { to: 'rest' } : back(one, node, cause)),
    cause,
    why: [...why, ...more],
    ...(alarm === undefined ? {} : { alarm }),
  });
  if (!isEnabled(one)) return stayOr(['it is disabled']);
  if (!goesByItself(one)) return stayOr([`its failover is ${candidate.failover}`]);
  if (countsAsMove(cause) && movedTooOften(picture, candidate)) return stayOr([tooOften(candidate)], 'too-many-moves');
  const others = allowed.filter((it) => it !== node);
  const steady = others.filter((it) => isSteadyFor(one, cause, node, it));
  const fit = choose(picture, orders, placements, candidate, steady);
  // Where it did not start before, or is served in fragments, is better than nowhere, unless it is no better here.
  const isChoosy = NO_BETTER_HERE.includes(cause);
  const anew = fit.node === null && !isChoosy ? undemanding(picture) : null;
  const chosen = anew === null ? fit : choose(anew, orders, placements, candidate, steady);
  if (chosen.node !== null) return { to: 'node', node: chosen.node, cause, why: [...why, ...chosen.why] };
  const unsteady = others.filter((it) => !steady.includes(it)).map((it) => unsteadyText(one, cause, it));
  const nobody = others.length === 0 ? ['no other node may run it'] : [...chosen.why, ...unsteady];
  return stayOr(nobody, cause === 'net-down' || cause === 'check-failed' ? `${cause}-nowhere-to-go` : undefined);
}

/** What fails or comes back for all does not do so at one moment: nobody leaves for one that only seems better. */
function isSteadyFor({ picture, candidate }: Case, cause: Cause, from: string, to: string): boolean {
  if (cause === 'net-down') return isSteady(picture, candidate, to);
  return cause !== 'check-failed' || passesSince(picture, candidate, to, from);
}

/** As if every node had started it before, passed its checks, and kept its lease and pace. */
function undemanding(picture: Picture): Picture {
  const able = { keepsLease: true, isBehind: false, checks: {}, isPardoned: true };
  const nodes = Object.entries(picture.nodes).map(([name, node]) => [name, { ...node, ...able }]);
  return {
    ...picture,
    nodes: Object.fromEntries(nodes) as Picture['nodes'],
    memory: { ...picture.memory, failed: {} },
  };
}

function unsteadyText({ picture, candidate }: Case, cause: Cause, node: string): string {
  const down = netsWithout(picture, candidate, node, false);
  const health = picture.nodes[node]?.health ?? 'unheard';
  if (health !== 'alive') return `${node} is ${health}`;
  if (cause === 'check-failed')
    return checkFailure(picture, candidate, node) ?? `${node} has not passed its checks since`;
  const nets = (down.length > 0 ? down : netsOf(candidate)).join(', ');
  return down.length > 0 ? `${node} has its net ${nets} down` : `${node} has its net ${nets} up for a moment only`;
}

/** A halt that began on its way elsewhere is taken back where that is of use. */
function back({ picture }: Case, node: string, cause: Cause): { to: 'node'; node: string } | { to: 'as-is' } {
  const isThere = picture.nodes[node]?.health === 'alive' && cause !== 'node-leaving';
  return isThere ? { to: 'node', node } : { to: 'as-is' };
}

/** The next placement on the way to the verdict; null: the document says so already, or something must come first. */
function nextOf(
  picture: Picture,
  placements: Placements,
  candidate: Package,
  verdict: Verdict,
): Placements[string] | null {
  if (verdict.to === 'as-is') return null;
  const { name } = candidate;
  const { node, state, giver } = placements[name] ?? { node: null, state: 'halt' };
  const goes = verdict.to === 'node' ? verdict.node : null;
  if (node === null) return goes === null ? null : { node: goes, state: 'run' };
  if (goes === node) {
    const mayBeWithGiver = giver !== undefined && picture.released[name] !== true;
    if (state === 'run' || mayBeWithGiver || storageHindrance(picture, candidate, node) !== null) return null;
    return { node, state: 'run' };
  }
  // From a move that has not come to its node yet, the way elsewhere is the way back.
  const back = picture.givers[name];
  if (back && picture.nodes[back]?.health === 'alive' && picture.nodes[back].stores)
    return { node: back, state: 'run' };
  if (dependents(picture, placements, candidate, node)) return null;
  // Where it was it can run again: it is not given to one that may have died meanwhile.
  const waits = goes !== null && takesOrders(picture, node) && owesWord(picture, goes);
  if (goes !== null && picture.released[name] === true) return waits ? null : { node: goes, state: 'run' };
  if (state !== 'run' || (isSilent(picture, node) && !isAsked(verdict.cause))) return null;
  if (goes !== null && isPreparable(picture, placements, candidate, node, goes))
    return waits ? null : { node: goes, state: 'run', giver: { node } };
  return takesOrders(picture, node) || goes === null ? { node, state: 'halt' } : null;
}

/** Can the new node have the order before the old one lets go (C7)? What hangs together goes one after the other. */
function isPreparable(
  picture: Picture,
  placements: Placements,
  { name, dependsOn }: Package,
  from: string,
  to: string,
): boolean {
  if (picture.nodes[from]?.health !== 'alive' || !takesOrders(picture, from) || !picture.mayPrepare(name)) return false;
  if (dependsOn.length > 0 || picture.packages.some((other) => other.dependsOn.includes(name))) return false;
  // Who gives a package is told late, and could not receive another one meanwhile.
  return !Object.values(placements).some(({ node, giver }) => giver && (giver.node === to || node === from));
}

/** What is known of it is old. It may be back in a moment, as after a restart, and have what it was to be halted for. */
function isSilent({ nodes }: Picture, node: string): boolean {
  return nodes[node]?.health === 'suspect';
}

/** Is it about to say that it has stored the order to halt? In a moment that is known, or that it is behind. */
function owesWord({ nodes }: Picture, node: string): boolean {
  return !nodes[node]!.hasStored && !nodes[node]!.isBehind;
}

/** Whoever cannot store an order, or is silent, is not told to halt: its lease ends, and by then it may be well again. */
function takesOrders({ nodes }: Picture, node: string): boolean {
  const there = nodes[node];
  return (there?.health === 'alive' || there?.health === 'suspect') && there.stores && there.answers;
}

/** What depends on it is halted first; on a node that is gone there is nothing to halt. */
function dependents(picture: Picture, placements: Placements, { name }: Package, node: string): boolean {
  if (!takesOrders(picture, node)) return false;
  return picture.packages.some(
    (other) => other.dependsOn.includes(name) && occupies(picture, placements, other.name, node),
  );
}
