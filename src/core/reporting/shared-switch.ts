/** Finds interfaces that should back each other up, but that LLDP shows to be plugged into the same switch. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import type { NodeStatus } from '../status.js';
import type { LinkDetails, SwitchPort } from './link-status.js';
import { isSameSwitch } from './switch-identity.js';

export interface SharedSwitch {
  node: string;
  /** A sentence without the final period. */
  text: string;
}

export const SHARED_SWITCH_FIX =
  'Move one cable to another switch. If the switch is a stack or an MLAG pair, check that the ports are on different members.';

/** Checks every node whose NICs the status describes. An interface whose switch is unknown is never reported. */
export function findSharedSwitches(cluster: Cluster, status: NodeStatus): SharedSwitch[] {
  return cluster.nodes.flatMap((node) => {
    const links =
      node.name === status.node
        ? Object.fromEntries(status.nics.map(({ name, link }) => [name, link]))
        : status.peers.find((peer) => peer.node === node.name)?.links;
    return [...new Set(findOnNode(node, links ?? {}))].map((text) => ({ node: node.name, text }));
  });
}

function findOnNode({ name, nets }: ClusterNode, links: Readonly<Record<string, LinkDetails | undefined>>): string[] {
  return nets.flatMap(({ primary, standby }) => {
    const nics = [primary, ...standby];
    const common = standby.length > 0 ? describeCommonSwitch(nics.flatMap((nic) => cablesOf(links[nic]))) : null;
    if (common !== null) return [`On ${name}, ${primary} and its standby ${standby.join(', ')} ${common}`];
    return nics.flatMap((nic) => {
      const cables = cablesOf(links[nic]);
      const ofPorts = cables.length > 1 ? describeCommonSwitch(cables) : null;
      return ofPorts === null ? [] : [`On ${name}, all ports of ${nic} ${ofPorts}`];
    });
  });
}

/** Returns the far end of each of a NIC's cables, or undefined where it is unknown. */
function cablesOf(link: LinkDetails | undefined): (SwitchPort | undefined)[] {
  const ports = Object.values(link?.ports ?? {});
  return ports.length > 0 ? ports.map(({ neighbor }) => neighbor) : [link?.neighbor];
}

function describeCommonSwitch(cables: readonly (SwitchPort | undefined)[]): string | null {
  const [first] = cables;
  if (first === undefined || cables.some((cable) => cable === undefined || !isSameSwitch(cable, first))) return null;
  const ports = cables.map((cable) => cable?.port).join(', ');
  return `are plugged into the same switch (${first.switch}, ports ${ports}), so they fail together if that switch fails`;
}
