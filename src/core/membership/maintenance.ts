/**
 * Packages that are served without a lease, so that every daemon may stop (rules K1 to K3).
 *
 *   beginning ──committed──▶ on ──baton cluster run──▶ ending ──every holder's gate goes by its lease again──▶ over
 */
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { compareVersions, type Document, type Version } from './document.js';
import type { MembershipState } from './state.js';

const DAY_S = 86_400;
/** A year: the kernel wants a time for the gate and for addresses. */
export const KEPT_S = 365 * DAY_S;

/** What stands in for the end of the lease. It moves on once a day, so that the gate is not written at every look. */
export function keptUntil(now: Ms): Ms {
  return (Math.floor(now / 1000 / DAY_S) * DAY_S + KEPT_S) * 1000;
}

/** K2: only a coordinator that knows `beginning` to be committed writes `on`, so a node can tell by its own disk. */
export function isKept({ cluster }: World, { record, durable }: MembershipState): boolean {
  if (record.document?.orders.kept?.phase !== 'on' || record.document.digest !== cluster.digest) return false;
  return durable?.document?.orders.kept?.phase === 'on';
}

/** What this node may go on serving meanwhile, with the epoch of its placement. */
export function keptHere({ self }: World, { record }: MembershipState): Record<string, Version> {
  const here = Object.entries(record.document!.placements).filter(
    ([, it]) => it.node === self.name && it.state === 'run',
  );
  return Object.fromEntries(here.map(([name, { epoch }]) => [name, epoch]));
}

/** K1: nothing is moved, and nobody is shut. */
export function isFrozen({ kept }: Document['orders']): boolean {
  return kept !== undefined && kept.phase !== 'ending';
}

/** K3: the end of that node's lease says nothing. */
export function mayOutlastLease({ record }: MembershipState, node: string): boolean {
  return record.document?.orders.kept?.nodes.includes(node) === true;
}

/** May that node's gate have been opened for longer than a lease, by a maintenance or for a restart? */
export function speaksOfLongGate(document: Document | null, node: string): boolean {
  return document?.orders.kept !== undefined || document?.restarts?.[node] !== undefined;
}

/** What this node says of itself with every beat. */
export function outlastsLease({ jobs, self }: World, { record }: MembershipState): boolean {
  return speaksOfLongGate(record.document, self.name) && Object.values(jobs).some(({ isLeased }) => !isLeased);
}

/** The holders that have not said, with that document on their disk, that their gate goes by their lease. */
export function stillKept(world: World, state: MembershipState, { orders, placements, version }: Document): string[] {
  return (orders.kept?.nodes ?? []).filter((node) => {
    if (Object.values(placements).every((placement) => placement.node !== node)) return false;
    if (hasLostPower(world, state, node)) return false;
    if (node === world.self.name) return outlastsLease(world, state);
    const { standing, ailments } = state.peers[node] ?? {};
    return !standing || compareVersions(standing.version, version) < 0 || ailments!.outlastsLease === true;
  });
}

/** By an agent, or by an operator's word. Its gate went with its kernel. */
function hasLostPower({ cluster }: World, { fencing }: MembershipState, node: string): boolean {
  const fence = fencing.nodes[node];
  if (fence?.does !== 'fence' || fence.phase !== 'done' || fence.isGranted) return false;
  return fence.by === null || cluster.fenceAgents[fence.by]?.cuts === 'power';
}

/** The orders that follow those of a committed document; null: they stay. */
export function nextKept(world: World, state: MembershipState, document: Document): Document['orders'] | null {
  const { kept, ...orders } = document.orders;
  if (kept === undefined || kept.phase === 'on') return null;
  if (kept.phase === 'beginning') return { ...orders, kept: { ...kept, phase: 'on' } };
  const nodes = stillKept(world, state, document);
  if (nodes.length === 0) return orders;
  return nodes.length < kept.nodes.length ? { ...orders, kept: { ...kept, nodes } } : null;
}
