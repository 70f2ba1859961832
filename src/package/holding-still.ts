/** Operators' requests that hold the cluster still, which are locks and maintenance; and the requests that those refuse. */
import type { Orders } from '../membership/document.js';
import { vouchText } from '../membership/exclusive.js';
import { isFrozen } from '../membership/maintenance.js';
import type { ClusterRequest, LockWords } from '../request.js';
import { inability, placedOn } from './candidate.js';
import { groupOf } from './group.js';
import { hasRoomForLocks, lasting, lockText, withLock, type LockKey } from './locks.js';
import type { Picture, Planned, Task } from './state.js';

const IN_MAINTENANCE: readonly ClusterRequest['ask'][] = ['cluster-run', 'cluster-keep', 'node-fenced'];

const planned = (orders: Orders, text: string): Planned => ({ plan: { orders, targets: {}, text } });

/** Its owner may lock it anew, for another time or reason. */
export function lock(picture: Picture, key: LockKey, { owner, reason, forMs }: LockWords): Planned {
  const { orders, placements } = picture.document;
  if ((orders.locks?.[key]?.owner ?? owner) !== owner) return { refused: unlockText(orders, key)! };
  const [what, name] = key.split(' ') as [string, string];
  const isDown = what === 'package' && placements[name]?.state !== 'run';
  const next = withLock(orders, key, lasting(picture, { owner, reason, ...(isDown && { isDown }) }, forMs));
  if (!hasRoomForLocks(next))
    return { refused: 'there is no room for more locks; unlock some, or give shorter reasons' };
  return planned(next, `${lockText(next, key)!}${isDown ? '; it is down, and stays so' : ''}`);
}

export function unlock({ document: { orders } }: Picture, key: LockKey): Planned {
  if (lockText(orders, key) === null) return { done: `${key} is not locked` };
  return planned(withLock(orders, key, null), `${key} is unlocked`);
}

function unlockText(orders: Orders, key: LockKey): string | null {
  const text = lockText(orders, key);
  return text && `${text}; do: baton ${key.replace(' ', ' unlock ')}`;
}

/** Only a cluster at rest: what is on its way would stay half-way. */
export function keep(picture: Picture): Planned {
  const { orders, placements } = picture.document;
  const text = 'packages stay as they are, unwatched, and batond may be stopped; to end that: baton cluster run';
  if (isFrozen(orders)) return planned(orders, text);
  const held = picture.packages.filter(({ name, exclusive }) =>
    exclusive ? !placements[name]?.isLetGo : placements[name]?.state === 'run',
  );
  const nodes = [...new Set(held.flatMap(({ name }) => placements[name]?.node ?? []))];
  const unable = nodes.flatMap((node) =>
    node in picture.nodes ? (inability(picture, node) ?? []) : `${node} is gone`,
  );
  const moving = Object.entries(placements).flatMap(([name, { node, state, giver }]) => {
    const job = picture.nodes[node ?? '']?.jobs[name];
    const rests = !giver && !job?.isBusy && (state === 'run' ? job?.state === 'running' : job?.state !== 'halting');
    return node === null || rests ? [] : `${name} is not at rest on ${node}`;
  });
  const why = [...unable, ...moving, ...(orders.kept ? ['the last maintenance is not over'] : [])];
  if (why.length > 0) return { refused: `not now: ${why.join(', ')}` };
  return planned({ ...orders, kept: { phase: 'beginning', nodes } }, text);
}

/** Why a lock or a maintenance forbids the request; null: none does. */
export function stillnessRefusal(picture: Picture, task: Pick<Task, 'node' | 'request'>): string | null {
  const { orders, fences } = picture.document;
  if (!isFrozen(orders))
    return touchedPackages(picture, task).flatMap((name) => unlockText(orders, `package ${name}`) ?? [])[0] ?? null;
  const { ask } = task.request;
  if (!IN_MAINTENANCE.includes(ask)) return 'the cluster is in maintenance; do: baton cluster run';
  // It serves well without its daemon, and is not to be shut for that.
  const away = orders.kept!.nodes.find(
    (node) => picture.nodes[node]!.health !== 'alive' && fences?.[node]?.state !== 'done',
  );
  return ask === 'cluster-run' && away !== undefined ? `start batond on ${away} first; ${vouchText(away)}` : null;
}

/** The packages that the request may start, move or halt. */
function touchedPackages({ packages, document }: Picture, { node, request }: Pick<Task, 'node' | 'request'>): string[] {
  switch (request.ask) {
    case 'package-start':
      return [request.package];
    case 'package-move':
    case 'package-halt':
      return groupOf(
        packages,
        packages.find(({ name }) => name === request.package)!,
      ).map(({ name }) => name);
    case 'node-halt':
    case 'takeover':
      return placedOn(document.placements, request.node);
    case 'surrender':
      return placedOn(document.placements, node);
    case 'cluster-halt':
      return packages.map(({ name }) => name);
    default:
      return [];
  }
}
