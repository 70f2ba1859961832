/** What the stages after this one may know of the other nodes. */
import type { Package } from '../config/cluster.js';
import { WELL } from '../frame/ailments.js';
import type { StandingJob } from '../frame/standing.js';
import type { HealthState } from '../health/state.js';
import type { Ms } from '../input.js';
import type { PeerHealth, PeerStatus } from '../status.js';
import type { World } from '../world.js';
import { awaitedText, exclusivePackages, vouchText } from './exclusive.js';
import { isFenced, mayGrant, waitsForFence } from './fence.js';
import { agentName, agentsOf } from './fence-agent.js';
import { ailmentsOf } from './fitness.js';
import { mayOutlastLease } from './maintenance.js';
import { hasCommitted, isFree, silentAt } from './proposal.js';
import { others, type MembershipState } from './state.js';

/** What the coordinator knows of a node, itself included. */
export interface NodeView {
  health: PeerHealth | 'unheard';
  /** Of the run of its daemon that was heard last; empty: none was. */
  incarnation: string;
  /** It says that it is about to stop: it wants to be rid of its packages. */
  leaving: boolean;
  /** Its daemon restarts on purpose, and what it serves stays there meanwhile (U2). */
  isRestarting?: true;
  /** A fence agent is at work on it, or was just now: it gets no lease (C4). */
  isBeingShut: boolean;
  /** Its disk takes documents, as far as it says. */
  stores: boolean;
  /** It does not lose its lease again and again, as far as it says. */
  keepsLease: boolean;
  /** Only the coordinator can tell: one that is heard, but answers no more, gets no lease. */
  answers: boolean;
  /** Nor does anybody else know whether it has stored what is committed. */
  hasStored: boolean;
  /** Package → what it says of it. */
  jobs: Record<string, StandingJob>;
}

export function view(world: World, state: MembershipState, _health: HealthState, now: Ms, node: string): NodeView {
  const restart = state.record.document?.restarts?.[node] !== undefined && { isRestarting: true as const };
  if (node === world.self.name) {
    const { incarnation, jobs } = world;
    const { cannotStore, losesLease } = ailmentsOf(world, state);
    const own = { stores: !cannotStore, keepsLease: !losesLease, answers: true, hasStored: true };
    return { health: 'alive', incarnation, leaving: state.leaving, isBeingShut: false, ...own, ...restart, jobs };
  }
  const { health, standing, ailments, incarnation } = state.peers[node] ?? {
    health: 'unheard',
    standing: null,
    ailments: WELL,
    incarnation: '',
  };
  const { post } = state;
  // Nobody waits for what is surely off.
  const context = { world, state, now };
  const isOff = health !== 'left' && post.role === 'coordinator' && isFenced(context, post, node);
  const { leaving = false, jobs = {} } = standing ?? {};
  const isBeingShut = post.role === 'coordinator' && !mayGrant(context, node);
  const said = { stores: !ailments.cannotStore, keepsLease: !ailments.losesLease };
  const known =
    post.role === 'coordinator'
      ? { answers: now < silentAt(world, state, post, node), hasStored: hasCommitted(post, node) }
      : { answers: true, hasStored: true };
  return {
    health: isOff ? 'lost' : health,
    incarnation,
    leaving,
    isBeingShut,
    ...said,
    ...known,
    ...(!isOff && restart),
    jobs,
  };
}

/** What `status` says of another node beside its health. */
export function peerFacts(
  { peers, record }: MembershipState,
  node: string,
): Pick<PeerStatus, 'version' | 'isRestarting'> {
  const peer = peers[node];
  return {
    ...(peer?.standing && { version: peer.abilities.version }),
    ...(record.document?.restarts?.[node] !== undefined && { isRestarting: true }),
  };
}

/** The nodes that were heard with a version of baton that knows neither locks nor maintenance. */
export function olderNodes(world: World, { peers }: MembershipState): string[] {
  return others(world).filter((node) => peers[node]?.standing && !peers[node].abilities.obeysLocks);
}

/** For which node that is not shut yet that package waits, in words; null: for none. */
export function fenceAwaited(world: World, state: MembershipState, now: Ms, name: string): string | null {
  const placement = state.record.document?.placements[name];
  const node = placement?.node ?? null;
  const context = { world, state, now };
  if (node === null || node === world.self.name || isFree(context, name)) return null;
  const health = state.peers[node]?.health;
  if (health === 'alive' || placement!.isLetGo) return null;
  if (mayOutlastLease(state, node))
    return `${node} may serve it without a lease since the maintenance; ${vouchText(node)}`;
  if (exclusivePackages(world.cluster).has(name)) return awaitedText(world, placement!, node);
  if (!waitsForFence(world, state, name, node)) return null;
  if (health === 'unheard' && state.kind === 'solo')
    return `${node} was not heard since this node started; if it is surely off: baton node fenced ${node}`;
  return `it waits until ${node} is shut by ${agentsOf(world.cluster, node).map(agentName).join(' or ')}`;
}

/**
 * May another node serve that package, too, as far as is known here? Only where each node is its own quorum: one
 * that is not heard may, and one that says so does.
 */
export function mayBeShared(world: World, state: MembershipState, { name, nodes }: Package): boolean {
  if (state.kind !== 'solo') return false;
  return others(world).some((node) => {
    const { health, standing } = state.peers[node] ?? { health: 'unheard', standing: null };
    if (!nodes.includes(node) || health === 'left') return false;
    return health === 'lost' || standing === null || standing.jobs[name]?.held === true;
  });
}
