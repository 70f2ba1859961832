/** Decodes the parts of IFLA_LINKINFO that describe bonds, their ports, VLANs and bridges. See include/uapi/linux/if_link.h. */

import type { BondObservation } from '../../../src/core/io/bond-io.js';
import { readU16 } from './host-order.js';
import {
  attributeMap,
  attributeString,
  attributeU32,
  nestedAttribute,
  readStringAttribute,
  readU32Attribute,
} from './message.js';

const IFLA_INFO_KIND = 1;
const IFLA_INFO_DATA = 2;
const IFLA_INFO_SLAVE_KIND = 4;
const IFLA_INFO_SLAVE_DATA = 5;
const IFLA_BOND_MODE = 1;
const IFLA_BOND_ACTIVE_SLAVE = 2;
const IFLA_BOND_ARP_INTERVAL = 7;
const IFLA_BOND_MIN_LINKS = 18;
const IFLA_BOND_AD_INFO = 23;
const IFLA_BOND_AD_INFO_AGGREGATOR = 1;
const IFLA_BOND_SLAVE_STATE = 1;
const IFLA_BOND_SLAVE_MII_STATUS = 2;
const IFLA_BOND_SLAVE_AD_AGGREGATOR_ID = 6;
const IFLA_VLAN_ID = 1;
const IFLA_VLAN_PROTOCOL = 5;
const IFLA_BR_VLAN_FILTERING = 7;
const IFLA_BR_VLAN_PROTOCOL = 8;
/** These constants come from include/uapi/linux/if_bonding.h. */
const BOND_STATE_ACTIVE = 0;
const BOND_LINK_UP = 0;
const BOND_MODES: Readonly<Record<number, BondObservation['mode']>> = { 1: 'active-backup', 4: 'lacp' };
const ETH_P_8021AD = Buffer.of(0x88, 0xa8);

export interface LinkInfo {
  kind?: string;
  bond?: Pick<BondObservation, 'mode' | 'hasArpMonitor' | 'minLinks'>;
  /** The link's state in its bond. The field is set only for bond ports. */
  bondPort?: 'active' | 'backup' | 'down';
  /** The ID of an LACP port's aggregator, or of an LACP bond's active one. */
  aggregator?: number;
  vlanId?: number;
  /** Set for a VLAN-aware bridge. */
  filtersVlans?: true;
  /** Set if a VLAN or a VLAN-aware bridge uses the tags of IEEE 802.1ad. */
  hasServiceTags?: true;
}

type Attributes = ReadonlyMap<number, Buffer>;

const nested = (value: Buffer | undefined): Attributes => (value ? attributeMap(value) : new Map());
const shortOf = (value: Buffer | undefined): number | undefined =>
  value?.length === 2 ? readU16(value, 0) : undefined;

export function decodeLinkInfo(value: Buffer | undefined): LinkInfo {
  const info = nested(value);
  const kind = readStringAttribute(info.get(IFLA_INFO_KIND));
  const isBondPort = readStringAttribute(info.get(IFLA_INFO_SLAVE_KIND)) === 'bond';
  return {
    ...(kind !== undefined && { kind }),
    ...(isBondPort && decodeBondPort(nested(info.get(IFLA_INFO_SLAVE_DATA)))),
    ...(kind === 'bond' && decodeBond(nested(info.get(IFLA_INFO_DATA)))),
    ...(kind === 'vlan' && decodeVlan(nested(info.get(IFLA_INFO_DATA)))),
    ...(kind === 'bridge' && decodeBridge(nested(info.get(IFLA_INFO_DATA)))),
  };
}

function decodeBondPort(data: Attributes): LinkInfo {
  const [state, mii] = [data.get(IFLA_BOND_SLAVE_STATE)?.[0], data.get(IFLA_BOND_SLAVE_MII_STATUS)?.[0]];
  if (mii !== undefined && mii !== BOND_LINK_UP) return { bondPort: 'down' };
  const aggregator = shortOf(data.get(IFLA_BOND_SLAVE_AD_AGGREGATOR_ID));
  return { bondPort: state === BOND_STATE_ACTIVE ? 'active' : 'backup', ...(aggregator && { aggregator }) };
}

function decodeBond(data: Attributes): LinkInfo {
  const mode = BOND_MODES[data.get(IFLA_BOND_MODE)?.[0] ?? -1] ?? 'other';
  // The same interval drives the monitor's neighbor solicitations.
  const hasArpMonitor = (readU32Attribute(data.get(IFLA_BOND_ARP_INTERVAL)) ?? 0) > 0;
  const aggregator = shortOf(nested(data.get(IFLA_BOND_AD_INFO)).get(IFLA_BOND_AD_INFO_AGGREGATOR));
  const minLinks = readU32Attribute(data.get(IFLA_BOND_MIN_LINKS)) ?? 0;
  return {
    bond: { mode, hasArpMonitor, ...(mode === 'lacp' && minLinks > 1 && { minLinks }) },
    ...(aggregator && { aggregator }),
  };
}

function decodeVlan(data: Attributes): LinkInfo {
  const vlanId = shortOf(data.get(IFLA_VLAN_ID));
  return { ...(vlanId !== undefined && { vlanId }), ...decodeTagProtocol(data.get(IFLA_VLAN_PROTOCOL)) };
}

function decodeBridge(data: Attributes): LinkInfo {
  if (!data.get(IFLA_BR_VLAN_FILTERING)?.[0]) return {};
  return { filtersVlans: true, ...decodeTagProtocol(data.get(IFLA_BR_VLAN_PROTOCOL)) };
}

function decodeTagProtocol(value: Buffer | undefined): LinkInfo {
  return value?.equals(ETH_P_8021AD) ? { hasServiceTags: true } : {};
}

/** Encodes the contents of an IFLA_LINKINFO that sets a bond's `active_slave`. */
export function encodeActivePortInfo(portIfindex: number): Buffer[] {
  return [
    attributeString(IFLA_INFO_KIND, 'bond'),
    nestedAttribute(IFLA_INFO_DATA, [attributeU32(IFLA_BOND_ACTIVE_SLAVE, portIfindex)]),
  ];
}
