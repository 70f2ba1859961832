/** The holder's side: grants, the lease, and what may be served under it (rules N1 to N3, N8, C8). */
import type { MembershipDrop } from '../cause.js';
import type { GrantMessage } from '../frame/dialogue.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { sentAtOf, takeDocument } from './answer.js';
import { compareVersions, newerVersion, type Document, type Version } from './document.js';
import { committedFor, orderFor } from './handover.js';
import { keepLease } from './post.js';
import { versionOf, type Context, type Moment } from './state.js';

/** N1: it counts from when the answer that it echoes was sent. */
export function hearGrant(context: Context, message: GrantMessage): MembershipDrop | null {
  const { world, state, now } = context;
  const { term, echo, durationMs, need, committed } = message;
  if (term !== state.record.term || state.post.role === 'coordinator') return 'grant-other-term';
  const sentAt = sentAtOf(state, echo.sequence);
  if (echo.incarnation !== world.incarnation || sentAt === undefined) return 'grant-unasked';
  state.ungrantedSince = null;
  state.grantTookMs = now - sentAt;
  takeDocument(context, message.document);
  const end = sentAt + durationMs;
  if (end > now) state.grants.push({ end, term, need, committed });
  return null;
}

/** N2: usable once the document that it needs is on the disk; its time runs meanwhile. A lease is only lengthened. */
export function useGrants({ state, now }: Moment): void {
  const { term } = state.record;
  const durable = versionOf(state.durable);
  const waiting = state.grants.filter((grant) => grant.term === term && grant.end > now);
  state.grants = waiting.filter(({ need }) => compareVersions(durable, need) < 0);
  for (const grant of waiting) {
    if (state.grants.includes(grant)) continue;
    const { end, committed } = grant;
    const known = state.lease;
    state.lease = {
      end: Math.max(known.end, end),
      term,
      committed: known.term === term ? newerVersion(known.committed, committed) : committed,
    };
  }
}

/** Null: it has none, or that is over. */
export function leaseEndOf(context: Moment): Ms | null {
  const { state, now } = context;
  if (state.post.role === 'coordinator') keepLease(context, state.post);
  const end = Math.max(state.lease.end, state.restart?.until ?? -Infinity);
  return end > now ? end : null;
}

/** N3: the packages that this node may serve now, with the epoch of their placement. */
export function servable(context: Moment): Record<string, Version> {
  const { world, state } = context;
  const durable = state.durable?.document;
  const newest = state.record.document;
  if (!durable || !newest || leaseEndOf(context) === null) return {};
  const { lease } = state;
  const may: Record<string, Version> = {};
  for (const [name, placement] of Object.entries(durable.placements)) {
    const stored = orderFor(placement, world.self.name);
    const told = orderFor(newest.placements[name], world.self.name);
    if (stored === null || told === null || compareVersions(stored.epoch, told.epoch) !== 0) continue;
    const { epoch, state: ordered } = stored;
    if (ordered === 'halt' || told.state === 'halt') {
      if (isRunning(world, name, epoch) && !(ordered === 'halt' && isKnownCommitted(context, newest)))
        may[name] = epoch;
      continue;
    }
    const isGranted = lease.term === durable.version.term && compareVersions(epoch, lease.committed) <= 0;
    if (isGranted || isServing(world, name, epoch)) may[name] = epoch;
  }
  return may;
}

/**
 * An order to halt holds once it is stored here and known to be committed. Until then the package is served on: nobody else may
 * start it before this node says that it let go (C6a), which it cannot before the order is on its disk, or its lease is over
 * (C6b). Clients wait for one commit less, and for no disk.
 */
export function isKnownCommitted(context: Moment, { version }: Document): boolean {
  const { post, lease } = context.state;
  if (post.role === 'coordinator')
    return compareVersions(committedFor(context, post, context.world.self.name), version) >= 0;
  return lease.term === version.term && compareVersions(lease.committed, version) >= 0;
}

function isRunning(world: World, name: string, epoch: Version): boolean {
  return world.jobs[name]?.state !== 'suspended' && isServing(world, name, epoch);
}

/** It started under this epoch and has not stopped since; a suspended one goes on. */
function isServing(world: World, name: string, epoch: Version): boolean {
  const job = world.jobs[name];
  if (!job?.epoch || compareVersions(job.epoch, epoch) !== 0) return false;
  return job.state === 'starting' || job.state === 'running' || job.state === 'suspended';
}
