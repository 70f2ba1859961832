/** Operators' requests at the node that was asked: on to the coordinator, again and again, until there is an answer. */
import { decodeErrand, decodeOutcome, encodeErrand } from '../frame/errand.js';
import { PART } from '../frame/part.js';
import * as health from '../health/monitor.js';
import { FAR, NEVER } from '../health/state.js';
import { livesApart } from '../health/stranger.js';
import type { Ms } from '../input.js';
import * as membership from '../membership/member.js';
import type { OperatorAnswer, ClusterRequest, OperatorRequest } from '../request.js';
import { withSteps } from './dry-run.js';
import { listenersTime, openTask, taskKey, taskMs, tellOutcome, unknownName } from './task.js';
import { drop, type Asked, type Context } from './state.js';

const askedMs = (context: Context, asked: Asked): Ms => taskMs(context, asked) + 1000;
const ASKED_MAX = 32;

function reply({ out }: Context, id: number, answer: OperatorAnswer): void {
  out.push({ kind: 'answer-operator', id, answer });
}

/** Null: other stages answer that one. */
export function clusterRequestOf(request: OperatorRequest): ClusterRequest | null {
  switch (request.ask) {
    case 'link-switch':
    case 'link-lock':
    case 'link-unlock':
    case 'poll-now':
    case 'package-clear':
    case 'agent-report':
    case 'file-plan':
    case 'file-apply':
    case 'file-keep':
      return null;
    default:
      return request;
  }
}

export function ask(context: Context, id: number, request: ClusterRequest): void {
  const { world, state, now } = context;
  const refused = refusal(context, request);
  if (refused !== null) return reply(context, id, { ok: false, text: refused });
  if (request.ask === 'node-fenced' && health.livesUnheard(world, context.health, request.node, now))
    return reply(context, id, { ok: false, text: `${request.node} is not off: its polling frames come in` });
  if (request.ask === 'cluster-run' && request.force === true) {
    const dryRun = request.dryRun === true;
    const rival = rivalOf(context);
    if (rival !== null)
      return reply(context, id, { ok: false, text: `${rival}; or stop batond there, if it is to stay out` });
    const why = membership.force(world, context.membership, now, dryRun, context.out);
    if (why !== null) return reply(context, id, { ok: false, text: why });
    if (dryRun)
      return reply(context, id, { ok: true, text: 'would be done: a cluster of the nodes that are reachable now' });
  }
  const asked: Asked = {
    id,
    request: request.ask === 'cluster-run' ? withoutForce(request) : request,
    at: placesOf(context, request),
    since: now,
    sentAt: NEVER,
    aloneSince: now,
    ...listenersTime(context),
  };
  state.asked.push(asked);
}

/** With others of its kind it may serve what would be given away here. Null: there is none, or it is outnumbered. */
function rivalOf({ world, health: seen, now }: Context): string | null {
  const { nodes } = world.cluster;
  const here = nodes.filter(({ name }) => name === world.self.name || health.peer(seen, name).health === 'alive');
  if (2 * here.length > nodes.length) return null;
  const told = livesApart(Object.values(seen.alarms));
  if (told !== undefined) return told.text;
  // The alarm waits until it is sure why.
  const unheard = nodes.find(({ name }) => name !== world.self.name && health.livesUnheard(world, seen, name, now));
  return unheard === undefined
    ? null
    : `polling frames of ${unheard.name} come in, so it lives, though it is not heard`;
}

function withoutForce({ ask, dryRun }: ClusterRequest & { ask: 'cluster-run' }): ClusterRequest {
  return dryRun === undefined ? { ask } : { ask, dryRun };
}

function placesOf({ membership: met }: Context, request: ClusterRequest): Record<string, string> {
  if (request.ask !== 'package-move') return {};
  const node = membership.document(met)?.placements[request.package]?.node ?? null;
  return node === null ? {} : { [request.package]: node };
}

/** What is wrong with it whoever is coordinator; null: nothing. */
function refusal({ world, state, membership: met }: Context, request: ClusterRequest): string | null {
  if (world.cluster.packages.length === 0) return 'the cluster file has no packages, so there is nothing to steer';
  if (state.asked.length >= ASKED_MAX) return 'too many requests wait for an answer; try again in a moment';
  const older = /lock$|keep$/.test(request.ask) ? membership.olderNodes(world, met) : [];
  if (older.length > 0) return `${older.join(', ')} has a version of baton that does not obey that; upgrade it first`;
  if (request.ask === 'cluster-keep' && (world.cluster.fence !== 'gate' || world.cluster.quorum === 'none'))
    return '--keep-packages needs fence: gate, and a quorum';
  return unknownName(world.cluster, request);
}

/** Requests of other nodes, and answers to this one's. */
export function takeErrands(context: Context): void {
  const { world, state } = context;
  for (const { node, incarnation, parts } of world.heard) {
    for (const { kind, bytes } of parts) {
      if (kind === PART.request) takeErrand(context, node, incarnation, bytes);
      else if (kind === PART.outcome) takeOutcome(context, bytes);
    }
  }
  // Its own need no wire.
  if (!isCoordinator(context)) return;
  for (const { id, request, at } of state.asked) {
    const key = taskKey(world.self.name, world.incarnation, id);
    if (state.tasks[key] === undefined) openTask(context, key, { node: world.self.name, request, at });
  }
}

export function isCoordinator({ world, membership: met }: Context): boolean {
  return membership.coordinator(met) === world.self.name;
}

function takeErrand(context: Context, node: string, incarnation: string, bytes: Uint8Array): void {
  const { world, state } = context;
  const errand = decodeErrand(bytes);
  if (errand === null) return drop(context, 'errand-damaged');
  // It knows another coordinator than we do; it asks again.
  if (!isCoordinator(context)) return drop(context, 'errand-not-coordinator');
  const key = taskKey(node, incarnation, errand.id);
  const known = state.tasks[key];
  if (known !== undefined) return tellOutcome(context, key, known);
  const { request } = errand;
  if (unknownName(world.cluster, request) !== null) return drop(context, 'errand-unknown-name');
  if (!openTask(context, key, { node, request, at: errand.at })) drop(context, 'errand-too-many');
}

function takeOutcome(context: Context, bytes: Uint8Array): void {
  const { world, state } = context;
  const outcome = decodeOutcome(bytes);
  if (outcome === null) return drop(context, 'outcome-damaged');
  const asked = state.asked.find(({ id }) => id === outcome.id);
  // A late copy, or meant for an earlier run.
  if (asked === undefined || outcome.incarnation !== world.incarnation) return drop(context, 'outcome-unasked');
  answer(context, asked, outcome.answer);
}

function answer(context: Context, asked: Asked, said: OperatorAnswer): void {
  context.state.asked = context.state.asked.filter((one) => one !== asked);
  reply(context, asked.id, withSteps(context.world.cluster, said));
}

/** Sends what is due, answers what is done here, gives up what took too long. */
export function pursue(context: Context): void {
  const { world, state, now } = context;
  const coordinator = membership.coordinator(context.membership);
  for (const asked of [...state.asked]) {
    const own = state.tasks[taskKey(world.self.name, world.incarnation, asked.id)]?.answer ?? null;
    if (own !== null) {
      answer(context, asked, own);
      continue;
    }
    asked.aloneSince = coordinator === null ? (asked.aloneSince ?? now) : null;
    if (asked.aloneSince !== null && now - asked.aloneSince >= aloneMs(context))
      answer(context, asked, noQuorum(context));
    else if (now - asked.since >= askedMs(context, asked))
      answer(context, asked, late(askedMs(context, asked), coordinator));
    else if (coordinator !== null && coordinator !== world.self.name) send(context, asked, coordinator);
  }
}

/** So long without a coordinator is more than an election. */
function aloneMs({ world }: Context): Ms {
  return Math.min(5000, 2000 + 2 * world.cluster.timing.nodeTimeoutMs);
}

function noQuorum(context: Context): OperatorAnswer {
  const { world, membership: met, now } = context;
  const waiting = membership.status(world, met, now).membership?.waiting;
  const why = waiting === undefined ? '' : ` (${waiting})`;
  const rival = rivalOf(context);
  const cure =
    rival === null
      ? 'bring back who is missing; baton doctor looks whether they live, and what is to be done if they do not'
      : `mend this first: ${rival}`;
  return {
    ok: false,
    text: `no quorum${why}: nobody may decide now\n${cure}`,
    why: 'no-quorum',
  };
}

function late(withinMs: Ms, coordinator: string | null): OperatorAnswer {
  return { ok: false, text: `no answer from the coordinator ${coordinator ?? ''} within ${withinMs / 1000} s` };
}

function send(context: Context, asked: Asked, coordinator: string): void {
  const { world, now } = context;
  if (now - asked.sentAt < world.cluster.timing.heartbeatMs) return;
  const bytes = encodeErrand({ id: asked.id, request: asked.request, at: asked.at });
  if (bytes === null) return answer(context, asked, { ok: false, text: 'the request is too long' });
  asked.sentAt = now;
  health.speak(world, context.health, now, coordinator, [{ kind: PART.request, bytes }], context.out);
}

/** When `pursue` is due again. What could not be sent, for nobody or only this node is coordinator, waits a heartbeat more. */
export function askedDeadline({ world, state, now }: Context): Ms {
  const { heartbeatMs } = world.cluster.timing;
  const dues = state.asked.map(({ since, sentAt }) => {
    const dueAt = Math.max(since, sentAt) + heartbeatMs;
    return dueAt > now ? dueAt : now + heartbeatMs;
  });
  return Math.min(FAR, ...dues);
}
