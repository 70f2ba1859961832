/**
 * `quorum: none`: of two nodes each is a quorum of itself.
 *
 * A document has one voter, the coordinator that wrote it, so that commit, lease and grants are those of every cluster.
 * What is different is who becomes coordinator: while the two hear each other, the one with the newer document; a node
 * that hears its peer no more, and reaches a target, by itself. Terms of the first node of the file are even, those of
 * the second odd, so that two coordinators never share one, and no epoch is ever made twice.
 */
import { isSecond, livesUnheard, reachesTarget, seesNoTarget } from '../health/monitor.js';
import type { HealthState } from '../health/state.js';
import type { Ms } from '../input.js';
import { clearAlarm, raiseAlarm } from './alarm.js';
import { grantedOverMs } from './cluster-file.js';
import { takePost } from './coordinator.js';
import { compareVersions, type Document } from './document.js';
import { change, isSynced } from './durable.js';
import { turnMs } from './fence.js';
import { firstDocument } from './formation.js';
import { becomeFollower, followTerm } from './post.js';
import {
  between,
  NEVER,
  others,
  promiseMs,
  selfVoter,
  versionOf,
  type MembershipState,
  type Context,
  type Moment,
} from './state.js';

/** What the clock and the peer's words ask for. Peers' silence is judged only if `judges`. */
export function goSolo(context: Context, health: HealthState, judges: boolean): void {
  const { world, state, now, out } = context;
  const peer = peerOf(context);
  const hears = peer?.health === 'alive' && peer.standing !== null;
  const rival = hears && peer.standing?.role === 'coordinator' ? peer.standing : null;
  if (state.post.role === 'coordinator') {
    if (rival !== null) {
      raiseAlarm(state, 'dual', 'both nodes were coordinator at once: each may have served', now, out);
      // The lower term yields; the other's next append, or its answer to ours, says the same.
      if (rival.term > state.record.term) followTerm(context, rival.term);
      // One that goes on all the same hears nothing of this node.
      else if (now - state.alarms['dual']!.since >= world.cluster.timing.nodeTimeoutMs) becomeFollower(context);
    } else if (!hears && (reachesTarget(world, health) === false || givesWay(context, health))) becomeFollower(context);
    else clearAlarm(state, 'dual', now, out);
    return;
  }
  if (state.coordinator !== null || !hears) clearAlarm(state, 'dual', now, out);
  if (!judges || !isSynced(state) || rival !== null || isSecond(health)) return;
  if (hears ? standsBeside(context) : standsAlone(context, health)) rule(context);
}

function peerOf({ world, state }: Moment): MembershipState['peers'][string] | undefined {
  return state.peers[others(world)[0] ?? ''];
}

/** The peer is there, and neither coordinates: the newer document, then the lower name, goes first. */
function standsBeside(context: Moment): boolean {
  const { world, state, now } = context;
  if (now < state.electAt) return false;
  const standing = peerOf(context)!.standing!;
  const order = compareVersions(versionOf(state.record), standing.version);
  const isFirst = order > 0 || (order === 0 && world.self.name < others(world)[0]!);
  const waited = now - state.heardAt >= 5 * promiseMs(world);
  state.electAt = now + between(world, 0.6, 1.5) * promiseMs(world);
  return isFirst || waited;
}

/** When the peer has been silent, under whatever cluster file, for so long that every lease it had or gave is over. */
export function aloneAt(context: Moment): Ms {
  const { world, state } = context;
  const { nodeTimeoutMs } = world.cluster.timing;
  const peer = peerOf(context);
  const { otherFileAt = NEVER, health } = peer ?? {};
  // One that has nothing to say of itself has nothing on its disk: it leads nobody, however long it is heard.
  const heardAt = (health === 'alive' && peer?.standing === null ? peer.aliveAt : peer?.heardAt) ?? NEVER;
  // One that is heard under another cluster file counts for nothing, but it may serve.
  const strangeUntil = otherFileAt + nodeTimeoutMs;
  if (health === 'left') return Math.max(state.startedAt, strangeUntil);
  const silentAt = Math.max(heardAt, state.startedAt) + nodeTimeoutMs;
  const overAt = Math.max(silentAt, strangeUntil, state.answeredAt + grantedOverMs(world, state.record.document));
  return overAt + turnMs(world, state, others(world)[0] ?? '');
}

/** A node that reaches no target does not know whether it or its peer is alone. */
function standsAlone(context: Moment, health: HealthState): boolean {
  const { world, now } = context;
  return now >= aloneAt(context) && reachesTarget(world, health, now) !== false && !givesWay(context, health);
}

/**
 * The peer is not heard, and yet it is there: its polling frames come, so something keeps heartbeats out, and alone two would
 * serve. Whoever leads goes on, as far as both know who does; else the first node of the file. Not for a peer that could not
 * serve all that this node can.
 */
function givesWay(context: Moment, health: HealthState): boolean {
  const { world, state, now } = context;
  const [name = ''] = others(world);
  if (!livesUnheard(world, health, name, now) || seesNoTarget(health, name)) return false;
  const { packages, nodes } = world.cluster;
  const only = (one: string, other: string): boolean =>
    packages.some((it) => it.nodes.includes(one) && !it.nodes.includes(other));
  const [mine, its] = [only(world.self.name, name), only(name, world.self.name)];
  if (mine !== its) return its;
  // Where each has a package of its own, one of these stays dark: better than another that is served twice.
  if (mine && !packages.some((it) => it.nodes.length > 1)) return false;
  const { post } = state;
  const peer = peerOf(context);
  // What was known of an earlier run of its daemon tells nothing of this one. Of this run the last word counts, for both: whoever
  // made itself coordinator since, as all was silent, does not know whether the other still is.
  if (peer?.standing?.role === 'coordinator') return true;
  if (post.role === 'coordinator' && peer && post.answered[name]?.incarnation === peer.incarnation) return false;
  return nodes[0]?.name === name;
}

/** Takes the next own term and everything. */
function rule(context: Context): void {
  const { world, state } = context;
  const index = Math.max(
    0,
    world.cluster.nodes.findIndex(({ name }) => name === world.self.name),
  );
  const seen = Math.max(state.record.term, peerOf(context)?.standing?.term ?? 0);
  const term = seen + 1 + ((seen + 1 + index) % 2);
  const self = selfVoter(context);
  const document: Document = state.record.document ?? firstDocument(world, { term: 0, revision: 0 }, [self]);
  change(context, { term, votedFor: self });
  // A coordinator that was heard at r had sent that beat before: its own lease is over when T(L) has passed since.
  const { heardAt, otherFileAt } = peerOf(context) ?? { heardAt: NEVER, otherFileAt: NEVER };
  const newest = Math.max(state.answeredAt, heardAt, otherFileAt);
  takePost(context, newest + grantedOverMs(world, document), {
    ...document,
    voters: { next: [self] },
    alone: true,
  });
}
