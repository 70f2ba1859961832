/**
 * Programs that want to be warned before a package moves (`whenMoved` of the client). Each node tells the others whether it has such
 * listeners, hands the coordinator's warnings to them, and answers when they are ready. `warning.ts` is the coordinator's side.
 *
 * Any of these words may be lost. So each is repeated while it holds, and forgotten when it stops coming.
 */
import { PART } from '../frame/part.js';
import { decodeWarning, encodeWarning, type WarningWord } from '../frame/warning.js';
import { speak } from '../health/monitor.js';
import { NEVER } from '../health/state.js';
import type { Input, Ms } from '../input.js';
import { drop, type Context, type Listeners, type Listening, type Warned } from './state.js';

const SAY_EACH_MS: Ms = 1000;
/** `listening` counts until so many repeats of it are missing. */
const SAYINGS_MISSED = 3;
/** A warning outlasts an election, after which the next coordinator gives it anew. */
const WARNED_TIMEOUTS = 2;

export function takeListeners(context: Context, input: Input): void {
  const { world, state, now } = context;
  for (const { node, incarnation, parts } of world.heard) {
    for (const { kind, bytes } of parts) if (kind === PART.warning) takePart(context, node, bytes);
    if (state.listeners === undefined || state.listeners.runs[node] === incarnation) continue;
    // A daemon that has just started may coordinate in a moment, and knows of no listener.
    state.listeners.runs[node] = incarnation;
    say(context, node, listeningWords(context));
  }
  if (input.kind === 'listeners-changed') {
    listenersOf(context).own = input.packages;
    sayListening(context);
  } else if (input.kind === 'listeners-ready') {
    takeReady(context, input.warning, input.lateMs);
  } else if (input.kind === 'woke' && state.listeners !== undefined) {
    if (now >= state.listeners.sayAt) sayListening(context);
    forgetWarnings(context);
  }
}

/** Node → its listeners of that package. */
export function listeningTo({ state, now }: Context, name: string): [string, Listening][] {
  return Object.entries(state.listeners?.of[name] ?? {}).filter(([, { until }]) => now < until);
}

/** The longest time for which any listener may hold a move back; 0: there is none. */
export function longestWaitMs(context: Context): Ms {
  const all = context.world.cluster.packages.flatMap(({ name }) => listeningTo(context, name));
  return Math.max(0, ...all.map(([, { withinMs }]) => withinMs));
}

/** To any node, also to this one. */
export function say(context: Context, node: string, words: readonly WarningWord[]): void {
  const { world, health, now, out } = context;
  if (node === world.self.name) for (const word of words) hear(context, node, word);
  else if (words.length > 0) speak(world, health, now, node, words.map(encodeWarning), out);
}

function listenersOf({ state, now }: Context): Listeners {
  return (state.listeners ??= { own: {}, sayAt: now, runs: {}, of: {}, warned: {}, warnings: 0 });
}

function listeningWords(context: Context): WarningWord[] {
  const { own } = listenersOf(context);
  return context.world.cluster.packages
    .filter(({ name }) => Object.hasOwn(own, name))
    .map(({ name }) => ({ is: 'listening', package: name, withinMs: own[name]! }));
}

function sayListening(context: Context): void {
  listenersOf(context).sayAt = context.now + SAY_EACH_MS;
  const words = listeningWords(context);
  for (const { name } of context.world.cluster.nodes) say(context, name, words);
}

function takePart(context: Context, node: string, bytes: Uint8Array): void {
  const { world } = context;
  const word = decodeWarning(bytes);
  if (word !== null && world.cluster.packages.some(({ name }) => name === word.package)) hear(context, node, word);
  else drop(context, 'warning-damaged');
}

function hear(context: Context, node: string, word: WarningWord): void {
  const { world, state, now } = context;
  const { of, warned } = listenersOf(context);
  const nodes = (of[word.package] ??= {});
  switch (word.is) {
    case 'listening': {
      const until = now + SAYINGS_MISSED * (SAY_EACH_MS + world.cluster.timing.heartbeatMs);
      nodes[node] = { ...nodes[node], withinMs: word.withinMs, until };
      return;
    }
    case 'warning':
      return hearWarning(context, node, word);
    case 'ready':
      if (nodes[node] !== undefined) nodes[node].ready = { id: word.id, lateMs: word.lateMs };
      // The move is looked at anew.
      state.rest = null;
      state.lookedAt = NEVER;
      return;
    case 'over': {
      const known = warned[word.package];
      if (known?.id === word.id) end(context, word.package, known, word.done, word.to);
      return;
    }
  }
}

function hearWarning(context: Context, by: string, word: WarningWord & { is: 'warning' }): void {
  const { now, out } = context;
  const { package: name, id, order, from, to } = word;
  const listeners = listenersOf(context);
  const known = listeners.warned[name];
  const way = `${order} ${from} ${to}`;
  // The next coordinator warns of the same move again. The listeners get their time only once.
  if (known !== undefined && (known.id === id || (known.way === way && !known.isOver))) {
    Object.assign(known, { by, id, heardAt: now });
    return answer(context, name, known);
  }
  const warning = ++listeners.warnings;
  listeners.warned[name] = { by, id, way, warning, heardAt: now, ready: null, isOver: false };
  out.push({ kind: 'tell-listeners', package: name, news: { is: 'warning', warning, order, from, to } });
  // After the new one, so that no listener takes the move to be over in between.
  if (known !== undefined) end(context, name, known, false, null);
}

function takeReady(context: Context, warning: number, lateMs: Ms | null): void {
  for (const [name, warned] of Object.entries(listenersOf(context).warned)) {
    if (warned.warning !== warning) continue;
    warned.ready = { lateMs };
    answer(context, name, warned);
  }
}

function answer(context: Context, name: string, { by, id, ready, isOver }: Warned): void {
  if (ready !== null && !isOver) say(context, by, [{ is: 'ready', package: name, id, ...ready }]);
}

function end({ out }: Context, name: string, warned: Warned, done: boolean, to: string | null): void {
  if (warned.isOver) return;
  warned.isOver = true;
  out.push({ kind: 'tell-listeners', package: name, news: { is: 'over', warning: warned.warning, done, to } });
}

/** One that is over is kept as long, so that a copy of it from a slower path is not taken for a new one. */
function forgetWarnings(context: Context): void {
  const { warned } = listenersOf(context);
  for (const [name, one] of Object.entries(warned)) {
    if (context.now - one.heardAt < WARNED_TIMEOUTS * context.world.cluster.timing.nodeTimeoutMs) continue;
    end(context, name, one, false, null);
    delete warned[name];
  }
}
