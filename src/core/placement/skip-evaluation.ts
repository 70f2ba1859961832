/**
 * When a node need not look: all that it decides from is as at its last look, and time alone changes nothing yet. To look at
 * every input decides the same, and takes a third more CPU (`scenario explore`, 12 seeds).
 */
import { isSame, type Facts } from '../equality.js';
import { PART } from '../frame/part.js';
import { checkedPackages, checkVerdict, netUp } from '../health/monitor.js';
import * as membership from '../membership/member.js';
import type { World } from '../world.js';
import { isCoordinator } from './asked.js';
import { servingNets } from './picture.js';
import type { PackagesState, Context, Rest } from './state.js';
import { keptUntil } from './task.js';

/** Nobody has asked for anything that is not done yet. */
export function isIdle({ leaving, asked, tasks, warnings }: PackagesState): boolean {
  if (leaving !== null || asked.length > 0) return false;
  for (const _ in warnings) return false;
  for (const key in tasks) if (tasks[key]!.answer === null) return false;
  return true;
}

/** `looked`: did the membership look at that input? */
export function rests(context: Context, looked: boolean): boolean {
  const { world, state, now } = context;
  const { rest } = state;
  if (rest === null || now >= state.dueAt || !isIdle(state) || !isCoordinator(context)) return false;
  for (const { parts } of world.heard)
    for (const { kind } of parts) if (kind === PART.request || kind === PART.outcome) return false;
  if (!looked && world.heard.length === 0 && now < rest.steadyUntil && now < rest.until)
    return isSame(rest.own, ownFacts(context));
  return isAsLooked(context);
}

/** Is all as at the last look? */
export function isAsLooked(context: Context): boolean {
  const { world, state, now } = context;
  const { rest } = state;
  if (rest === null || now >= rest.until || !isSame(rest.all, clusterFacts(context))) return false;
  rest.steadyUntil = membership.steadyUntil(world, context.membership, now);
  state.lookedAt = now;
  return true;
}

/** Null: there is something under way. */
export function restFrom(context: Context): Rest | null {
  const { world, state, now } = context;
  if (!isIdle(state)) return null;
  let until = keptUntil(state);
  for (const place in state.failed) if (state.failed[place]! > now) until = Math.min(until, state.failed[place]!);
  for (const { name, movesWindowMs } of world.cluster.packages)
    for (const at of state.moves[name] ?? []) if (at + movesWindowMs > now) until = Math.min(until, at + movesWindowMs);
  const steadyUntil = membership.steadyUntil(world, context.membership, now);
  return { until, steadyUntil, own: ownFacts(context), all: clusterFacts(context) };
}

function noteJobs(facts: Facts, jobs: membership.NodeView['jobs']): void {
  for (const name in jobs) {
    const { state, epoch, held, isBusy = false, isUnclean = false, failure = null } = jobs[name]!;
    facts.push(name, state, epoch, held, isBusy, isUnclean, failure);
  }
}

/** Whether it passes, and whether that is newer than the failure of whoever has it. */
function noteChecks(facts: Facts, { world, health, membership: met }: Context): void {
  const placements = membership.document(met)?.placements ?? {};
  for (const { name } of checkedPackages(world.cluster)) {
    const holder = placements[name]?.node ?? null;
    const there = holder === null ? null : checkVerdict(world, health, holder, name);
    const failure = there?.passes === false ? there.failure : Infinity;
    for (const { name: node } of world.cluster.nodes) {
      const { passes, failing, failure: known } = checkVerdict(world, health, node, name)!;
      facts.push(passes, failing, known >= failure);
    }
  }
}

function noteNets(facts: Facts, world: World, health: Context['health'], node: string): void {
  for (const net of servingNets(world.cluster)) facts.push(netUp(world, health, node, net));
}

/** What a decision takes from this node itself, the nets of others included: a frame of a new daemon is enough to forget them. */
function ownFacts(context: Context): Facts {
  const { world, health } = context;
  const facts: Facts = [];
  noteChecks(facts, context);
  for (const { name } of world.cluster.nodes) noteNets(facts, world, health, name);
  noteJobs(facts, world.jobs);
  return facts;
}

/** All that it takes from anywhere, as of now. */
function clusterFacts(context: Context): Facts {
  const { world, now, health, membership: met } = context;
  const version = membership.document(met)?.version ?? null;
  const facts: Facts = [version, membership.changeable(world, met, now) !== null, membership.coordinator(met)];
  for (const { name } of world.cluster.nodes) {
    const view = membership.view(world, met, health, now, name);
    facts.push(view.health, view.incarnation, view.leaving, view.isBeingShut);
    facts.push(view.stores, view.keepsLease, view.answers, view.hasStored);
    noteNets(facts, world, health, name);
    noteJobs(facts, view.jobs);
  }
  noteChecks(facts, context);
  for (const { name } of world.cluster.packages)
    facts.push(membership.isReleased(world, met, now, name), membership.fenceAwaited(world, met, now, name));
  return facts;
}
