/** What status and journal say of the membership. */
import type { Ms } from '../input.js';
import type { MembershipStatus } from '../status.js';
import type { World } from '../world.js';
import { clearAlarm, raiseAlarm } from './alarm.js';
import { ARBITER, showVersion, type Document } from './document.js';
import { isPatient } from './election.js';
import { fencesOf } from './fence.js';
import { noteLapse, reviewFitness } from './fitness.js';
import { missingFounders } from './formation.js';
import { formerCluster, type FormerCluster } from './former.js';
import { leaseEndOf } from './lease.js';
import { majorityLeaseEnd } from './post.js';
import { isQuorum, isVoter, namesOf } from './quorum.js';
import {
  NEVER,
  others,
  selfVoter,
  versionOf,
  type ArbiterState,
  type MembershipState,
  type VoterKey,
  type Context,
  type Moment,
} from './state.js';

const ALONE =
  'waits for an operator: it decided alone under quorum: none; on the node that served last: baton cluster run --force';

/** Whom this node takes for coordinator; null: none is heard. */
export function presentCoordinator({ world, state, now }: Moment): string | null {
  if (state.post.role === 'coordinator') return world.self.name;
  const { coordinator, coordinatorHeardAt } = state;
  return now - coordinatorHeardAt < world.cluster.timing.nodeTimeoutMs ? coordinator : null;
}

/** Is there a coordinator with a majority, as far as this node knows? */
export function hasQuorum(context: Moment): boolean {
  const { world, state, now } = context;
  const { post } = state;
  if (post.role === 'coordinator') return now < majorityLeaseEnd(world, state, post);
  return presentCoordinator(context) !== null && (state.append !== null || state.kind === 'solo');
}

/** What it waits for, in words; undefined: for nothing. */
export function waitingFor(context: Moment): string | undefined {
  const { world, state, now } = context;
  if (state.kind === 'off' || hasQuorum(context)) return undefined;
  const { document } = state.record;
  if (state.alarms['state-not-stored'] !== undefined) return 'waits for room in the state directory';
  if (state.kind === 'solo')
    return `waits until ${others(world).join(', ')} is heard, or surely silent, and a target answers`;
  if (document === null) return waitingToForm(context);
  if (document.alone === true) return ALONE;
  const missing = absentVoters(world, state, document);
  const names = missing.map(voterName).join(', ');
  if (isPatient(context, document)) {
    const seconds = Math.ceil((state.patientUntil - now) / 1000);
    return `waits ${seconds} s for ${missing.filter((name) => name !== ARBITER).join(', ')} to appear`;
  }
  if (isQuorum(document.voters, allBut(missing))) return 'waits for the election';
  const areBack = missing.every((name) => name === world.self.name || state.peers[name]?.health === 'alive');
  if (areBack)
    return `waits for ${names}, back without the former state (if that is lost for good: baton cluster run --force)`;
  // Who is not among the voters cannot tell what they have decided since.
  if (isVoter(document.voters, selfVoter(context))) return `waits for ${names}`;
  return `waits for ${names}: only ${names} ${missing.length > 1 ? 'have' : 'has'} the newest document`;
}

function allBut(names: readonly string[]): (voter: VoterKey) => boolean {
  return (voter) => !names.includes(voter.slice(0, voter.lastIndexOf('/')));
}

/** Is that node one too many to lose now, as far as is known here? Not where the cluster file has no third voter anyway. */
export function isIndispensable(world: World, state: MembershipState, node: string): boolean {
  const { document } = state.record;
  const { nodes } = world.cluster;
  if (state.kind !== 'voting' || document === null || nodes.length + (state.arbiter === null ? 0 : 1) < 3) return false;
  return !isQuorum(document.voters, allBut([...absentVoters(world, state, document), node]));
}

/** As people call it. */
export function voterName(name: string): string {
  return name === ARBITER ? 'the arbiter' : name;
}

function waitingToForm(context: Moment): string {
  const { world, state } = context;
  const { arbiter } = state;
  const absent = others(world).filter((name) => {
    const { health, standing } = state.peers[name] ?? {};
    return health !== 'alive' || !standing;
  });
  if (absent.length > 0) return `waits for ${absent.join(', ')}`;
  if (missingFounders(context).length > 0) return 'waits for a coordinator';
  if (arbiter !== null && !arbiter.missing && arbiter.seen === null) return 'waits for the arbiter';
  const former = formerCluster(context);
  if (former !== null) return `waits until the arbiter is cleared of a former cluster (${former.command})`;
  return 'waits for the cluster to be formed';
}

/** Voters that are not heard, or are others than the document has; of a joint document both the new and the former ones. */
function absentVoters(world: World, state: MembershipState, { voters }: Document): string[] {
  const absent = [...voters.next, ...(voters.previous ?? [])]
    .filter(({ name, storageId }) => {
      if (name === ARBITER) return state.arbiter?.seen?.record.storageId !== storageId || !isArbiterReached(state);
      if (name === world.self.name) return storageId !== state.record.storageId;
      const { health, standing } = state.peers[name] ?? {};
      return health !== 'alive' || standing?.storageId !== storageId;
    })
    .map(({ name }) => name);
  return [...new Set(absent)];
}

/** Its last question was answered, or is not overdue yet. */
function isArbiterReached({ arbiter }: MembershipState): boolean {
  return arbiter !== null && arbiter.missed === 0 && arbiter.answeredAt !== NEVER;
}

/** Journal lines of what has changed since the last step, and alarms that follow from the state. */
export function report(context: Context): void {
  const { state, now, out } = context;
  const { told } = state;
  const { role } = state.post;
  if (role !== told.role) {
    const evidence = { term: state.record.term, version: showVersion(versionOf(state.record)) };
    const cause = role === 'coordinator' ? 'elected' : role === 'follower' ? 'follows' : 'no-coordinator';
    out.push({ kind: 'journal', entry: { at: now, event: 'role', from: told.role, to: role, cause, evidence } });
    told.role = role;
  }
  const coordinator = presentCoordinator(context);
  if (coordinator !== told.coordinator) {
    const ends = {
      ...(told.coordinator !== null && { from: told.coordinator }),
      ...(coordinator !== null && { to: coordinator }),
    };
    const cause = coordinator === null ? 'silent' : 'heard';
    const evidence = { term: state.record.term };
    out.push({ kind: 'journal', entry: { at: now, event: 'coordinator', ...ends, cause, evidence } });
    told.coordinator = coordinator;
  }
  const hasLease = leaseEndOf(context) !== null;
  if (hasLease !== told.lease) {
    const [from, to] = hasLease ? ['over', 'valid'] : ['valid', 'over'];
    const cause = hasLease ? 'granted' : 'not-renewed';
    const evidence = { end: state.lease.end, term: state.lease.term };
    out.push({ kind: 'journal', entry: { at: now, event: 'lease', from, to, cause, evidence } });
    told.lease = hasLease;
    if (!hasLease) noteLapse(context);
  }
  reportVoters(context);
  reviewFitness(context);
  reviewAlarms(context);
}

/** A change of voters, as this node learns of it; the coordinator knows why. */
function reportVoters({ state, now, out }: Context): void {
  const {
    record: { document },
    post,
    told,
  } = state;
  if (document === null || document.voters === told.voters) return;
  const from = told.voters === null ? null : votersText(told.voters);
  const to = votersText(document.voters);
  told.voters = document.voters;
  if (from === null || from === to) return;
  const cause = document.voters.previous === undefined ? 'final' : 'joint';
  const why = post.role === 'coordinator' && cause === 'joint' ? { why: whyText(post.why) } : {};
  const evidence = { version: showVersion(document.version), ...why };
  out.push({
    kind: 'journal',
    entry: { at: now, event: 'voters', from, to, cause, evidence },
  });
}

function whyText(why: Record<string, string>): string[] {
  return Object.entries(why).map(([name, cause]) => `${voterName(name)} ${cause}`);
}

function votersText({ next, previous }: Document['voters']): string {
  const names = namesOf(next).map(voterName).join(', ');
  return previous === undefined ? names : `${names} with ${namesOf(previous).map(voterName).join(', ')}`;
}

function reviewAlarms(context: Context): void {
  const { world, state, now, out } = context;
  const { arbiter, record } = state;
  const waiting = waitingFor(context);
  if (waiting === undefined) clearAlarm(state, 'no-quorum', now, out);
  else if (now >= state.quorumMissedAt + world.cluster.timing.nodeTimeoutMs)
    raiseAlarm(state, 'no-quorum', `no coordinator with a majority: ${waiting}`, now, out);
  if (waiting === undefined) state.quorumMissedAt = now;
  if (arbiter !== null) {
    alarmOfSilence(context, arbiter);
    const listed = record.document?.voters.next.find(({ name }) => name === ARBITER);
    const seen = arbiter.seen?.record.storageId;
    const isLost = listed !== undefined && (arbiter.missing || (seen !== undefined && seen !== listed.storageId));
    if (!isLost) arbiter.lostSince = now;
    // Seen twice: what was read before the cluster was formed is out of date.
    if (isLost && now - arbiter.lostSince >= world.cluster.timing.nodeTimeoutMs)
      raiseAlarm(
        state,
        'arbiter-lost',
        'the arbiter lost its data: it has no vote until the coordinator has taken it in anew',
        now,
        out,
      );
    else if (!isLost && seen !== undefined) clearAlarm(state, 'arbiter-lost', now, out);
  }
  const self = record.document?.voters.next.find(({ name }) => name === world.self.name);
  if (self !== undefined && self.storageId !== record.storageId) {
    const text =
      'the state of this node was lost: it serves, but has no vote until the coordinator has taken it in anew';
    raiseAlarm(state, 'state-lost', text, now, out);
  } else clearAlarm(state, 'state-lost', now, out);
}

/** Questions came to nothing: the disk is another's, or nobody knows why. */
function alarmOfSilence(context: Context, arbiter: ArbiterState): void {
  const { world, state, now, out } = context;
  const { missed, trouble } = arbiter;
  const isBack = missed > 0 && trouble?.why === 'stale' && arbiter.disk === null;
  const key = `/baton/${world.cluster.name}/voter`;
  const text = `the arbiter was restored from an older backup, ${trouble?.text ?? ''}: it has no vote; do: etcdctl del ${key}`;
  if (isBack) return raiseAlarm(state, 'arbiter-restored', text, now, out);
  clearAlarm(state, 'arbiter-restored', now, out);
  const isForeign = trouble?.why === 'foreign' || trouble?.why === 'unprepared';
  const former = formerCluster(context);
  if (missed > 0 && isForeign) raiseAlarm(state, 'arbiter-foreign', `no arbiter there: ${trouble.text}`, now, out);
  else if (former !== null) raiseAlarm(state, 'arbiter-foreign', formerText(former), now, out);
  else clearAlarm(state, 'arbiter-foreign', now, out);
  const silence = isForeign ? null : silenceOf(arbiter);
  if (silence !== null) raiseAlarm(state, 'arbiter-unreachable', silence, now, out);
  else if (missed === 0 || isForeign) clearAlarm(state, 'arbiter-unreachable', now, out);
}

function formerText({ nodes, command }: FormerCluster): string {
  return `the arbiter still has a former cluster of this name (${nodes.join(', ')}); if that is gone for good: ${command}`;
}

/**
 * Why nothing of it counts: three questions came to nothing, or two writes where reads succeed. Null: it does. While nobody
 * knows why it takes twice as many: the log has the first words alone, and they are to name the cause.
 */
function silenceOf({ missed, trouble, lostWrites, failure }: ArbiterState): string | null {
  if (missed >= 3 && trouble !== null) return `no word of the arbiter: ${trouble.text}`;
  if (missed >= 6) return 'the arbiter does not answer';
  return lostWrites >= 2 ? `the arbiter takes no vote: ${failure}` : null;
}

/** When something of this changes by time alone. */
export function reportMoments({ world, state }: Moment): Ms[] {
  const { nodeTimeoutMs } = world.cluster.timing;
  return [state.coordinatorHeardAt + nodeTimeoutMs, state.lease.end, state.quorumMissedAt + nodeTimeoutMs];
}

export function account(context: Moment): MembershipStatus | null {
  const { state, now } = context;
  if (state.kind === 'off') return null;
  const { post, record, arbiter } = state;
  const end = leaseEndOf(context);
  const waiting = waitingFor(context);
  return {
    coordinator: presentCoordinator(context),
    role: post.role,
    term: record.term,
    quorum: hasQuorum(context),
    ...(waiting !== undefined && { waiting }),
    version: showVersion(versionOf(record)),
    committed: committedText(state),
    voters: namesOf(record.document?.voters.next ?? []),
    ...(record.document?.voters.previous !== undefined && { previousVoters: namesOf(record.document.voters.previous) }),
    hasVote: state.kind === 'solo' || (record.document !== null && isVoter(record.document.voters, selfVoter(context))),
    fences: fencesOf(context),
    leaseLeftMs: end === null ? null : end - now,
    ...(arbiter !== null && {
      arbiter: {
        reachable: isArbiterReached(state),
        agoMs: arbiter.answeredAt === NEVER ? null : now - arbiter.answeredAt,
        kind: arbiter.disk === null ? 'etcd' : 'disk',
        ...(arbiter.missed > 0 && arbiter.trouble !== null && { trouble: arbiter.trouble.text }),
      },
    }),
  };
}

function committedText({ post, lease }: MembershipState): string | null {
  const version = post.role === 'coordinator' ? post.committed : lease.committed;
  return version.term < 0 ? null : showVersion(version);
}
