/** Who may still use the storage of an exclusive package (rules X1 to X3). Neither a goodbye nor the end of a lease says anything of a disk. */
import { computedOnce } from '../computed-once.js';
import type { Cluster, Package } from '../config/cluster.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import type { Placement } from './document.js';
import { agentName, agentsOf, storageCutBy } from './fence-agent.js';
import { surelyOverMs } from './span.js';
import { FAR, type MembershipState } from './state.js';

/**
 * A daemon that stood still may feed the watchdog once on an old look, and the kernel feeds it once more when that daemon is killed.
 * Each can come at the last moment of the time-out before.
 */
export const TIMEOUTS_UNTIL_RESET = 3;

export const exclusivePackages = computedOnce(
  ({ packages }: Cluster): ReadonlyMap<string, Package> =>
    new Map(packages.filter(({ exclusive }) => exclusive).map((one) => [one.name, one])),
);

/** Is an exclusive package placed on that node, and not known to be gone from it? */
export function holdsStorage({ cluster }: World, { record }: MembershipState, node: string): boolean {
  for (const name of exclusivePackages(cluster).keys()) {
    const placement = record.document?.placements[name];
    if (placement?.node === node && !placement.isLetGo) return true;
  }
  return false;
}

/** The names of the agents that can keep that node from shared storage. */
export function storageAgents(cluster: Cluster, node: string): string[] {
  return agentsOf(cluster, node).filter(storageCutBy).map(agentName);
}

/** X1b: an agent has cut its power or its storage, or an operator vouches, and it had no lease since. */
export function isCutOff({ fencing }: MembershipState, node: string): boolean {
  const fence = fencing.nodes[node];
  return fence?.does === 'fence' && fence.cut !== undefined && !fence.isGranted;
}

/** What a new placement of that package says of the watchdog. */
export function watchdogOf(cluster: Cluster, name: string): Pick<Placement, 'watchdogMs'> {
  const isGuarded = exclusivePackages(cluster).get(name)?.onLeaseLoss === 'reboot';
  return isGuarded ? { watchdogMs: cluster.watchdog!.timeoutMs } : {};
}

/** X1c: by then the watchdog has reset a holder whose leases are over at `leasesEnd`, or it holds nothing any more. */
export function resetAt({ cluster }: World, { watchdogMs }: Placement, leasesEnd: Ms): Ms {
  return watchdogMs === undefined ? FAR : leasesEnd + surelyOverMs(TIMEOUTS_UNTIL_RESET * watchdogMs, cluster.timing);
}

/** X2: which node may have that package though it is not placed there, in words; null: none. */
export function otherUser(world: World, state: MembershipState, name: string): string | null {
  const { document } = state.record;
  if (document === null || !exclusivePackages(world.cluster).has(name)) return null;
  const { node: holder = null, isLetGo } = document.placements[name] ?? {};
  for (const { name: node } of world.cluster.nodes) {
    const peer = state.peers[node];
    const job = node === world.self.name ? world.jobs[name] : peer?.standing?.jobs[name];
    const isHeard = node === world.self.name || peer?.health === 'alive' || peer?.health === 'suspect';
    const cut = document.fences?.[node]?.cut;
    // A node that is heard has its power, whoever said otherwise.
    if (job?.held === false || cut === 'storage' || (cut === 'power' && !isHeard)) continue;
    if (isHeard && job?.isUnclean) return uncleanText(name, node);
    if (node === holder && !isLetGo) continue;
    if (isHeard) return `${node} has not seen ${name} gone yet`;
    // What was never placed may run there under another name, or by a document that was lost.
    if (job?.isUnclean || (holder === null && !document.orders.removedNodes.includes(node)))
      return `${node} is not heard, and may have ${name}; ${vouchText(node)}`;
  }
  return null;
}

export function uncleanText(name: string, node: string): string {
  return `${name} is unclean on ${node}: baton status there tells what is left; end that, or reboot ${node}, or say there: baton package clear ${name}`;
}

export function vouchText(node: string): string {
  return `only if ${node} is surely off: baton node fenced ${node}`;
}

/** What a package waits for whose holder is not heard. */
export function awaitedText(world: World, placement: Placement, node: string): string {
  const ways = storageAgents(world.cluster, node).map((agent) => `is shut by ${agent}`);
  if (placement.watchdogMs !== undefined)
    ways.push(`is reset by its watchdog, ${Math.ceil(resetAt(world, placement, 0) / 1000)} s after its lease`);
  const waits =
    ways.length > 0 ? `it waits until ${node} ${ways.join(' or ')}` : `no agent cuts ${node} from power or storage`;
  return `${node} may still use its storage: ${waits}; ${vouchText(node)}`;
}
