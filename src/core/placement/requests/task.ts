/**
 * Carries out operator requests on the coordinator. Each task begins with a change of the cluster state, and is
 * answered when it is complete.
 */

import type { Cluster } from '../../../base/cluster.js';
import { findPackage } from '../../../base/lookup.js';
import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import * as health from '../../health/health.js';
import * as membership from '../../membership/membership.js';
import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import { logEvent } from '../../reporting/journal.js';
import { authorOf, type OperatorAnswer } from '../../request.js';
import { encodeForwardedResponse } from '../../wire/forwarded-request.js';
import { PART_KIND } from '../../wire/part.js';
import { snapshotForRequestedMove } from '../candidates/choice.js';
import { findBlocker } from '../candidates/eligibility.js';
import { dependencyGroup } from '../candidates/group.js';
import { whyPackageWillNotRun } from '../decision.js';
import { maxMoveDelayByListenersMs } from '../planned-moves/listeners.js';
import { describeMissingListeners } from '../planned-moves/missing-listeners.js';
import {
  noteFailedMoves,
  verificationTimeoutMs,
  verifyMoves,
  withFailedHaltsUndone,
} from '../planned-moves/move-verification.js';
import { maxMoveDelayFromDrainsMs } from '../planned-moves/relayed-move.js';
import { describeUnrelayedMoves, noteSourceObstacle } from '../planned-moves/unrelayed-moves.js';
import { whyDisabledByFailure, mustDisableFailedPackage, findIncompleteStop } from '../policies/failed-programs.js';
import { maxDelayFromPlannedStopsMs, maxMoveDelayFromProgramsMs } from '../programs.js';
import type { ClusterSnapshot, Refusal, RequestPlan, OperatorRequestTask, PlacementStageContext } from '../state.js';
import { explainConfusedName } from './confused-names.js';
import { packageStopsAndStartsInPlan } from './dry-run.js';
import { lockOrMaintenanceRefusal } from './lock-requests.js';
import { planRequest } from './request-planning.js';
import { unmetRequestConditions } from './request-progress.js';

/** How long an answer is kept, so that a resent request gets the same answer. */
const ANSWER_RETENTION_MS: Ms = 30_000;
const TASKS_MAX = 256;
const TIMEOUT_MIN_MS: Ms = 9000;
/** A node may take two node timeouts to start a package, and a request allows as much again for the stop. */
const REQUEST_TIMEOUTS = 4;

/** Returns how long a request may take. The node that forwarded it gives up slightly later. */
export function taskTimeoutMs(
  { env }: PlacementStageContext,
  { request, waitMs = 0 }: Pick<OperatorRequestTask, 'request' | 'waitMs'>,
): Ms {
  const { packages, timing } = env.cluster;
  const baseMs = Math.max(TIMEOUT_MIN_MS, REQUEST_TIMEOUTS * timing.nodeTimeoutMs);
  const named = 'package' in request ? packages.find(({ name }) => name === request.package) : undefined;
  const affected = named ? dependencyGroup(packages, named) : packages;
  return affected.reduce(
    (sum, pkg) => sum + maxMoveDelayFromProgramsMs(pkg),
    baseMs + waitMs + maxMoveDelayFromDrainsMs(affected) + maxDelayFromPlannedStopsMs(affected),
  );
}

/**
 * Returns the extra time for which an operator request that is made now may be delayed by programs that asked to be
 * warned of a move.
 */
export function extraTimeoutForMoveListeners(context: PlacementStageContext): Pick<OperatorRequestTask, 'waitMs'> {
  const waitMs = maxMoveDelayByListenersMs(context);
  return waitMs > 0 ? { waitMs } : {};
}

/** Returns an error message if the request names a package or node that is not configured, and null otherwise. */
export function unknownNameInRequest(
  { packages, nodes }: Cluster,
  request: OperatorRequestTask['request'],
): string | null {
  const unknown = (what: string, name: string | undefined, known: readonly { name: string }[]): string | null => {
    const names = known.map((one) => one.name);
    return name === undefined || names.includes(name)
      ? null
      : `there is no ${what} named ${name}. The ${what}s are: ${names.join(', ')}`;
  };
  const name = 'package' in request ? request.package : undefined;
  const node = 'node' in request ? request.node : undefined;
  const to = 'to' in request ? request.to : undefined;
  const problem = unknown('package', name, packages) ?? unknown('node', node, nodes) ?? unknown('node', to, nodes);
  if (problem === null) return null;
  return [problem, ...explainConfusedName({ packages, nodes }, request, { name, node, to })].join('\n');
}

export function taskKey(node: string, incarnation: string, id: number): string {
  return `${node}/${incarnation}/${id}`;
}

/** Creates a task for a request. Returns false if too many tasks exist. */
export function createOperatorRequestTask(
  context: PlacementStageContext,
  key: string,
  task: Pick<OperatorRequestTask, 'node' | 'request' | 'at'>,
): boolean {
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
    ...extraTimeoutForMoveListeners(context),
    answer: null,
    answeredAt: now,
  };
  return true;
}

/**
 * Drops the unanswered tasks of a node that is not the coordinator. The requesting nodes resend them to the current
 * coordinator.
 */
export function dropUnansweredTasks({ state }: PlacementStageContext): void {
  for (const [key, task] of Object.entries(state.tasks)) if (task.answer === null) delete state.tasks[key];
  state.requestedNodes = {};
}

export interface PlannedOperatorTasks {
  overrides: OperatorOverrides;
  tasks: OperatorRequestTask[];
}

/**
 * Plans the operator requests that have just arrived. Each counts as begun once the cluster state change that carries
 * it out is proposed.
 */
export function planNewOperatorTasks(context: PlacementStageContext, snapshot: ClusterSnapshot): PlannedOperatorTasks {
  const beginning: PlannedOperatorTasks = {
    overrides: withFailedHaltsUndone(context.state, snapshot.clusterState.orders),
    tasks: [],
  };
  for (const task of Object.values(context.state.tasks)) {
    if (task.answer !== null || task.begun) continue;
    const clusterState = { ...snapshot.clusterState, orders: beginning.overrides };
    // Check the names again, because the configuration may have changed since the request was made.
    const refused = unknownNameInRequest(context.env.cluster, task.request);
    const planned =
      refused === null
        ? planRequest({ ...snapshot, clusterState }, task)
        : ({ code: 'unknown-name', refused } as const);
    if ('refused' in planned) {
      finish(context, task, { ok: false, code: planned.code, text: planned.refused });
    } else if ('done' in planned) {
      finish(context, task, { ok: true, text: planned.done });
    } else if (task.request.dryRun === true) {
      const { text, targets } = planned.plan;
      finish(context, task, {
        ok: true,
        text: [`dry run: ${text}`, ...describeMissingListeners(snapshot, task, planned.plan)].join('\n'),
        data: { dryRun: true, targets, ...packageStopsAndStartsInPlan(snapshot, task.request, planned.plan) },
      });
    } else if (planned.plan.fence !== undefined && refusedFence(context, planned.plan.fence, task)) {
      continue;
    } else {
      const { text, targets, awaits = [], overrides } = planned.plan;
      Object.assign(task, { text, targets, awaits });
      const warnings = describeMissingListeners(snapshot, task, planned.plan);
      if (warnings.length > 0) task.listenerWarnings = warnings;
      noteSourceObstacle(snapshot, task);
      for (const [name, { to }] of Object.entries(targets)) context.state.requestedNodes[name] = to;
      beginning.overrides = overrides;
      beginning.tasks.push(task);
    }
  }
  return beginning;
}

/**
 * Has the membership stage confirm or undo the fencing. Returns true if it refused, in which case the task has been
 * answered.
 */
function refusedFence(
  context: PlacementStageContext,
  { does, node }: NonNullable<RequestPlan['fence']>,
  task: OperatorRequestTask,
): boolean {
  const act = does === 'vouch' ? membership.confirmNodePoweredOff : membership.unfenceNode;
  const refused = act(context.env, context.membership, context.now, node, context.out);
  if (refused !== null) finish(context, task, { ok: false, code: 'wrong-state', text: refused });
  return refused !== null;
}

/** Resets the tasks after their cluster state change was refused, so that they are planned again with the next change. */
export function resetTasksForReplanning({ state }: PlacementStageContext, { tasks }: PlannedOperatorTasks): void {
  for (const { targets } of tasks) for (const name of Object.keys(targets)) delete state.requestedNodes[name];
}

/** Answers the tasks that are complete, have timed out, or whose target node is no longer eligible. */
export function answerFinishedOperatorTasks(context: PlacementStageContext, snapshot: ClusterSnapshot): void {
  for (const task of Object.values(context.state.tasks)) {
    if (task.answer !== null || !task.begun) continue;
    noteFailedMoves(snapshot, task);
    const open = task.arrivedAt === undefined && !task.failedMoves ? unmetRequestConditions(snapshot, task) : [];
    if (open.length === 0) {
      answerOnceVerified(context, snapshot, task);
      continue;
    }
    const lost = uncleanAmong(snapshot, task) ?? lostTarget(snapshot, task);
    const locked = lockedMeanwhile(context, snapshot, task);
    if (lost !== null) {
      finish(context, task, { ok: false, code: 'failed', text: lost });
    } else if (locked !== null) {
      finish(context, task, { ok: false, code: locked.code, text: locked.refused });
    } else if (context.now - task.since >= taskTimeoutMs(context, task)) {
      finish(context, task, {
        ok: false,
        code: 'timeout',
        text: `the command did not complete within ${taskTimeoutMs(context, task) / 1000} s: ${open.join('; ')}`,
      });
    }
  }
}

function answerOnceVerified(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  task: OperatorRequestTask,
): void {
  const { env, now } = context;
  releaseRequestedNodes(context, task);
  task.arrivedAt ??= now;
  const { isComplete, failures, warnings } = verifyMoves(snapshot, task);
  if (!isComplete && now - task.arrivedAt < verificationTimeoutMs(env.cluster.packages, task.request)) return;
  if (failures.length > 0) {
    finish(context, task, { ok: false, code: 'failed', text: failures.join('\n') });
  } else {
    finish(context, task, {
      ok: true,
      text: [doneText(task), ...describeUnrelayedMoves(context, task), ...warnings].join('\n'),
      data: { targets: task.targets },
    });
  }
}

/** Lets the task's packages move again. After their arrival, a requested node belongs to a later task. */
function releaseRequestedNodes({ state }: PlacementStageContext, { targets, arrivedAt }: OperatorRequestTask): void {
  if (arrivedAt === undefined) for (const name of Object.keys(targets)) delete state.requestedNodes[name];
}

function doneText({ targets, text, late = [], listenerWarnings = [] }: OperatorRequestTask): string {
  const moved = Object.entries(targets).map(([name, { to }]) => `${name} is running on ${to}`);
  return [moved.length === 0 ? text : moved.join(', '), ...late, ...listenerWarnings].join('\n');
}

/** Describes an affected package that failed to stop completely, so that the operator is not kept waiting for it. */
function uncleanAmong(snapshot: ClusterSnapshot, { request, targets, awaits }: OperatorRequestTask): string | null {
  const all = request.ask === 'cluster-halt' ? snapshot.packages.map(({ name }) => name) : [];
  const names = [...all, ...Object.keys(targets), ...awaits, ...('package' in request ? [request.package] : [])];
  return names.flatMap((name) => findIncompleteStop(snapshot, name) ?? []).map(snapshot.wording.reason)[0] ?? null;
}

/**
 * Returns a refusal if an operator set a lock while the move was waiting for the warned programs to get ready. A lock
 * applies until the move has begun.
 */
function lockedMeanwhile(
  { state }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  task: OperatorRequestTask,
): Refusal | null {
  const isWaiting = Object.keys(task.targets).some((name) => (state.warnings?.[name]?.awaited.length ?? 0) > 0);
  return isWaiting ? lockOrMaintenanceRefusal(snapshot, task) : null;
}

function lostTarget(snapshot: ClusterSnapshot, { targets }: OperatorRequestTask): string | null {
  const { placements, orders: overrides } = snapshot.clusterState;
  for (const [name, { to }] of Object.entries(targets)) {
    const candidate = findPackage(snapshot, name);
    if (candidate === undefined) continue;
    if (mustDisableFailedPackage(snapshot, name)) return snapshot.wording.reason(whyDisabledByFailure(snapshot, name));
    if (placements[name]?.node === to) {
      const failed = whyPackageWillNotRun(snapshot, name, to);
      if (failed !== null) return `${name} could not start on ${to}: ${snapshot.wording.reason(failed)}`;
      continue;
    }
    const view = snapshotForRequestedMove(snapshot, name);
    const blocker = findBlocker({ snapshot: view, overrides, placements, candidate }, to, { byOperator: true });
    if (blocker !== null) return `${name} can no longer move to ${to}: ${snapshot.wording.reason(blocker)}`;
  }
  return null;
}

/** Returns the time at which the first stored answer expires, or `FAR_FUTURE` if there is none. */
export function nextStoredTaskAnswerExpiry({ tasks }: PlacementStageContext['state']): Ms {
  let at = FAR_FUTURE;
  for (const key in tasks) {
    if (tasks[key]!.answer !== null) at = Math.min(at, tasks[key]!.answeredAt + ANSWER_RETENTION_MS);
  }
  return at;
}

/** Fails the tasks that could not even be started in time, and discards expired answers. */
export function expireTasks(context: PlacementStageContext): void {
  const { state, now } = context;
  for (const [key, task] of Object.entries(state.tasks)) {
    const extraMs =
      task.arrivedAt === undefined ? 0 : verificationTimeoutMs(context.env.cluster.packages, task.request);
    if (task.answer !== null && now - task.answeredAt >= ANSWER_RETENTION_MS) {
      delete state.tasks[key];
    } else if (task.answer === null && now - task.since >= taskTimeoutMs(context, task) + extraMs + 500) {
      finish(context, task, {
        ok: false,
        code: 'no-quorum',
        text: 'the cluster state could not be updated in time, so the cluster may have lost its quorum. Run: baton status',
        why: 'no-quorum',
      });
    }
  }
}

function finish(context: PlacementStageContext, task: OperatorRequestTask, answer: OperatorAnswer): void {
  task.answer = answer;
  task.answeredAt = context.now;
  releaseRequestedNodes(context, task);
  const { ask, dryRun } = task.request;
  if (dryRun !== true) {
    const evidence = { asked: task.node, done: answer.ok, text: answer.text, tookMs: context.now - task.since };
    logEvent(context, {
      event: 'operator',
      cause: ask,
      ...aboutOf(task),
      evidence: { ...evidence, ...authorOf(task.request) },
    });
  }
  for (const [key, known] of Object.entries(context.state.tasks)) {
    if (known === task) sendTaskResponse(context, key, task);
  }
}

function aboutOf({ request }: OperatorRequestTask): { package?: string; peer?: string } {
  if ('package' in request) return { package: request.package };
  return 'node' in request ? { peer: request.node } : {};
}

/** Sends the task's answer to the node that forwarded the request, unless that is this node. */
export function sendTaskResponse(
  context: PlacementStageContext,
  key: string,
  { node, answer }: OperatorRequestTask,
): void {
  if (answer === null || node === context.env.self.name) return;
  const [, incarnation = '', id] = key.split('/');
  const part = { kind: PART_KIND.outcome, bytes: encodeForwardedResponse({ id: Number(id), incarnation, answer }) };
  health.sendToPeer(context.env, context.health, context.now, node, [part], context.out);
}
