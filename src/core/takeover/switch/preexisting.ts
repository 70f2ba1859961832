/**
 * Tracks the addresses, routes, neighbor entries and multicast groups that a standby interface had before a network
 * moved to it. They are not recorded as part of the network, and they never move.
 */

import { addressKey, neighborKey, canonicalRouteText } from '../nic-config/identity.js';
import type { NicConfig } from '../nic-config/nic-config.js';
import type { PreexistingNicConfigKeys } from './state.js';

/** Returns the keys of the items that were read on the standby interface and do not belong to the network. */
export function findPreexistingNicConfig(read: NicConfig, net: NicConfig): PreexistingNicConfigKeys {
  const known = keysOf(net);
  const extraKeys = (what: keyof PreexistingNicConfigKeys): string[] =>
    keysOf(read)[what].filter((key) => !known[what].includes(key));
  return {
    addresses: extraKeys('addresses'),
    routes: extraKeys('routes'),
    neighbours: extraKeys('neighbours'),
    groups: extraKeys('groups'),
  };
}

export function withoutPreexistingNicConfig(read: NicConfig, residents: PreexistingNicConfigKeys): NicConfig {
  return {
    at: read.at,
    addresses: read.addresses.filter((x) => !residents.addresses.includes(addressKey(x))),
    routes: read.routes.filter((x) => !residents.routes.includes(canonicalRouteText(x))),
    neighbours: read.neighbours.filter((x) => !residents.neighbours.includes(neighborKey(x))),
    groups: read.groups.filter((x) => !residents.groups.includes(x)),
  };
}

function keysOf({ addresses, routes, neighbours, groups }: NicConfig): PreexistingNicConfigKeys {
  return {
    addresses: addresses.map(addressKey),
    routes: routes.map(canonicalRouteText),
    neighbours: neighbours.map(neighborKey),
    groups,
  };
}
