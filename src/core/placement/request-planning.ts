/** What an operator's request says to the cluster: orders that stay, and wishes that are carried out once. */
import type { Package } from '../config/cluster.js';
import { compareVersions, type Orders, type PackageOrder } from '../membership/document.js';
import { placedOn, type Placements } from './candidate.js';
import { choose } from './choice.js';
import { goesByItself, inOrder, loss, wayFor } from './group.js';
import { keep, lock, stillnessRefusal, unlock } from './holding-still.js';
import { decide } from './placement.js';
import type { Picture, Planned, Task } from './state.js';

/** What comes of the request now. */
export function planOf(picture: Picture, task: Pick<Task, 'node' | 'request' | 'at'>): Planned {
  const { request } = task;
  const { orders } = picture.document;
  const none = { orders, targets: {} };
  const refused = stillnessRefusal(picture, task);
  if (refused !== null) return { refused };
  switch (request.ask) {
    case 'cluster-run':
      return {
        plan: {
          ...none,
          orders: {
            ...orders,
            clusterHalted: false,
            ...(orders.kept && { kept: { ...orders.kept, phase: 'ending' } }),
          },
          awaits: picture.packages.map(({ name }) => name),
          text: 'the cluster runs',
        },
      };
    case 'cluster-halt':
      return {
        plan: { ...none, orders: { ...orders, clusterHalted: true }, text: `halted: ${halting(picture)}` },
      };
    case 'cluster-keep':
      return keep(picture);
    case 'package-lock':
      return lock(picture, `package ${request.package}`, request);
    case 'node-lock':
      return lock(picture, `node ${request.node}`, request);
    case 'package-unlock':
      return unlock(picture, `package ${request.package}`);
    case 'node-unlock':
      return unlock(picture, `node ${request.node}`);
    case 'node-run':
      return runNode(picture, request.node);
    case 'node-halt':
      return haltNode(picture, request.node);
    case 'node-remove':
      return removeNode(picture, request.node);
    case 'node-fenced':
      return vouchFor(picture, request.node);
    case 'node-unfence':
      return openNode(picture, request.node);
    case 'package-enable':
    case 'package-disable':
      return enable(picture, request.package, request.ask === 'package-enable');
    case 'package-halt':
      return {
        plan: {
          ...none,
          orders: ordered(orders, request.package, { halted: true }),
          text: `${request.package} is halted`,
        },
      };
    case 'package-start':
      return start(picture, request.package, request.to);
    case 'package-move':
      return move(picture, task, request.package, request.to);
    case 'takeover':
      return takeover(picture, request.node, task.node);
    case 'surrender':
      return surrender(picture, task.node, request.to);
  }
}

function ordered(orders: Orders, name: string, order: PackageOrder): Orders {
  return { ...orders, packages: { ...orders.packages, [name]: { ...orders.packages[name], ...order } } };
}

/** Where an operator put a package counts while it runs there (`PackageOrder`). */
export function withoutStale(orders: Orders, change: Placements): Orders {
  const stale = Object.entries(change).filter(([name, { node, state }]) => {
    const { at } = orders.packages[name] ?? {};
    return state === 'run' && at !== undefined && at !== node;
  });
  const packages = { ...orders.packages };
  for (const [name] of stale) delete (packages[name] = { ...packages[name] }).at;
  return stale.length === 0 ? orders : { ...orders, packages };
}

function halting({ document: { placements } }: Picture): string {
  const names = Object.keys(placements).filter((name) => placements[name]!.state === 'run');
  return names.length === 0 ? 'nothing runs' : names.join(', ');
}

const without = (names: readonly string[], name: string): string[] => names.filter((it) => it !== name);

function runNode(picture: Picture, node: string): Planned {
  const { orders } = picture.document;
  const haltedNodes = without(orders.haltedNodes, node);
  const removedNodes = without(orders.removedNodes, node);
  const next = { ...orders, haltedNodes, removedNodes };
  const { verdicts } = decide(picture, next);
  const awaits = Object.keys(verdicts).filter((name) => {
    const verdict = verdicts[name]!;
    return verdict.to === 'node' && verdict.node === node;
  });
  return { plan: { orders: next, targets: {}, awaits, text: `${node} may run packages` } };
}

function haltNode(picture: Picture, node: string): Planned {
  const { orders } = picture.document;
  const next = { ...orders, haltedNodes: [...without(orders.haltedNodes, node), node] };
  const awaits = placedOn(picture.document.placements, node);
  return { plan: { orders: next, targets: {}, awaits, text: `${node} is halted: ${fate(picture, next, node)}` } };
}

function removeNode(picture: Picture, node: string): Planned {
  const { orders } = picture.document;
  const lives = isThere(picture, node);
  const refused = lives ? stillNeeded(picture, node) : null;
  if (refused !== null) return { refused };
  const next = { ...orders, removedNodes: [...without(orders.removedNodes, node), node] };
  const awaits = placedOn(picture.document.placements, node);
  const then = lives ? '; now batond can be stopped there' : '';
  const text = `${node} is removed: ${fate(picture, next, node)}${then}`;
  return { plan: { orders: next, targets: {}, awaits, text } };
}

/**
 * Why a living node cannot be given up yet; null: it can. It goes without its packages, and gives its vote back while it is
 * there: of two voters that are left each is needed, and who stops one of them first has no quorum to remove it with.
 */
function stillNeeded({ nodes, document: { orders } }: Picture, node: string): string | null {
  const { health } = nodes[node]!;
  const halt = `baton node halt ${node}`;
  if (!orders.haltedNodes.includes(node) && !orders.removedNodes.includes(node))
    return (
      `${node} is ${health}: first say ${halt}, then remove it, and stop batond there last; ` +
      `if it is stopped before, the others may be left without quorum`
    );
  const others = Object.keys(nodes).filter((name) => name !== node && !orders.removedNodes.includes(name));
  if (others.some((name) => nodes[name]!.health === 'alive')) return null;
  return `${node} is ${health}, and no other node that is alive could go on without it; to stop all packages: baton cluster halt`;
}

function vouchFor(picture: Picture, node: string): Planned {
  const { orders, fences } = picture.document;
  const { health } = picture.nodes[node]!;
  if (isThere(picture, node)) return { refused: `${node} is ${health}: it is not off` };
  // Closed ports are not enough for storage, and neither is what a former coordinator was told.
  const mayMatter = orders.kept !== undefined || picture.packages.some(({ exclusive }) => exclusive);
  if (fences?.[node]?.state === 'done' && !mayMatter) return { done: `${node} is shut already` };
  const awaits = placedOn(picture.document.placements, node);
  const text = `${node} is off: its packages need not wait for it (${awaits.join(', ') || 'none'})`;
  return { plan: { orders, targets: {}, awaits, text, fence: { does: 'vouch', node } } };
}

function openNode(picture: Picture, node: string): Planned {
  const { orders, placements } = picture.document;
  const { health } = picture.nodes[node]!;
  const placed = placedOn(placements, node);
  if (health !== 'alive' && placed.length > 0)
    return {
      refused: `${node} is ${health}, and may still run ${placed.join(', ')}: it stays shut; if it need not: baton node halt ${node}`,
    };
  return { plan: { orders, targets: {}, text: `${node} is opened again`, fence: { does: 'open', node } } };
}

/** What becomes of the packages of a node under these orders. */
function fate(picture: Picture, orders: Orders, node: string): string {
  const names = placedOn(picture.document.placements, node);
  if (names.length === 0) return 'it runs nothing';
  const { verdicts } = decide(picture, orders);
  const lines = names.map((name) => {
    const verdict = verdicts[name];
    if (verdict?.to === 'node') return verdict.node === node ? `${name} stays` : `${name} goes to ${verdict.node}`;
    return `${name} is down (${verdict?.why.join('; ') ?? 'unknown'})`;
  });
  return lines.join(', ');
}

function enable(picture: Picture, name: string, enabled: boolean): Planned {
  const { orders } = picture.document;
  return {
    plan: {
      orders: ordered(orders, name, { enabled }),
      targets: {},
      awaits: enabled ? [name] : [],
      text: `${name} is ${enabled ? 'enabled' : 'disabled: it is neither started nor moved by itself'}`,
    },
  };
}

function packageOf(picture: Picture, name: string): Package {
  return picture.packages.find((one) => one.name === name)!;
}

/** An order of the operator's that stands in the way; null: none. */
function forbidden({ document: { orders } }: Picture, candidate: Package, to: string | undefined): string | null {
  const { name, failover, nodes } = candidate;
  if (orders.clusterHalted) return 'the cluster is halted; do: baton cluster run';
  if (failover === 'never' && to !== undefined && to !== nodes[0])
    return `the failover of ${name} is never: it runs on ${nodes[0]!} only`;
  return null;
}

function start(picture: Picture, name: string, to: string | undefined): Planned {
  const candidate = packageOf(picture, name);
  const { orders, placements } = picture.document;
  const not = forbidden(picture, candidate, to);
  if (not !== null) return { refused: not };
  const placement = placements[name];
  const here = placement?.node ?? null;
  const job = here === null || !isThere(picture, here) ? undefined : picture.nodes[here]?.jobs[name];
  const runs = placement?.state === 'run' && job?.state === 'running';
  if (runs && orders.packages[name]?.halted !== true) {
    if (to === undefined || to === here) return { done: `${name} runs on ${here} already` };
    return { refused: `${name} runs on ${here}; do: baton package move ${name} --to ${to}` };
  }
  const next = ordered(orders, name, { halted: false, ...(to === undefined ? {} : { at: to }) });
  const asked =
    to !== undefined
      ? [to]
      : candidate.failover === 'never'
        ? candidate.nodes.slice(0, 1)
        : startOrder(candidate, here);
  const bound = bondOf(placements, candidate);
  if (bound?.node === null && to === undefined && goesByItself(candidate, next))
    return { plan: { orders: next, targets: {}, text: `${name} starts once it can: ${bound.why}` } };
  const nodes = bound === null ? asked : asked.filter((node) => node === bound.node);
  if (bound !== null && nodes.length === 0) return { refused: `no node can start ${name}: ${bound.why}` };
  const chosen = choose(picture, next, placements, candidate, nodes, true);
  if (chosen.node === null) {
    const way = to === undefined ? wayFor(picture, next, candidate) : null;
    if (way === null) return { refused: `no node can start ${name}: ${chosen.why.join(', ')}` };
    const gone = Object.entries(way).map(([other, one]) =>
      one.to === null ? `${other} is halted` : `${other} has gone from ${one.from} to ${one.to}`,
    );
    return { plan: { orders: next, targets: {}, text: `${name} starts once ${gone.join(', ')}` } };
  }
  return {
    plan: {
      orders: next,
      targets: { [name]: { to: chosen.node, from: here } },
      text: `${name} starts on ${chosen.node}`,
    },
  };
}

/** Where what it depends on runs, or is to; null: it depends on nothing. Of several the first says it. */
function bondOf(placements: Placements, { name, dependsOn }: Package): { node: string | null; why: string } | null {
  const nodes = dependsOn.map((other) => (placements[other]?.state === 'run' ? placements[other].node : null));
  if (nodes.length === 0) return null;
  const at = nodes.findIndex((node) => node === null || node !== nodes[0]);
  if (at === -1)
    return { node: nodes[0]!, why: `${name} depends on ${dependsOn.join(', ')}, which runs on ${nodes[0]!}` };
  const why =
    nodes[at] === null
      ? `${dependsOn[at]!}, which does not run`
      : `${dependsOn.join(', ')}, which run on different nodes`;
  return { node: null, why: `${name} depends on ${why}` };
}

/** Where it was last, if that is known, then as in its list. */
function startOrder({ nodes }: Package, here: string | null): string[] {
  return here === null ? nodes : [...nodes.filter((node) => node === here), ...without(nodes, here)];
}

function move(picture: Picture, task: Pick<Task, 'at'>, name: string, to: string | undefined): Planned {
  const { placements } = picture.document;
  const here = placements[name]?.node ?? null;
  const candidate = packageOf(picture, name);
  // Asked again of another coordinator: the first may have done it, or begun it.
  const before = task.at[name];
  if (here !== null && (to === here || (to === undefined && before !== undefined && before !== here))) {
    if (isUp(picture, name, here)) return { done: `${name} runs on ${here} ${to === here ? 'already' : 'now'}` };
    const targets = { [name]: { to: here, from: before ?? here } };
    if (placements[name]!.state === 'run' && isThere(picture, here))
      return { plan: { orders: picture.document.orders, targets, text: movesText(targets) } };
  }
  const along = here === null ? [] : packagesOn(picture, here).filter((one) => dependsOn(picture, one, candidate));
  return goAway(picture, [candidate, ...along], to === undefined ? null : [to], `no other node can receive`);
}

/** What a node that is lost said last of its packages is old. */
export function isThere({ nodes }: Picture, node: string): boolean {
  const health = nodes[node]?.health;
  return health === 'alive' || health === 'suspect';
}

/** It runs there, by the present placement. */
export function isUp(picture: Picture, name: string, node: string): boolean {
  const placement = picture.document.placements[name];
  const job = isThere(picture, node) ? picture.nodes[node]?.jobs[name] : undefined;
  if (placement?.node !== node || placement.state !== 'run' || job?.state !== 'running') return false;
  return job.epoch === null || compareVersions(job.epoch, placement.epoch) === 0;
}

/** All of them to one of `nodes`, or to any other of their own: all or none. */
function goAway(picture: Picture, moved: readonly Package[], nodes: string[] | null, nobody: string): Planned {
  let { orders } = picture.document;
  const placements: Placements = { ...picture.document.placements };
  const targets: Task['targets'] = {};
  const refused: string[] = [];
  const staying = new Set<string>();
  for (const candidate of inOrder(picture.packages).filter((one) => moved.includes(one))) {
    const { name } = candidate;
    // Where it stays with something that it depends on, that says why.
    const isBound = candidate.dependsOn.some((other) => staying.has(other));
    staying.add(name);
    if (isBound) continue;
    const here = placements[name]?.node ?? null;
    const not = orders.packages[name]?.halted === true ? `${name} is halted; do: baton package start ${name}` : null;
    const forbids =
      not ?? forbidden(picture, candidate, candidate.failover === 'never' ? (nodes?.[0] ?? '') : undefined);
    if (forbids !== null) {
      refused.push(forbids);
      continue;
    }
    const bound = bondOf(placements, candidate);
    const others = (nodes ?? candidate.nodes).filter((node) => node !== here);
    const allowed = bound === null ? others : others.filter((node) => node === bound.node);
    const chosen = choose(picture, orders, placements, candidate, allowed, true);
    const lost = chosen.node === null ? null : loss(picture, orders, placements, candidate, chosen.node, true);
    if (chosen.node === null || lost !== null) {
      const nowhere = bound === null ? 'no other node may run it' : bound.why;
      refused.push(`${nobody} ${name}: ${lost ?? (chosen.why.length > 0 ? chosen.why.join(', ') : nowhere)}`);
      continue;
    }
    staying.delete(name);
    placements[name] = { node: chosen.node, state: 'run' };
    orders = ordered(orders, name, { at: chosen.node });
    targets[name] = { to: chosen.node, from: here };
  }
  if (refused.length > 0) return { refused: refused.join('; ') };
  return { plan: { orders, targets, text: movesText(targets) } };
}

export function movesText(targets: Task['targets']): string {
  return Object.entries(targets)
    .map(([name, { to, from }]) => (from === null ? `${name} starts on ${to}` : `${name} goes from ${from} to ${to}`))
    .join(', ');
}

/** Those that run there, and those that a coordinator before this one had begun to move away from there. */
function packagesOn({ document: { orders, placements }, packages }: Picture, node: string): Package[] {
  return packages.filter(({ name }) => {
    const { at = node, halted } = orders.packages[name] ?? {};
    return placements[name]?.node === node && (placements[name].state === 'run' || (halted !== true && at !== node));
  });
}

/** Directly, or by way of others. */
function dependsOn(picture: Picture, one: Package, other: Package): boolean {
  return one.dependsOn.some((name) => name === other.name || dependsOn(picture, packageOf(picture, name), other));
}

function takeover(picture: Picture, node: string, here: string): Planned {
  if (node === here) return { refused: `${node} is this node; to empty it, do: baton surrender` };
  const moved = packagesOn(picture, node);
  if (moved.length === 0) return { done: `${node} runs nothing` };
  return goAway(picture, moved, [here], `${here} cannot receive`);
}

function surrender(picture: Picture, here: string, to: string | undefined): Planned {
  if (to === here) return { refused: `${here} is this node; name another with --to` };
  const moved = packagesOn(picture, here);
  if (moved.length === 0) return { done: `${here} runs nothing` };
  return goAway(picture, moved, to === undefined ? null : [to], `no other node can receive`);
}
