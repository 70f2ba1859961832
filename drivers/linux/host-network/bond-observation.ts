/** Describes the bond beneath a NIC, and works out the VLAN tag with which the NIC's frames cross the bond's ports. */

import type { NicObservation } from '../../../src/core/input.js';
import type { BridgeVlanRange } from '../netlink/bridge-vlans.js';
import type { Link } from '../netlink/link.js';
import type { LinkTable } from './link-table.js';

/** Returns the VLANs of a VLAN-aware bridge, or of one of its ports. */
export type BridgeVlanLookup = (link: Link) => readonly BridgeVlanRange[];

const UNTAGGED = 0;

export function observeBond(
  links: LinkTable,
  nic: Link,
  vlansOf: BridgeVlanLookup,
): Pick<NicObservation, 'bond' | 'portIfindexes'> {
  const path = links.pathToLag(nic);
  const lag = path.at(-1);
  if (lag?.bond === undefined) return {};
  const vlan = tagAtEndOf(path, vlansOf);
  const ports = links.lagPortLinks(lag) ?? [];
  return {
    bond: { name: lag.name, ...lag.bond, ...(vlan && { vlan }), ...(vlan === null && { isUntestable: true }) },
    portIfindexes: Object.fromEntries(ports.map(({ name, ifindex }) => [name, ifindex])),
  };
}

/** Returns null unless the frames reach the bond with at most one 802.1Q tag, which is the same in both directions. */
function tagAtEndOf(path: readonly Link[], vlansOf: BridgeVlanLookup): number | null {
  let tag: number | null = UNTAGGED;
  for (const [i, link] of path.entries()) {
    if (tag === null || link.hasServiceTags) return null;
    if (link.vlanId !== undefined) tag = tag === UNTAGGED ? link.vlanId : null;
    else if (link.filtersVlans) tag = tagBehindBridge(tag, vlansOf(link), vlansOf(path[i + 1]!));
  }
  return tag;
}

function tagBehindBridge(
  tag: number,
  bridge: readonly BridgeVlanRange[],
  port: readonly BridgeVlanRange[],
): number | null {
  const id = tag === UNTAGGED ? bridge.find(({ isPvid }) => isPvid)?.first : tag;
  if (id === undefined) return null;
  const range = port.find(({ first, last }) => first <= id && id <= last);
  if (range === undefined) return null;
  if (!range.isUntagged) return id;
  return range.isPvid ? UNTAGGED : null;
}
