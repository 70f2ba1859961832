/** Operators' requests at the coordinator: begun with a change of the document, answered when they are done. */
import type { Cluster } from '../config/cluster.js';
import { PART } from '../frame/part.js';
import { encodeOutcome } from '../frame/errand.js';
import { journal } from '../journal.js';
import * as health from '../health/monitor.js';
import { FAR } from '../health/state.js';
import type { Ms } from '../input.js';
import type { Orders } from '../membership/document.js';
import type { OperatorAnswer } from '../request.js';
import { hindrance } from './candidate.js';
import * as membership from '../membership/member.js';
import { waysOf } from './dry-run.js';
import { disabledText, mustBeDisabled, uncleanWherePlaced } from './failed-programs.js';
import { groupOf } from './group.js';
import { stillnessRefusal } from './holding-still.js';
import { longestWaitMs } from './listeners.js';
import { missing } from './missing.js';
import { planOf } from './order.js';
import { failure } from './placement.js';
import { programsMs } from './programs.js';
import type { Picture, Plan, Task, Context } from './state.js';

/** So long an answered request is answered the same again. */
const KEPT_MS: Ms = 30_000;
const TASKS_MAX = 256;

/** How long a request may take. The asking node gives up a little later. */
export function taskMs({ world }: Context, { request, waitMs = 0 }: Pick<Task, 'request' | 'waitMs'>): Ms {
  const { packages } = world.cluster;
  const named = 'package' in request ? packages.find(({ name }) => name === request.package) : undefined;
  return (named ? groupOf(packages, named) : packages).reduce((sum, one) => sum + programsMs(one), 9000 + waitMs);
}

/** As `Task.waitMs`, for a request that is made now. */
export function listenersTime(context: Context): Pick<Task, 'waitMs'> {
  const waitMs = longestWaitMs(context);
  return waitMs > 0 ? { waitMs } : {};
}

/** In words; null: the cluster file has all that the request names. */
export function unknownName({ packages, nodes }: Cluster, request: Task['request']): string | null {
  const unknown = (what: string, name: string | undefined, known: readonly { name: string }[]): string | null => {
    const names = known.map((one) => one.name);
    return name === undefined || names.includes(name)
      ? null
      : `there is no ${what} ${name}; there is ${names.join(', ')}`;
  };
  const name = 'package' in request ? request.package : undefined;
  const node = 'node' in request ? request.node : undefined;
  const to = 'to' in request ? request.to : undefined;
  return unknown('package', name, packages) ?? unknown('node', node, nodes) ?? unknown('node', to, nodes);
}

export function taskKey(node: string, incarnation: string, id: number): string {
  return `${node}/${incarnation}/${id}`;
}

/** False: too many are under way. */
export function openTask(context: Context, key: string, task: Pick<Task, 'node' | 'request' | 'at'>): boolean {
  const { state, now } = context;
  if (Object.keys(state.tasks).length >= TASKS_MAX) return false;
  const { node, request, at } = task;
  state.tasks[key] = {
    node,
    request,
    at,
    since: now,
    begun: false,
    text: '',
    targets: {},
    awaits: [],
    ...listenersTime(context),
    answer: null,
    answeredAt: now,
  };
  return true;
}

/** Whoever is coordinator now is told again by those who asked. */
export function dropTasks({ state }: Context): void {
  for (const [key, task] of Object.entries(state.tasks)) if (task.answer === null) delete state.tasks[key];
  state.wishes = {};
}

export interface Beginning {
  orders: Orders;
  tasks: Task[];
}

/** Plans what is new; the tasks begin with the change that holds their orders. */
export function planTasks(context: Context, picture: Picture): Beginning {
  const beginning: Beginning = { orders: picture.document.orders, tasks: [] };
  for (const task of Object.values(context.state.tasks)) {
    if (task.answer !== null || task.begun) continue;
    const document = { ...picture.document, orders: beginning.orders };
    // The cluster file may have changed since it was asked.
    const refused = unknownName(context.world.cluster, task.request);
    const planned = refused === null ? planOf({ ...picture, document }, task) : { refused };
    if ('refused' in planned) finish(context, task, { ok: false, text: planned.refused });
    else if ('done' in planned) finish(context, task, { ok: true, text: planned.done });
    else if (task.request.dryRun === true) {
      const { text, targets } = planned.plan;
      finish(context, task, {
        ok: true,
        text: `would be done: ${text}`,
        data: { dryRun: true, targets, ...waysOf(picture, planned.plan) },
      });
    } else if (planned.plan.fence !== undefined && refusedFence(context, planned.plan.fence, task)) {
      continue;
    } else {
      const { text, targets, awaits = [], orders } = planned.plan;
      Object.assign(task, { text, targets, awaits });
      for (const [name, { to }] of Object.entries(targets)) context.state.wishes[name] = to;
      beginning.orders = orders;
      beginning.tasks.push(task);
    }
  }
  return beginning;
}

/** True: the membership would not, and the task is answered. */
function refusedFence(context: Context, { does, node }: NonNullable<Plan['fence']>, task: Task): boolean {
  const act = does === 'vouch' ? membership.vouchOff : membership.openAgain;
  const refused = act(context.world, context.membership, context.now, node, context.out);
  if (refused !== null) finish(context, task, { ok: false, text: refused });
  return refused !== null;
}

/** The change was refused: they are planned again with the next. */
export function postpone({ state }: Context, { tasks }: Beginning): void {
  for (const { targets } of tasks) for (const name of Object.keys(targets)) delete state.wishes[name];
}

/** Answers those that are done, and those whose target is not fit any more. */
export function followTasks(context: Context, picture: Picture): void {
  for (const task of Object.values(context.state.tasks)) {
    if (task.answer !== null || !task.begun) continue;
    const lost = uncleanAmong(picture, task) ?? lostTarget(picture, task) ?? lockedMeanwhile(context, picture, task);
    const open = missing(picture, task);
    if (open.length === 0) finish(context, task, { ok: true, text: doneText(task), data: { targets: task.targets } });
    else if (lost !== null) finish(context, task, { ok: false, text: lost });
    else if (context.now - task.since >= taskMs(context, task))
      finish(context, task, {
        ok: false,
        text: `not done after ${taskMs(context, task) / 1000} s: ${open.join(', ')}`,
      });
  }
}

function doneText({ targets, text, late = [] }: Task): string {
  const moved = Object.entries(targets).map(([name, { to }]) => `${name} runs on ${to}`);
  return [moved.length === 0 ? text : moved.join(', '), ...late].join('\n');
}

/** Nobody is kept waiting for a halt that has failed. */
function uncleanAmong(picture: Picture, { request, targets, awaits }: Task): string | null {
  const all = request.ask === 'cluster-halt' ? picture.packages.map(({ name }) => name) : [];
  const names = [...all, ...Object.keys(targets), ...awaits, ...('package' in request ? [request.package] : [])];
  return names.flatMap((name) => uncleanWherePlaced(picture, name) ?? [])[0] ?? null;
}

/** A lock counts until the move has begun. */
function lockedMeanwhile({ state }: Context, picture: Picture, task: Task): string | null {
  const isWaiting = Object.keys(task.targets).some((name) => (state.warnings?.[name]?.awaited.length ?? 0) > 0);
  return isWaiting ? stillnessRefusal(picture, task) : null;
}

function lostTarget(picture: Picture, { targets }: Task): string | null {
  const { placements, orders } = picture.document;
  for (const [name, { to }] of Object.entries(targets)) {
    const candidate = picture.packages.find((one) => one.name === name);
    if (candidate === undefined) continue;
    if (mustBeDisabled(picture, name)) return disabledText(picture, name);
    if (placements[name]?.node === to) {
      const failed = failure(picture, name, to);
      if (failed !== null) return `${name} does not run on ${to}: by now ${failed}`;
      continue;
    }
    const hindered = hindrance(picture, orders, placements, candidate, to, true);
    if (hindered !== null) return `${name} does not go to ${to}: by now ${hindered}`;
  }
  return null;
}

/** When the first answer is forgotten; FAR: there is none. */
export function keptUntil({ tasks }: Context['state']): Ms {
  let at = FAR;
  for (const key in tasks) if (tasks[key]!.answer !== null) at = Math.min(at, tasks[key]!.answeredAt + KEPT_MS);
  return at;
}

/** Time-outs of those that could not even be begun, and an end of what is kept. */
export function expireTasks(context: Context): void {
  const { state, now } = context;
  for (const [key, task] of Object.entries(state.tasks)) {
    if (task.answer !== null && now - task.answeredAt >= KEPT_MS) delete state.tasks[key];
    else if (task.answer === null && now - task.since >= taskMs(context, task) + 500)
      finish(context, task, { ok: false, text: 'the document could not be changed in time', why: 'no-quorum' });
  }
}

function finish(context: Context, task: Task, answer: OperatorAnswer): void {
  task.answer = answer;
  task.answeredAt = context.now;
  for (const name of Object.keys(task.targets)) delete context.state.wishes[name];
  const { ask, dryRun } = task.request;
  if (dryRun !== true) {
    const evidence = { asked: task.node, done: answer.ok, text: answer.text, tookMs: context.now - task.since };
    journal(context, { event: 'operator', cause: ask, ...aboutOf(task), evidence });
  }
  for (const [key, one] of Object.entries(context.state.tasks)) if (one === task) tellOutcome(context, key, task);
}

function aboutOf({ request }: Task): { package?: string; peer?: string } {
  if ('package' in request) return { package: request.package };
  return 'node' in request ? { peer: request.node } : {};
}

/** To the node that was asked, if that is another one. */
export function tellOutcome(context: Context, key: string, { node, answer }: Task): void {
  if (answer === null || node === context.world.self.name) return;
  const [, incarnation = '', id] = key.split('/');
  const part = { kind: PART.outcome, bytes: encodeOutcome({ id: Number(id), incarnation, answer }) };
  health.speak(context.world, context.health, context.now, node, [part], context.out);
}
