/**
 * What the coordinator knows of nodes that it shuts, and what follows from it for grants and packages (rule C6c).
 *
 *   lost ──▶ waiting ──▶ running ──success──▶ done ──heard, has let go──▶ unfence: running ──▶ done
 *               ▲           │ every agent failed
 *               └─back-off──┘
 */
import type { Package } from '../config/cluster.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import type { Document, FenceMark } from './document.js';
import type { MembershipStatus } from '../status.js';
import { agentName, agentsOf } from './fence-agent.js';
import type { Coordinatorship, MembershipState, Moment } from './state.js';
import type { Fence } from './fence-state.js';

/**
 * Until then what is heard of a node that was shut may be from before: it would seem to be back, and lost again at once,
 * to be shut again while it boots.
 */
export function heardBeforeUntil({ cluster }: World, { changedAt }: Fence): Ms {
  return changedAt + cluster.timing.nodeTimeoutMs;
}

/** A server boots within that time: firmware, memory test, the system. */
const BOOTS_WITHIN_MS: Ms = 300_000;

/**
 * Until then a node that an operator opened, and that is not heard yet, may be booting: it was shut with success, and its
 * silence is the old one. Zero: it was heard, or nobody opened it.
 */
export function bootsUntil({ peers }: MembershipState, node: string, fence: Fence | undefined): Ms {
  if (fence?.does !== 'unfence' || fence.cause !== 'operator') return 0;
  return (peers[node]?.heardAt ?? 0) > fence.since ? 0 : fence.changedAt + BOOTS_WITHIN_MS;
}

/** C4, C6c: a node that is being shut gets no lease. */
export function mayGrant({ world, state, now }: Moment, node: string): boolean {
  const { fencing } = state;
  const fence = fencing.nodes[node];
  if (fence?.does !== 'fence') return true;
  if (fence.phase === 'running') return false;
  return fence.phase !== 'done' || now >= heardBeforeUntil(world, fence);
}

/** C6c: a lease takes the success back. */
export function noteGrant({ fencing }: MembershipState, node: string): void {
  const fence = fencing.nodes[node];
  if (fence?.does === 'fence') fence.isGranted = true;
}

/** C6c: shut with success, begun after the last grant, and none since. A node that has lost only its disks still answers. */
export function isFenced({ world, state, now }: Moment, post: Coordinatorship, node: string): boolean {
  const fence = state.fencing.nodes[node];
  if (fence?.does !== 'fence' || fence.phase !== 'done' || fence.isGranted) return false;
  if (fence.by !== null && world.cluster.fenceAgents[fence.by]?.cuts === 'storage') return false;
  // One that is off can take no lease from an older coordinator; one that was rebooted could, until that has no majority any more.
  const isOff = fence.by === null || (fence.action ?? world.cluster.fenceAgents[fence.by]?.action) !== 'reboot';
  return isOff || now >= post.oldLeasesEnd;
}

/** Does the gate silence the addresses of a node without a lease? With quorum none each node leases to itself. */
function isGated({ cluster }: World, { kind }: MembershipState): boolean {
  return kind === 'voting' && cluster.fence === 'gate';
}

/** A MAC in two places confuses switches though no address answers: the gate does not hold it back. */
function hasMac({ resources }: Package): boolean {
  return resources.some((one) => one.kind === 'address' && one.mac !== undefined);
}

/** Packages that do not leave a lost node before it is shut, where there are agents for it. */
export function needsFence(world: World, state: MembershipState, candidate: Package): boolean {
  return hasMac(candidate) || !isGated(world, state);
}

/** Must the addresses of that package wait until the node is shut? Where the gate protects them, one round of agents is enough. */
export function waitsForFence(world: World, state: MembershipState, name: string, node: string): boolean {
  const candidate = world.cluster.packages.find((one) => one.name === name);
  if (candidate === undefined || state.peers[node]?.health === 'left') return false;
  if (agentsOf(world.cluster, node).length === 0 || !needsFence(world, state, candidate)) return false;
  const fence = state.fencing.nodes[node];
  const hadRound =
    fence?.does === 'fence' && (fence.failures > 0 || (fence.phase === 'done' && fence.cut === 'storage'));
  return !(isGated(world, state) && hadRound);
}

/** For the status: what the coordinator does, else what the document says. */
export function fencesOf({ world, state }: Moment): MembershipStatus['fences'] {
  const { cluster } = world;
  const { fencing, record } = state;
  const marked = record.document?.fences ?? {};
  const known = Object.keys(fencing.nodes).filter((node) => !isOpen(fencing.nodes[node]!));
  const nodes = [...new Set([...Object.keys(marked), ...known])].sort();
  return nodes.map((node) => {
    const fence = fencing.nodes[node];
    const mark = marked[node];
    const index = fence?.phase === 'running' ? fence.agents[fence.at] : (fence?.by ?? mark?.by);
    const agent = index === undefined ? undefined : cluster.fenceAgents[index];
    const text = fence !== undefined && fence.phase !== 'done' && fence.text !== '' ? fence.text : undefined;
    return {
      node,
      state: stateOf(fence, mark),
      ...(agent !== undefined && { agent: agentName(agent) }),
      ...(text !== undefined && { text }),
    };
  });
}

function isOpen({ does, phase }: Fence): boolean {
  return does === 'unfence' && phase === 'done';
}

function stateOf(fence: Fence | undefined, mark: FenceMark | undefined): MembershipStatus['fences'][number]['state'] {
  if (fence === undefined) return mark?.state === 'done' ? 'shut' : 'due';
  if (fence.does === 'unfence') return 'opening';
  switch (fence.phase) {
    case 'waiting':
      return 'due';
    case 'running':
      return 'under-way';
    case 'failed':
      return 'failed';
    case 'done':
      return 'shut';
  }
}

/** Has an agent been at work, so that it may have done something? */
export function wasTried({ run, text, phase }: Fence): boolean {
  return run !== null || text !== '' || phase === 'done';
}

/** Quorum none: so long the second of two waits, for the first to shut it. */
const SECOND_MS: Ms = 5000;

/**
 * Quorum none: each of two that are cut from each other would shut the other. The one that runs more goes first, then the
 * one that comes first in the file; the second does not even make itself coordinator before.
 */
export function turnMs({ cluster, self }: World, { kind, record }: MembershipState, node: string): Ms {
  if (kind !== 'solo' || agentsOf(cluster, node).length === 0) return 0;
  const placed = Object.values(record.document?.placements ?? {});
  const [mine, its] = [self.name, node].map((name) => placed.filter((one) => one.node === name).length) as [
    number,
    number,
  ];
  const names = cluster.nodes.map(({ name }) => name);
  const isFirst = mine === its ? names.indexOf(self.name) < names.indexOf(node) : mine > its;
  return isFirst ? 0 : SECOND_MS;
}

type Markable = Pick<Document, 'fences' | 'placements' | 'orders'>;

/** What the document is to say of nodes that were shut, or are to be, so that the next coordinator knows. */
function marks({ world, state }: Moment, { fences: present, placements, orders }: Markable): Document['fences'] {
  const { self } = world;
  const { fencing } = state;
  const removed = orders.removedNodes.filter((name) => Object.values(placements).every(({ node }) => node !== name));
  const marked: Record<string, FenceMark> = { ...present };
  // A former coordinator had begun; nobody shuts the one that coordinates, nor what was taken out of the cluster.
  for (const node of [self.name, ...removed])
    if (marked[node]?.state === 'due' && !marked[node].cut) delete marked[node];
  for (const [node, fence] of Object.entries(fencing.nodes)) {
    if (fence.does === 'fence') {
      if (!wasTried(fence)) continue;
      const by = fence.by === null ? {} : { by: fence.by };
      // Power may have come back by hand; disks stay cut until the node is opened.
      const cut = present?.[node]?.cut === 'storage' ? 'storage' : fence.cut;
      marked[node] = { ...(fence.phase === 'done' ? { state: 'done', ...by } : { state: 'due' }), ...(cut && { cut }) };
    } else if (isOpen(fence)) delete marked[node];
  }
  return Object.keys(marked).length > 0 ? marked : undefined;
}

/** The document with the marks as they should be. */
export function withMarks<T extends Markable>(context: Moment, document: T): T {
  const { fences, ...rest } = document;
  const wanted = marks(context, document);
  if (JSON.stringify(wanted) === JSON.stringify(fences)) return document;
  return (wanted === undefined ? rest : { ...rest, fences: wanted }) as T;
}
