/**
 * Who should run what: placement by the coordinator, operators' requests, departure. The only file of this stage that
 * others call.
 *
 *   operator-asked ─▶ asked ──errand──▶ task ─▶ order ─┐
 *                                                      ▼
 *   health, membership ─▶ picture ─▶ candidate ─▶ placement ─▶ steering ──one change──▶ membership
 *                                        └▶ report (status, alarms)  └▶ warning ◀──▶ listeners, on every node
 */
import type { Action } from '../action.js';
import { keepOnly } from '../gone.js';
import type { HealthState } from '../health/state.js';
import { FAR, NEVER } from '../health/state.js';
import { tellsOfNics, type Input, type Ms } from '../input.js';
import * as membership from '../membership/member.js';
import type { MembershipState } from '../membership/member.js';
import type { Alarm, Decision, NodeStatus, PackageStatus } from '../status.js';
import type { World } from '../world.js';
import { ask, askedDeadline, clusterRequestOf, isCoordinator, pursue, takeErrands } from './asked.js';
import { depart, leave } from './departure.js';
import { takeEquipment } from './equipment.js';
import { takeListeners } from './listeners.js';
import { locksStatus, withLocksAged } from './locks.js';
import { gather, type Holding } from './picture.js';
import { decide } from './placement.js';
import { observe, packageStatus, reviewAlarms, rolesOf } from './report.js';
import type { PackagesState, Context } from './state.js';
import { isAsLooked, isIdle, restFrom, rests } from './rest.js';
import { steer } from './steering.js';
import { dropTasks, expireTasks } from './task.js';
import { followWarnings } from './warning.js';

export type { PackagesState } from './state.js';

export interface PackagesReport {
  packages: PackageStatus[];
  roles: NodeStatus['roles'];
  halted: string[];
  ordered?: Pick<NodeStatus, 'locks' | 'maintenance'>;
  alarms: Alarm[];
  decisions: Decision[];
  dropped: Record<string, number>;
}

export function start(_world: World, now: Ms): PackagesState {
  return {
    startedAt: now,
    dropped: {},
    asked: [],
    tasks: {},
    wishes: {},
    moves: {},
    failed: {},
    since: {},
    seen: {},
    leaving: null,
    alarms: {},
    decisions: [],
    lookedAt: NEVER,
    rest: null,
    dueAt: FAR,
  };
}

/** `world` has another cluster file. Requests that are under way were judged by the one before, and are judged anew. */
export function followFile(world: World, state: PackagesState): void {
  const packages = world.cluster.packages.map(({ name }) => name);
  const nodes = world.cluster.nodes.map(({ name }) => name);
  const ofEquipment = state.equipment?.of ?? {};
  const ofListeners = [state.listeners?.of ?? {}, state.warnings ?? {}];
  for (const byPackage of [state.wishes, state.moves, state.seen, ofEquipment, ...ofListeners])
    keepOnly<unknown>(byPackage, (name) => packages.includes(name));
  keepOnly(state.wishes, (_, node) => nodes.includes(node));
  keepOnly(state.failed, (key) => packages.includes(key.split('@')[0]!) && nodes.includes(key.split('@')[1]!));
  keepOnly(state.tasks, (_, { answer }) => answer !== null);
  if (state.leaving) state.leaving.packages = state.leaving.packages.filter((name) => packages.includes(name));
  state.rest = null;
  state.lookedAt = NEVER;
}

/** `looked`: did the membership look at that input? */
export function take(
  world: World,
  state: PackagesState,
  now: Ms,
  health: HealthState,
  met: MembershipState,
  input: Input,
  out: Action[],
  looked: boolean,
): void {
  // These tell of NICs; what follows from them for packages is told by the next beat.
  if (tellsOfNics(input)) return;
  const context: Context = { world, state, now, health, membership: met, out };
  if (input.kind === 'operator-asked') {
    const request = clusterRequestOf(input.request);
    if (request !== null) ask(context, input.id, request);
  } else if (input.kind === 'stop-asked') {
    if (input.how === 'stop') leave(context);
  }
  takeListeners(context, input);
  if (world.cluster.packages.length === 0) return;
  takeEquipment(context, input);
  if (rests(context, looked)) return;
  takeErrands(context);
  if (mayRest(context, input)) return;
  state.lookedAt = now;
  const document = membership.document(met);
  const holding: Holding = { since: {}, dueAt: FAR };
  const wasIdle = isIdle(state);
  look(context, holding);
  expireTasks(context);
  pursue(context);
  depart(context);
  const { heartbeatMs } = world.cluster.timing;
  const isWarning = Object.keys(state.warnings ?? {}).length > 0;
  const isBusy =
    isWarning || state.leaving?.mayGo === false || Object.values(state.tasks).some(({ answer }) => answer === null);
  state.dueAt = Math.min(askedDeadline(context), holding.dueAt, isBusy ? now + heartbeatMs : FAR);
  // What was just proposed is to be looked at as well, and so is what a request leaves that was just answered.
  state.rest = wasIdle && membership.document(met) === document ? restFrom(context) : null;
}

function mayRest(context: Context, input: Input): boolean {
  const { world, state, now } = context;
  if (isCoordinator(context) || !isIdle(state) || now >= state.dueAt) return false;
  // One that was coordinator forgets in time what it has answered.
  for (const _ in state.tasks) return false;
  const isRoutine = input.kind === 'woke' || input.kind === 'datagram-received' || input.kind === 'gate-written';
  return (isRoutine && now - state.lookedAt < world.cluster.timing.heartbeatMs) || isAsLooked(context);
}

/** Decides, if this node is coordinator and may; else only looks, so that every node has the alarms. */
function look(context: Context, holding: Holding): void {
  const { state } = context;
  if (!isCoordinator(context)) {
    dropTasks(context);
    if (state.warnings !== undefined) delete state.warnings;
  }
  const steered = isCoordinator(context) ? steer(context, holding) : null;
  const document = membership.document(context.membership);
  // Without a coordinator nothing can start either, however long: it counts anew from the next one on.
  if (steered === null && (document === null || membership.coordinator(context.membership) === null))
    return void (state.since = {});
  // Under another cluster file nothing can start yet, so nothing is late.
  if (document?.digest !== context.world.cluster.digest) return void (state.since = {});
  const picture = steered?.picture ?? gather(context, document, holding);
  observe(context, picture);
  followWarnings(context, picture);
  // Every node counts the time of locks, for its status and for the day that it coordinates.
  if (steered === null) withLocksAged(picture, document.orders);
  reviewAlarms(context, picture, steered?.decided ?? decide(picture, picture.document.orders));
  state.since = holding.since;
}

export function deadline(_world: World, state: PackagesState): Ms {
  return state.dueAt >= FAR ? Infinity : state.dueAt;
}

export function status(
  world: World,
  state: PackagesState,
  now: Ms,
  health: HealthState,
  met: MembershipState,
): PackagesReport {
  const context: Context = { world, state, now, health, membership: met, out: [] };
  const { dropped, decisions } = state;
  const alarms = Object.values(state.alarms);
  const document = membership.document(met);
  if (world.cluster.packages.length === 0) {
    const roles = Object.fromEntries(world.cluster.nodes.map(({ name }) => [name, 'idle' as const]));
    return { packages: [], roles, halted: [], alarms, decisions, dropped };
  }
  const blank = {
    version: { term: -1, revision: 0 },
    voters: { next: [] },
    placements: {},
    orders: { clusterHalted: false, haltedNodes: [], removedNodes: [], packages: {} },
    digest: '',
  };
  const picture = gather(context, document ?? blank, { since: {}, dueAt: FAR });
  const { orders } = picture.document;
  const names = world.cluster.nodes.map(({ name }) => name);
  const halted = names.filter(
    (name) => orders.clusterHalted || orders.haltedNodes.includes(name) || orders.removedNodes.includes(name),
  );
  const ordered = {
    ...(orders.locks && { locks: locksStatus(context, orders) }),
    ...(orders.kept && { maintenance: true }),
  };
  return {
    packages: packageStatus(context, picture),
    roles: rolesOf(picture),
    halted,
    ordered,
    alarms,
    decisions,
    dropped,
  };
}

/** After `stop-asked`: nothing is held here any more, or nobody can receive it, or it took too long. True where there are no packages. */
export function mayGo(_world: World, state: PackagesState, _now: Ms): boolean {
  return state.leaving?.mayGo ?? true;
}
