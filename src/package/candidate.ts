/** Which node can receive a package, and if not, why not, in the words that operators get. */
import type { Package } from '../config/cluster.js';
import { computedOnce } from '../computed-once.js';
import type { Orders, Placement } from '../membership/document.js';
import { checkFailure } from './checked.js';
import { barredText, isBarred } from './failed-programs.js';
import { lockText } from './locks.js';
import type { Picture } from './state.js';

export type Placements = Record<string, Placed>;

type Placed = Pick<Placement, 'node' | 'state'> & {
  /** Of a prepared move: the node that serves it until the new one is ready. */
  giver?: { node: string };
  /** Node that it is on its way to, and that is kept free for it. */
  next?: string;
};

export const netsOf = computedOnce((one: Package): readonly string[] => [
  ...new Set(one.resources.flatMap((resource) => (resource.kind === 'address' ? [resource.net] : []))),
]);

export function isHalted(orders: Orders, node: string): boolean {
  return orders.haltedNodes.includes(node) || orders.removedNodes.includes(node);
}

/** Do its warm programs belong on that node? They do wherever the package may come. */
export function isWarmOn(orders: Orders, { name, nodes }: Package, node: string): boolean {
  return nodes.includes(node) && !orders.clusterHalted && !isHalted(orders, node) && !orders.packages[name]?.halted;
}

/** Names of the package's nets that are down there, or of which nothing is known. */
export function netsWithout(picture: Picture, candidate: Package, node: string, up: false | null): string[] {
  return netsOf(candidate).filter((net) => (picture.nodes[node]?.nets[net] ?? null) === up);
}

/** Why nothing can run on that node, whatever it is; null: something can, or nobody knows yet. */
export function inability({ nodes }: Picture, node: string): string | null {
  const { health, leaving, isBeingShut, stores, answers } = nodes[node]!;
  if (health === 'left') return `${node} has left`;
  if (health === 'unheard') return `${node} was not heard yet`;
  if (health === 'lost') return `${node} is lost`;
  if (leaving) return `${node} is about to stop`;
  if (isBeingShut) return `${node} is being shut by a fence agent`;
  if (!stores) return `${node} cannot store: its state directory takes nothing`;
  // Of one that has just died nobody should read that it is heard.
  if (!answers) return `${node} ${health === 'alive' ? 'is heard, but ' : ''}does not answer the coordinator`;
  return null;
}

/** Does it run on a node that is heard, and keeps its lease? */
function isServedSteadily({ document, nodes }: Picture, { name }: Package): boolean {
  const { node = null, state = 'halt' } = document.placements[name] ?? {};
  const there = node === null || state === 'halt' ? undefined : nodes[node];
  return there?.health === 'alive' && there.keepsLease;
}

/** Does one of its checks fail where it runs? */
function isFailing(picture: Picture, candidate: Package): boolean {
  const node = picture.document.placements[candidate.name]?.node ?? null;
  return node !== null && checkFailure(picture, candidate, node) !== null;
}

/** Why the package cannot be placed on that node now; null: it can. `placements`: as they are about to be. */
export function hindrance(
  picture: Picture,
  orders: Orders,
  placements: Placements,
  candidate: Package,
  node: string,
  byOperator: boolean,
): string | null {
  const there = picture.nodes[node];
  if (there === undefined || !candidate.nodes.includes(node)) return `${node} is not a node of ${candidate.name}`;
  if (orders.removedNodes.includes(node)) return `${node} is removed`;
  if (orders.haltedNodes.includes(node)) return `${node} is halted`;
  const unable = inability(picture, node);
  if (unable !== null && there.health === 'left' && there.isRestarting) return `${node} restarts`;
  if (unable !== null) return unable;
  if (there.health !== 'alive') return `${node} is ${there.health}`;
  const barrier = lockText(orders, `node ${node}`) ?? storageHindrance(picture, candidate, node);
  if (barrier !== null) return barrier;
  if (there.isBehind) return `${node} has not stored the last order yet`;
  // An operator may send it there from a place that is no better.
  if (!there.keepsLease && (!byOperator || isServedSteadily(picture, candidate)))
    return `${node} loses its lease again and again`;
  const down = netsWithout(picture, candidate, node, false);
  if (down.length > 0) return `${node} has its net ${down.join(', ')} down`;
  const unknown = netsWithout(picture, candidate, node, null);
  if (unknown.length > 0) return `${node} has not said yet how its net ${unknown.join(', ')} is`;
  const failing = checkFailure(picture, candidate, node);
  // An operator may send it there from a place that is no better.
  if (failing !== null && !(byOperator && isFailing(picture, candidate))) return failing;
  if (!byOperator && !there.isPardoned && isBarred(picture, candidate.name, node))
    return barredText(candidate.name, node);
  if (!byOperator && (picture.memory.failed[`${candidate.name}@${node}`] ?? 0) > picture.now)
    return `${candidate.name} did not start on ${node}`;
  return obstruction(picture, placements, candidate, node);
}

/** X2: why an exclusive package must not start on that node now; null: it may, once its holder has let go. */
export function storageHindrance({ otherUsers, document }: Picture, one: Package, node: string): string | null {
  if (!one.exclusive) return null;
  const isCut = document.fences?.[node]?.cut === 'storage';
  return otherUsers?.[one.name] ?? (isCut ? `${node} is cut from the storage` : null);
}

/** Placed there, still served or halting there, or on its way there. */
export function occupies(picture: Picture, placements: Placements, name: string, node: string): boolean {
  const placement = placements[name];
  if (placement?.next === node || placement?.giver?.node === node) return true;
  if (placement?.node !== node) return false;
  return placement.state === 'run' || picture.nodes[node]?.jobs[name]?.held === true;
}

/** Do the two exclude each other? One of them says so. */
export function isRival(one: Package, other: Package): boolean {
  return one.name !== other.name && (one.excludes.includes(other.name) || other.excludes.includes(one.name));
}

/** What of the other packages there stands in its way; null: nothing. */
export function obstruction(picture: Picture, placements: Placements, candidate: Package, node: string): string | null {
  return rivalry(picture, placements, candidate, node) ?? crowding(picture, placements, candidate, node);
}

/** Mostly nothing excludes anything, however many packages there are. */
const rivals = computedOnce((packages: readonly Package[]): ReadonlyMap<string, readonly Package[]> => {
  const excluding = packages.filter(({ excludes }) => excludes.length > 0);
  const excluded = new Set(excluding.flatMap(({ name, excludes }) => [name, ...excludes]));
  const concerned = packages.filter(({ name }) => excluded.has(name));
  return new Map(concerned.map((one) => [one.name, concerned.filter((other) => isRival(one, other))]));
});

function rivalry(picture: Picture, placements: Placements, candidate: Package, node: string): string | null {
  const rival = rivals(picture.packages)
    .get(candidate.name)
    ?.find(({ name }) => occupies(picture, placements, name, node));
  return rival === undefined ? null : `${node} runs ${rival.name}, and the two exclude each other`;
}

/** Why there is no room for it beside the others; null: there is. */
export function crowding(picture: Picture, placements: Placements, candidate: Package, node: string): string | null {
  const capacity = picture.capacities[node];
  if (capacity === undefined) return null;
  const others = picture.packages.filter(
    ({ name }) => name !== candidate.name && occupies(picture, placements, name, node),
  );
  const taken = others.reduce((sum, { weight }) => sum + weight, 0);
  if (taken + candidate.weight <= capacity) return null;
  return `${node} has a capacity of ${capacity}, of which ${taken} is taken (${candidate.name} weighs ${candidate.weight})`;
}

/** The packages that run there, or are to. */
export function placedOn(placements: Placements, node: string): string[] {
  return Object.keys(placements).filter((name) => placements[name]!.node === node && placements[name]!.state === 'run');
}
