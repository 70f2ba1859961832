/**
 * Serves the programs that want to be warned before a package moves (`whenMoved` in the client). Each node tells the
 * others whether it has such listeners, passes the coordinator's warnings to them, and replies when they are ready. The
 * coordinator's side is in `warning.ts`.
 *
 * Any of these messages may be lost, so each is repeated while it applies and expires when it stops arriving.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import { sendToPeer } from '../../health/health.js';
import type { Input } from '../../input.js';
import { decodeMoveWarning, encodeMoveWarning, type MoveWarningMessage } from '../../wire/move-warning.js';
import { PART_KIND } from '../../wire/part.js';
import {
  countDroppedInput,
  type PlacementStageContext,
  type MoveListenersState,
  type NodeMoveListeners,
  type ReceivedMoveWarning,
} from '../state.js';

const REPEAT_INTERVAL_MS: Ms = 1000;
/** A node's `listening` message stays valid until this many repeats of it have been missed. */
const MISSED_REPEATS_MAX = 3;
/**
 * How long a warning stays valid, in multiples of `nodeTimeout`. It outlasts an election, after which the next
 * coordinator repeats it.
 */
const WARNED_TIMEOUTS = 2;

export function handleMoveListenerInput(context: PlacementStageContext, input: Input): void {
  const { env, state, now } = context;
  for (const { node, incarnation, parts } of env.heard) {
    for (const { kind, bytes } of parts) if (kind === PART_KIND.warning) handlePart(context, node, bytes);
    if (state.listeners === undefined || state.listeners.runs[node] === incarnation) continue;
    // Tell a newly started peer daemon immediately which local programs want a warning before a move, because it knows
    // of none and may become coordinator at any moment.
    state.listeners.runs[node] = incarnation;
    sendMoveWarningMessages(context, node, listeningMessages(context));
  }
  if (input.kind === 'listeners-changed') {
    listenersOf(context).own = input.packages;
    announceListeners(context);
  } else if (input.kind === 'listeners-ready') {
    handleListenersReady(context, input.warning, input.lateMs);
  } else if (input.kind === 'woke' && state.listeners !== undefined) {
    if (now >= state.listeners.sayAt) announceListeners(context);
    forgetWarnings(context);
  }
}

/**
 * Returns the nodes that have listeners (programs that want a warning before a move) for the package, each with the
 * state of those listeners.
 */
export function nodesWithMoveListeners(
  { state, now }: PlacementStageContext,
  name: string,
): [string, NodeMoveListeners][] {
  return Object.entries(state.listeners?.of[name] ?? {}).filter(([, { until }]) => now < until);
}

/**
 * Returns the longest time for which any program that wants a warning before a move may delay that move, or 0 if there
 * is no such program.
 */
export function maxMoveDelayByListenersMs(context: PlacementStageContext): Ms {
  const all = context.env.cluster.packages.flatMap(({ name }) => nodesWithMoveListeners(context, name));
  return Math.max(0, ...all.map(([, { withinMs }]) => withinMs));
}

/** Sends the messages to a node, which may be this node itself. */
export function sendMoveWarningMessages(
  context: PlacementStageContext,
  node: string,
  messages: readonly MoveWarningMessage[],
): void {
  const { env, health, now, out } = context;
  if (node === env.self.name) for (const message of messages) handleMessage(context, node, message);
  else if (messages.length > 0) sendToPeer(env, health, now, node, messages.map(encodeMoveWarning), out);
}

function listenersOf({ state, now }: PlacementStageContext): MoveListenersState {
  return (state.listeners ??= { own: {}, sayAt: now, runs: {}, of: {}, warned: {}, warnings: 0 });
}

function listeningMessages(context: PlacementStageContext): MoveWarningMessage[] {
  const { own } = listenersOf(context);
  return context.env.cluster.packages
    .filter(({ name }) => Object.hasOwn(own, name))
    .map(({ name }) => ({ is: 'listening', package: name, withinMs: own[name]! }));
}

function announceListeners(context: PlacementStageContext): void {
  listenersOf(context).sayAt = context.now + REPEAT_INTERVAL_MS;
  const messages = listeningMessages(context);
  for (const { name } of context.env.cluster.nodes) sendMoveWarningMessages(context, name, messages);
}

function handlePart(context: PlacementStageContext, node: string, bytes: Uint8Array): void {
  const { env } = context;
  const message = decodeMoveWarning(bytes);
  if (message !== null && env.cluster.packages.some(({ name }) => name === message.package)) {
    handleMessage(context, node, message);
  } else {
    countDroppedInput(context, 'warning-damaged');
  }
}

function handleMessage(context: PlacementStageContext, node: string, message: MoveWarningMessage): void {
  const { env, state, now } = context;
  const { of, warned } = listenersOf(context);
  const nodes = (of[message.package] ??= {});
  switch (message.is) {
    case 'listening': {
      const until = now + MISSED_REPEATS_MAX * (REPEAT_INTERVAL_MS + env.cluster.timing.heartbeatMs);
      nodes[node] = { ...nodes[node], withinMs: message.withinMs, until };
      return;
    }
    case 'warning':
      return handleWarning(context, node, message);
    case 'ready':
      if (nodes[node] !== undefined) nodes[node].ready = { id: message.id, lateMs: message.lateMs };
      // Force a new evaluation, so that the waiting move can proceed.
      state.lastInputs = null;
      state.lookedAt = NEVER;
      return;
    case 'over': {
      const known = warned[message.package];
      if (known?.id === message.id) endWarning(context, message.package, known, message.done, message.to);
      return;
    }
  }
}

function handleWarning(
  context: PlacementStageContext,
  by: string,
  message: MoveWarningMessage & { is: 'warning' },
): void {
  const { now, out } = context;
  const { package: name, id, order, from, to } = message;
  const listeners = listenersOf(context);
  const known = listeners.warned[name];
  const moveKey = `${order} ${from} ${to}`;
  // Recognize a repeated warning. A new coordinator warns of the same move again, but the warned programs get their
  // time to prepare only once.
  if (known !== undefined && (known.id === id || (known.way === moveKey && !known.isOver))) {
    Object.assign(known, { by, id, heardAt: now });
    return sendReady(context, name, known);
  }
  const warning = ++listeners.warnings;
  listeners.warned[name] = { by, id, way: moveKey, warning, heardAt: now, ready: null, isOver: false };
  out.push({ kind: 'tell-listeners', package: name, news: { is: 'warning', warning, order, from, to } });
  // End the old move warning after announcing the new one, so that no subscribed program considers the move finished in
  // between.
  if (known !== undefined) endWarning(context, name, known, false, null);
}

function handleListenersReady(context: PlacementStageContext, warning: number, lateMs: Ms | null): void {
  for (const [name, warned] of Object.entries(listenersOf(context).warned)) {
    if (warned.warning !== warning) continue;
    warned.ready = { lateMs };
    sendReady(context, name, warned);
  }
}

function sendReady(context: PlacementStageContext, name: string, { by, id, ready, isOver }: ReceivedMoveWarning): void {
  if (ready !== null && !isOver) sendMoveWarningMessages(context, by, [{ is: 'ready', package: name, id, ...ready }]);
}

function endWarning(
  { out }: PlacementStageContext,
  name: string,
  warned: ReceivedMoveWarning,
  done: boolean,
  to: string | null,
): void {
  if (warned.isOver) return;
  warned.isOver = true;
  out.push({ kind: 'tell-listeners', package: name, news: { is: 'over', warning: warned.warning, done, to } });
}

/**
 * Discards expired warnings. A finished warning is kept just as long, so that a duplicate from a slower path is not
 * mistaken for a new one.
 */
function forgetWarnings(context: PlacementStageContext): void {
  const { warned } = listenersOf(context);
  for (const [name, warning] of Object.entries(warned)) {
    if (context.now - warning.heardAt < WARNED_TIMEOUTS * context.env.cluster.timing.nodeTimeoutMs) continue;
    endWarning(context, name, warning, false, null);
    delete warned[name];
  }
}
