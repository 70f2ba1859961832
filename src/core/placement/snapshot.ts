/** What is known at this moment, gathered for the decisions. */
import type { Cluster } from '../config/cluster.js';
import * as health from '../health/monitor.js';
import { computedOnce } from '../computed-once.js';
import type { Ms } from '../input.js';
import type { Document } from '../membership/document.js';
import { exclusivePackages, otherUser } from '../membership/exclusive.js';
import * as membership from '../membership/member.js';
import { netsOf } from './candidate.js';
import type { NodePicture, Picture, Context } from './state.js';

/** Conditions that were asked for → since when they hold; those that were not asked for are over. */
export interface Holding {
  since: Record<string, Ms>;
  /** When the first of them will have lasted long enough; Infinity: none is waited for. */
  dueAt: Ms;
}

export function gather(context: Context, document: Document, holding: Holding): Picture {
  const { world, state, now } = context;
  const { cluster } = world;
  const { packages } = cluster;
  const { nodeTimeoutMs, pollMs, heartbeatMs } = cluster.timing;
  const netDownMs = 1.5 * (pollMs + heartbeatMs);
  const lasts: Picture['lasts'] = (condition, forMs) => {
    const dueAt = (holding.since[condition] ??= state.since[condition] ?? now) + forMs;
    if (now < dueAt) holding.dueAt = Math.min(holding.dueAt, dueAt);
    return now >= dueAt;
  };
  return {
    now,
    nodeTimeoutMs,
    netDownMs,
    packages,
    nodes: Object.fromEntries(cluster.nodes.map(({ name }) => [name, nodePicture(context, name, lasts, netDownMs)])),
    capacities: Object.fromEntries(
      cluster.nodes.flatMap(({ name, capacity }) => (capacity === undefined ? [] : [[name, capacity]])),
    ),
    document,
    released: Object.fromEntries(
      packages.map(({ name }) => [name, membership.isReleased(world, context.membership, now, name)]),
    ),
    mayPrepare: (name) => membership.mayPrepareMove(world, context.membership, now, name),
    givers: Object.fromEntries(packages.map(({ name }) => [name, membership.giverOf(context.membership, name)])),
    awaited: Object.fromEntries(
      packages.map(({ name }) => [name, membership.fenceAwaited(world, context.membership, now, name)]),
    ),
    otherUsers: Object.fromEntries(
      [...exclusivePackages(cluster).keys()].map((name) => [name, otherUser(world, context.membership, name)]),
    ),
    memory: state,
    lasts,
  };
}

/** Nets on which packages have addresses. */
export const servingNets = computedOnce((cluster: Cluster): readonly string[] => [
  ...new Set(cluster.packages.flatMap((one) => netsOf(one))),
]);

function nodePicture(
  { world, membership: met, health: seen, now }: Context,
  name: string,
  lasts: Picture['lasts'],
  steadyMs: Ms,
): NodePicture {
  const isSelf = name === world.self.name;
  const view = membership.view(world, met, seen, now, name);
  const names = servingNets(world.cluster);
  const nets: NodePicture['nets'] = {};
  for (const net of names) nets[net] = health.netUp(world, seen, name, net);
  const checks: NodePicture['checks'] = {};
  for (const one of health.checkedPackages(world.cluster)) {
    const verdict = health.checkVerdict(world, seen, name, one.name);
    if (verdict !== null) checks[one.name] = verdict;
  }
  return {
    ...view,
    // A node is never lost to itself.
    health: isSelf ? 'alive' : view.health,
    jobs: isSelf ? world.jobs : view.jobs,
    nets,
    checks,
    isBehind: !view.hasStored && lasts(`behind ${name}`, world.cluster.timing.heartbeatMs),
    steady: names.filter((net) => nets[net] === true && lasts(`net-up ${net}@${name}`, steadyMs)),
  };
}
