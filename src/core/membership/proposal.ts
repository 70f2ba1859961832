/** What the coordinator may change, and when a package is free to go elsewhere (rules C3, C6, C7). */
import type { Cause } from '../cause.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { isOfOwnFile } from './cluster-file.js';
import { hasStored, leaseBound, majorityLeaseEnd } from './post.js';
import { putForward } from './commit.js';
import { compareVersions, type Document, type Orders, type Placement, type Reason, type Version } from './document.js';
import { isSynced } from './durable.js';
import { exclusivePackages, isCutOff, otherUser, resetAt, watchdogOf } from './exclusive.js';
import { isFenced, waitsForFence, withMarks } from './fence.js';
import { giveUp, mayHaveStarted, takenBack } from './handover.js';
import { mayOutlastLease } from './maintenance.js';
import { withReasons } from './reasons.js';
import { restartOverAt } from './restart.js';
import {
  drop,
  FAR,
  NEVER,
  packageNames,
  soonest,
  type Coordinatorship,
  type MembershipState,
  type Context,
  type Moment,
} from './state.js';

/** With a `giver` the move is prepared (C7): that node serves it until the new one is ready. */
export type Wanted = Pick<Placement, 'node' | 'state'> & { giver?: { node: string } };

export interface DocumentChange {
  placements?: Record<string, Wanted>;
  /** Of those placements. */
  reasons?: Record<string, Reason>;
  orders?: Orders;
}

/** C3, E9: nothing is under way, a document of the own term is committed, and the majority lease runs. */
export function changeableDocument({ world, state, now }: Moment): Document | null {
  const { post, record } = state;
  if (post.role !== 'coordinator' || record.document === null || !isSynced(state)) return null;
  if (!isOfOwnFile(world, record.document)) return null;
  if (compareVersions(post.committed, record.document.version) !== 0) return null;
  return now < majorityLeaseEnd(world, state, post) ? record.document : null;
}

/** C6: may that package be placed on another node than its present one? */
export function isFree(context: Moment, name: string): boolean {
  const { post, record } = context.state;
  if (post.role !== 'coordinator' || record.document === null) return false;
  const placement = record.document.placements[name];
  if (otherUser(context.world, context.state, name) !== null) return false;
  if (!placement || placement.node === null || placement.isLetGo) return true;
  const { node, state: ordered, giver } = placement;
  if (giver !== undefined && !isFreeAt(context, post, name, giver.node, 'halt')) return false;
  return !mayHaveStarted(post, record.document, name) || isFreeAt(context, post, name, node, ordered);
}

/** C6, for one node that has it, or may have it. */
export function isFreeAt(
  context: Moment,
  post: Coordinatorship,
  name: string,
  node: string,
  ordered: Placement['state'],
): boolean {
  const { world, state } = context;
  if (ordered === 'halt' && hasLetGo(context, post, node, name)) return true;
  if (node === world.self.name || mayUseStorage(context, post, node, name)) return false;
  if (isFenced(context, post, node)) return true;
  if (mayOutlastLease(state, node)) return false;
  return !waitsForFence(world, state, name, node) && isOver(context, post, node);
}

/** C6a: its newest answer shows the committed order on its disk, and all of the package gone. */
function hasLetGo({ world, state }: Moment, post: Coordinatorship, node: string, name: string): boolean {
  if (node === world.self.name) return isSynced(state) && world.jobs[name]?.held === false;
  return hasCommitted(post, node) && !post.answered[node]!.held.includes(name);
}

/** X1: of a node that has not let go. */
function mayUseStorage({ world, state, now }: Moment, post: Coordinatorship, node: string, name: string): boolean {
  if (!exclusivePackages(world.cluster).has(name) || isCutOff(state, node)) return false;
  // A daemon that stops in maintenance disarms its watchdog.
  if (mayOutlastLease(state, node)) return true;
  return now < resetAt(world, state.record.document!.placements[name]!, leaseBound(post, node));
}

/** X3: writes into the document which exclusive packages were let go, for that node may be off when they are wanted again. */
export function noteLetGo(context: Context, post: Coordinatorship): void {
  const exclusive = exclusivePackages(context.world.cluster);
  const document = exclusive.size === 0 ? null : changeableDocument(context);
  if (document === null) return;
  const gone = Object.entries(document.placements).filter(
    ([name, { node, state, isLetGo }]) =>
      exclusive.has(name) && node !== null && state === 'halt' && !isLetGo && hasLetGo(context, post, node, name),
  );
  if (gone.length === 0) return;
  const placements = { ...document.placements };
  for (const [name, placement] of gone) placements[name] = { ...placement, isLetGo: true };
  putForward(context, post, { ...document, placements }, 'halt');
}

/** Has that node said that what is committed is on its disk? */
export function hasCommitted(post: Coordinatorship, node: string): boolean {
  return hasStored(post, node, post.committed);
}

/** C6b: it is lost, and every lease that anybody granted to it is over. */
function isOver({ world, state, now }: Moment, post: Coordinatorship, node: string): boolean {
  return now >= Math.max(leaseBound(post, node), silentAt(world, state, post, node));
}

/** When a node counts as lost if it answers no more. */
export function silentAt(world: World, state: MembershipState, post: Coordinatorship, node: string): Ms {
  const { nodeTimeoutMs, heartbeatMs } = world.cluster.timing;
  const { health, aliveAt } = state.peers[node] ?? { health: 'unheard', aliveAt: NEVER };
  const restartedAt = restartOverAt(state, post, node);
  if (health === 'left') return Math.max(post.since, restartedAt);
  const status = post.answered[node];
  // What it said before it was away is no measure of how soon it answers now.
  const since = Math.max(status?.at ?? post.since, health === 'alive' ? aliveAt : NEVER);
  return Math.max(restartedAt, since + (status !== undefined || health === 'alive' ? nodeTimeoutMs : heartbeatMs / 2));
}

/** The next moment at which C6b may free a package by time alone. */
export function freeAt({ world, state, now }: Moment): Ms {
  const { post, record } = state;
  if (post.role !== 'coordinator' || record.document === null) return FAR;
  const moments = Object.values(record.document.placements)
    .flatMap(({ node, giver }) => [node, giver?.node ?? null])
    .filter((node) => node !== null && node !== world.self.name)
    .map((node) => Math.max(leaseBound(post, node!), silentAt(world, state, post, node!)));
  for (const name of exclusivePackages(world.cluster).keys()) {
    const placement = record.document.placements[name];
    if (placement?.node != null) moments.push(resetAt(world, placement, leaseBound(post, placement.node)));
  }
  return soonest(now, moments);
}

/** A placement that C6 or C7 forbids stays as it is, and is counted. Null: nothing may be changed now, or nothing is left to change. */
export function proposeChange(
  context: Context,
  { placements = {}, reasons = {}, orders }: DocumentChange,
  cause: Cause,
): Version | null {
  const { world, state } = context;
  const document = changeableDocument(context);
  if (document === null || state.post.role !== 'coordinator') {
    drop(state, 'proposal-untimely');
    return null;
  }
  const epoch = { term: document.version.term, revision: document.version.revision + 1 };
  const next: Document['placements'] = { ...document.placements };
  for (const [name, wanted] of Object.entries(placements)) {
    const placed = replaced(context, state.post, document, name, wanted, epoch);
    if (placed === null) drop(state, 'placement-not-free');
    else {
      giveUp(state.post, document, name, placed, epoch);
      next[name] = placed;
    }
  }
  const changed = { ...document, placements: next, orders: orders ?? document.orders };
  const content = withMarks(context, withReasons(world.cluster, document, changed, reasons));
  if (JSON.stringify(content) === JSON.stringify(document)) return null;
  return putForward(context, state.post, content, cause);
}

/** What may still run from the placement before has the watchdog of that one, or none. */
function watchdogFor(context: Moment, name: string, present: Placement | undefined): Pick<Placement, 'watchdogMs'> {
  if (isFree(context, name)) return watchdogOf(context.world.cluster, name);
  return present?.watchdogMs === undefined ? {} : { watchdogMs: present.watchdogMs };
}

/** Null: not allowed. */
function replaced(
  context: Moment,
  post: Coordinatorship,
  document: Document,
  name: string,
  { node, state: ordered, giver }: Wanted,
  epoch: Version,
): Placement | null {
  const { world } = context;
  const present = document.placements[name];
  if (!packageNames(world).includes(name)) return null;
  if (node !== null && !world.cluster.nodes.some((it) => it.name === node)) return null;
  if (present?.node === node && present.state === ordered) return present;
  // C7: the halt keeps the epoch, so that the holder knows what it is to let go of.
  if (present !== undefined && present.node === node && ordered === 'halt') return { ...present, state: 'halt' };
  // The receiver of a prepared move is not its holder yet: a new placement there would forget the giver.
  if ((present?.node === node && present.giver === undefined) || isFree(context, name))
    return { node, epoch, state: ordered, ...watchdogFor(context, name, present) };
  if (present?.node == null || ordered === 'halt') return null;
  if (giver?.node === present.node && present.state === 'run' && present.giver === undefined)
    return { node, epoch, state: ordered, giver: { node: present.node, epoch: present.epoch } };
  return present.giver?.node === node ? takenBack(post, document, name, epoch) : null;
}
