/** What a standby had of its own before a net came to it: it is not learnt as the net's, and stays where it is. */
import { addressKey, neighbourKey, routeText } from '../identity.js';
import type { Portfolio } from '../portfolio.js';
import type { Residents } from './state.js';

/** Of what was read on the standby that which is not of the net. */
export function residentsIn(read: Portfolio, net: Portfolio): Residents {
  const known = keysOf(net);
  const beside = (what: keyof Residents): string[] => keysOf(read)[what].filter((key) => !known[what].includes(key));
  return {
    addresses: beside('addresses'),
    routes: beside('routes'),
    neighbours: beside('neighbours'),
    groups: beside('groups'),
  };
}

export function withoutResidents(read: Portfolio, residents: Residents): Portfolio {
  return {
    at: read.at,
    addresses: read.addresses.filter((x) => !residents.addresses.includes(addressKey(x))),
    routes: read.routes.filter((x) => !residents.routes.includes(routeText(x))),
    neighbours: read.neighbours.filter((x) => !residents.neighbours.includes(neighbourKey(x))),
    groups: read.groups.filter((x) => !residents.groups.includes(x)),
  };
}

function keysOf({ addresses, routes, neighbours, groups }: Portfolio): Residents {
  return {
    addresses: addresses.map(addressKey),
    routes: routes.map(routeText),
    neighbours: neighbours.map(neighbourKey),
    groups,
  };
}
