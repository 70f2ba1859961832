/**
 * Decides which connection tracking entries of a virtual IP belong to this node. A flow that the node translates, such
 * as one to a published container port, has no socket on the virtual IP, so its entry is the only record of it.
 */

import type { ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import { isTranslated, type TrackedFlow } from '../../../drivers/linux/netlink/conntrack.js';
import { findAddressesOnHost } from '../../../drivers/linux/netlink/route-lookup.js';
import type { NodeState } from '../../core/node.js';

/** Returns those of the addresses that belong to this node, or to a container or guest behind it. */
export type FindOnNode = (addresses: Iterable<string>) => Promise<ReadonlySet<string>>;

export function findOnNode({ host }: NodeState, addresses: Iterable<string>): Promise<Set<string>> {
  return findAddressesOnHost(addresses, new Set(Object.values(host).map(({ ifindex }) => ifindex)));
}

/** Returns the address and port for which the virtual IP stands in a translated flow. */
export function innerEnd({ isInbound, original, reply }: TrackedFlow): { address: string; port: number } {
  const { source, sourcePort } = isInbound ? reply : original;
  return { address: source, port: sourcePort };
}

/** Returns whether the flow is a translated TCP connection whose remote end may still be waiting. */
export function isOpenTranslatedConnection(flow: TrackedFlow): boolean {
  const { tcpState, isReplied } = flow;
  return isTranslated(flow) && isReplied && tcpState !== null && tcpState !== 'time-wait' && tcpState !== 'close';
}

/**
 * Returns the keys of the translated connections that need a reset after a move. Those that other hosts have opened
 * through a NAT gateway are left out, because they can continue through the new node.
 */
export async function translatedConnections(flows: readonly TrackedFlow[], find: FindOnNode): Promise<ConnectionKey[]> {
  const open = flows.filter(isOpenTranslatedConnection);
  const onNode = await find(open.filter(({ isInbound }) => !isInbound).map((flow) => innerEnd(flow).address));
  return open.filter((flow) => flow.isInbound || onNode.has(innerEnd(flow).address)).map(({ key }) => key);
}

/** Returns false for the entries, numerous on a busy server, that cannot affect a later flow with the same ends. */
export function mayObstruct(flow: TrackedFlow): boolean {
  return flow.tcpState === null ? isTranslated(flow) : flow.tcpState !== 'time-wait';
}

export interface Departure {
  /** The package's virtual IPs. */
  addresses: readonly string[];
  /** The sockets that were left behind. */
  sockets: ReadonlySet<ConnectionKey>;
  /** Whether this daemon has served the package. Otherwise, an entry may be of a flow that the node only routes. */
  hasServed: boolean;
}

/**
 * Returns the entries that a package has left behind. Two kinds are still in use. A client on this node has entries for
 * its connections to the new node. A gateway has entries that conntrackd replicates, along with their deletion.
 */
export async function staleFlows(
  flows: readonly TrackedFlow[],
  { addresses, sockets, hasServed }: Departure,
  find: FindOnNode,
): Promise<TrackedFlow[]> {
  const lacksSocket = flows.filter(({ key }) => !sockets.has(key));
  const onNode = await find(lacksSocket.flatMap((flow) => [flow.remoteAddress, innerEnd(flow).address]));
  const isInUse = (flow: TrackedFlow): boolean => {
    if (onNode.has(flow.remoteAddress)) return true;
    if (!isTranslated(flow)) return !hasServed || flow.isSourceNat || flow.isDestinationNat;
    const usesNodeAddress = flow.isSourceNat && !addresses.includes(flow.reply.destination);
    return !usesNodeAddress && !onNode.has(innerEnd(flow).address);
  };
  const inUse = new Set(lacksSocket.filter(isInUse));
  return flows.filter((flow) => !inUse.has(flow));
}
