/**
 * A daemon that restarts on purpose is given time (rules U1 to U3): its gate stays open, and nobody takes its packages.
 *
 *   asks ──the document names this run──▶ committed: its lease is 15 s longer ──▶ gate, farewell, exit
 *        ──the next run has a gate that goes by an ordinary lease, or the time is over──▶ out of the document
 */
import { CLOCK_ERROR } from '../frame/clock.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { compareVersions, type Document } from './document.js';
import { outlastsLease } from './maintenance.js';
import { hasStored, leaseBound } from './post.js';
import { NEVER, others, type Coordinatorship, type MembershipState, type Moment } from './state.js';

/** A start takes 0.3 s on an idle machine, and 8 s were seen on a busy one. Floating addresses have 20 s of lifetime left at least. */
export const RESTART_MS: Ms = 15_000;
/** That time, on the clock of whoever waits. */
const WAITED_MS: Ms = (RESTART_MS * (1 + CLOCK_ERROR)) / (1 - CLOCK_ERROR);

/** U1: only the gate can be told to stay open for so long. Any node may coordinate meanwhile, so each has to know of restarts. */
export function mayGetTime(world: World, state: MembershipState): boolean {
  const { document } = state.record;
  if (world.cluster.fence !== 'gate' || document?.digest !== world.cluster.digest) return false;
  if (document.orders.kept !== undefined || document.file?.barred !== undefined) return false;
  return others(world).every(
    (node) => state.peers[node]?.abilities.awaitsRestarts === true || document.orders.removedNodes.includes(node),
  );
}

/** U2: when the gate of a node is surely closed that was given time; NEVER: it was given none. */
export function restartOverAt({ record }: MembershipState, post: Coordinatorship, node: string): Ms {
  return record.document?.restarts?.[node] === undefined ? NEVER : leaseBound(post, node) + WAITED_MS;
}

/** The restarts of the next document; null: they stay. */
export function nextRestarts(
  context: Moment,
  post: Coordinatorship,
  document: Document,
): Record<string, string> | null {
  const { world, state } = context;
  const listed = Object.entries(document.restarts ?? {});
  const going = listed.filter(([node, run]) => !isOver(context, post, document, node, run));
  const asking = askingNodes(context).filter(([node, run]) => document.restarts?.[node] !== run);
  const given = asking.length > 0 && mayGetTime(world, state) ? asking : [];
  return going.length === listed.length && given.length === 0 ? null : Object.fromEntries([...going, ...given]);
}

/** Is there anything for `nextRestarts` to look at? Mostly not. */
export function hasRestarts({ state }: Moment): boolean {
  if (state.restart !== undefined || state.record.document?.restarts !== undefined) return true;
  for (const node in state.peers) if (state.peers[node]!.ailments.asksForTime) return true;
  return false;
}

/** Each with the run of its daemon. */
function askingNodes({ world, state }: Moment): [string, string][] {
  const peers = Object.entries(state.peers).filter(([, it]) => it.health === 'alive' && it.ailments.asksForTime);
  const asking = peers.map(([node, { incarnation }]): [string, string] => [node, incarnation]);
  return state.restart === undefined ? asking : [...asking, [world.self.name, world.incarnation]];
}

/** U3: the run that was given time may use it at any moment, so only a later one can say that it is not needed any more. */
function isOver(
  { world, state, now }: Moment,
  post: Coordinatorship,
  document: Document,
  node: string,
  run: string,
): boolean {
  if (node === world.self.name) return run !== world.incarnation && !outlastsLease(world, state);
  if (now >= restartOverAt(state, post, node)) return true;
  const peer = state.peers[node];
  if (!peer?.standing || peer.incarnation === run) return false;
  return compareVersions(peer.standing.version, document.version) >= 0 && !peer.ailments.outlastsLease;
}

export function withRestarts(document: Document, restarts: Record<string, string>): Document {
  const next: Document = { ...document, restarts };
  if (Object.keys(restarts).length === 0) delete next.restarts;
  return next;
}

/**
 * U1: the lease is prolonged once, when every later coordinator is sure to know of it. `isCommitted`: the newest document is, as far
 * as this node knows. With `quorum: none` that says nothing of the other node, which has to have stored it.
 */
export function takeTime({ world, state, now }: Moment, isCommitted: boolean): void {
  const { restart, post, lease } = state;
  const { document } = state.record;
  if (restart?.until !== null || document?.restarts?.[world.self.name] !== world.incarnation) return;
  if (!isCommitted || lease.end <= now) return;
  const decidesAlone = state.kind === 'solo' && post.role === 'coordinator';
  if (decidesAlone && !others(world).every((node) => hasStored(post, node, document.version))) return;
  restart.until = lease.end + RESTART_MS;
}
