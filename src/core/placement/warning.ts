/**
 * The coordinator holds a planned move back until the listeners on all nodes are ready for it, or their time is over. A move takes
 * milliseconds, so a program that learnt of it from the status would always be late. Nothing waits where there is no listener, and
 * nothing ever waits while the package is out of service.
 *
 *   verdict: it leaves ──warning──▶ listeners ──ready──▶ the move ──it runs there──▶ over
 */
import type { Package } from '../config/cluster.js';
import type { WarningWord } from '../frame/warning.js';
import type { Ms } from '../input.js';
import { showVersion } from '../membership/document.js';
import { MOVE_ORDERS, type MoveOrder } from '../request.js';
import { netsWithout } from './candidate.js';
import { checkFailure } from './checked.js';
import { failureWherePlaced, uncleanWherePlaced } from './failed-programs.js';
import { groupOf, inOrder } from './group.js';
import { listeningTo, say } from './listeners.js';
import { isUp } from './order.js';
import type { Holding } from './picture.js';
import type { Decided } from './placement.js';
import type { Context, Picture, Task, Warning } from './state.js';
import { taskMs } from './task.js';
import type { Cause, Verdict } from './verdict.js';

/** A daemon that stops waits 5 s for its packages to go. */
const BEFORE_STOP_MAX_MS: Ms = 3000;
/** Beyond a listener's own time: room for a warning and an answer that are lost once. */
const SLACK_HEARTBEATS = 2;

type Way = Pick<Warning, 'order' | 'from' | 'to'>;

/** Warns of the moves that these verdicts begin. Returns the packages that have to wait. */
export function holdBack(context: Context, picture: Picture, decided: Decided, holding: Holding): Set<string> {
  const { state } = context;
  const held = new Set<string>();
  if (state.listeners === undefined) return held;
  const ways = plannedWays(context, picture, decided);
  for (const one of picture.packages) {
    const { name } = one;
    const warning = state.warnings?.[name] ?? warn(context, picture, one, ways);
    if (warning === null) continue;
    if (isAsWarned(picture, name, warning) && (stays(decided.verdicts[name]!, warning.from) || isStuck(picture, one))) {
      end(context, name, false, null);
      continue;
    }
    cutShort(context, picture, warning, ways);
    takeAnswers(context, picture, name, warning);
    if (warning.awaited.length === 0) continue;
    holding.dueAt = Math.min(holding.dueAt, warning.until);
    for (const member of warning.group) held.add(member);
  }
  return held;
}

/** A daemon that stops has little time, and what is out of service has none. */
function cutShort({ now }: Context, picture: Picture, warning: Warning, ways: Map<string, Way>): void {
  if (warning.awaited.length === 0) return;
  if (picture.nodes[warning.from]?.leaving) warning.until = Math.min(warning.until, now + BEFORE_STOP_MAX_MS);
  if (warning.group.every((name) => ways.has(name))) return;
  warning.awaited = [];
  warning.isOvertaken = true;
}

/** What depends on it is halted first, and a halt that has failed waits for an operator. */
function isStuck(picture: Picture, one: Package): boolean {
  return groupOf(picture.packages, one).some(({ name }) => uncleanWherePlaced(picture, name) !== null);
}

/** Ends the warnings whose packages have arrived, and repeats the others. */
export function followWarnings(context: Context, picture: Picture): void {
  const { world, state, now } = context;
  for (const [name, warning] of Object.entries(state.warnings ?? {})) {
    const node = picture.document.placements[name]?.node ?? null;
    const hasLeft = !isAsWarned(picture, name, warning);
    const latestMs = taskMs(context, { request: { ask: 'package-move', package: name } });
    if (hasLeft && node !== null && isUp(picture, name, node))
      end(context, name, true, node === warning.to && !warning.isOvertaken ? node : null);
    else if (hasLeft && now - warning.until >= latestMs) end(context, name, true, null);
    else if (now - warning.saidAt >= world.cluster.timing.heartbeatMs) repeat(context, name, warning);
  }
}

/** Those that are in service and are to leave their node by plan, with what depends on them. */
function plannedWays(context: Context, picture: Picture, { verdicts }: Decided): Map<string, Way> {
  const ways = new Map<string, Way>();
  for (const one of inOrder(picture.packages)) {
    const from = picture.document.placements[one.name]?.node ?? null;
    if (from === null || !isInService(picture, one, from) || isStuck(picture, one)) continue;
    const verdict = verdicts[one.name]!;
    const to = verdict.to === 'node' ? verdict.node : null;
    const order = stays(verdict, from) ? null : orderOf(context, one.name, verdict.cause);
    const way = order === null ? one.dependsOn.flatMap((other) => ways.get(other) ?? [])[0] : { order, from, to };
    if (way !== undefined) ways.set(one.name, way);
  }
  return ways;
}

function stays(verdict: Verdict, node: string): boolean {
  return verdict.to === 'as-is' || (verdict.to === 'node' && verdict.node === node);
}

/** Nothing is known against it. That its node says `running` is not asked for: a daemon that has just restarted does not yet. */
function isInService(picture: Picture, one: Package, node: string): boolean {
  const there = picture.nodes[node];
  if (there === undefined || picture.document.placements[one.name]?.state !== 'run') return false;
  if (!there.isRestarting && (there.health !== 'alive' || !there.answers)) return false;
  if (failureWherePlaced(picture, one.name) !== undefined || checkFailure(picture, one, node) !== null) return false;
  return netsWithout(picture, one, node, false).length === 0;
}

/** Null: a move for that cause waits for nobody. */
function orderOf(context: Context, name: string, cause: Cause): MoveOrder | null {
  if (cause === 'failback') return 'failback';
  if (cause === 'node-halted') return 'node-halt';
  if (cause === 'node-leaving') return 'stop';
  if (cause !== 'operator') return null;
  const asks = tasksOf(context, name).map(({ request }): string => request.ask);
  return MOVE_ORDERS.find((order) => asks.includes(order)) ?? 'package-move';
}

/** Operators' requests that wait for that package. */
function tasksOf({ state }: Context, name: string): Task[] {
  return Object.values(state.tasks).filter(
    ({ answer, targets, awaits }) => answer === null && (name in targets || awaits.includes(name)),
  );
}

/** Is it still placed as it was when the warning was given? */
function isAsWarned({ document }: Picture, name: string, warning: Warning): boolean {
  const placement = document.placements[name];
  return placement?.state === 'run' && showVersion(placement.epoch) === warning.epoch;
}

/** Null: it is not to leave, or nobody listens. */
function warn(context: Context, picture: Picture, one: Package, ways: Map<string, Way>): Warning | null {
  const { world, state, now } = context;
  const { name } = one;
  const way = ways.get(name);
  const listening = listeningTo(context, name);
  if (way === undefined || listening.length === 0) return null;
  const longestMs = Math.max(...listening.map(([, { withinMs }]) => withinMs));
  const waitMs = longestMs + SLACK_HEARTBEATS * world.cluster.timing.heartbeatMs;
  const nodes = listening.map(([node]) => node);
  const warning: Warning = {
    ...way,
    id: `${world.incarnation} ${now}`,
    epoch: showVersion(picture.document.placements[name]!.epoch),
    group: groupOf(picture.packages, one).flatMap((member) => (ways.has(member.name) ? member.name : [])),
    nodes,
    awaited: nodes,
    until: now + waitMs,
    saidAt: now,
  };
  (state.warnings ??= {})[name] = warning;
  repeat(context, name, warning);
  return warning;
}

/** A node that is not alive, or whose listeners have gone, is not waited for. One that is late is named to the operator. */
function takeAnswers(context: Context, picture: Picture, name: string, warning: Warning): void {
  const awaited: string[] = [];
  for (const [node, { withinMs, ready }] of listeningTo(context, name)) {
    if (!warning.awaited.includes(node) || picture.nodes[node]?.health !== 'alive') continue;
    const isReady = ready?.id === warning.id;
    const lateMs = isReady ? ready.lateMs : withinMs;
    if (!isReady && context.now < warning.until) awaited.push(node);
    else if (lateMs !== null)
      for (const task of tasksOf(context, name))
        (task.late ??= []).push(`a program that uses ${name} was not ready within ${lateMs} ms, on ${node}`);
  }
  warning.awaited = awaited;
}

function repeat(context: Context, name: string, warning: Warning): void {
  const { id, order, from, to } = warning;
  warning.saidAt = context.now;
  sayToAll(context, warning, { is: 'warning', package: name, id, order, from, to });
}

function end(context: Context, name: string, done: boolean, to: string | null): void {
  const warnings = context.state.warnings!;
  sayToAll(context, warnings[name]!, { is: 'over', package: name, id: warnings[name]!.id, done, to });
  delete warnings[name];
}

function sayToAll(context: Context, { nodes }: Warning, word: WarningWord): void {
  for (const node of nodes) say(context, node, [word]);
}
