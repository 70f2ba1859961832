/** Describes a NIC of a simulated host as rtnetlink and procfs would show it. */

import { ipFamily } from '../../../src/base/ip.js';
import type { Address, NicObservation, Route } from '../../../src/core/input.js';
import { OBSERVED_SYSCTLS } from '../../../src/core/takeover/host/settings.js';
import type { Host } from '../host/host.js';
import { remainingValidLifetimeSeconds } from './addresses.js';
import { Macvlan } from './macvlan.js';
import { reportedNeighbourState } from './neighbours.js';
import type { Nic } from './nic.js';

const ETHERNET = 1;
/** The observed sysctls, each split into the group and key by which the simulated kernel looks it up. */
const SETTINGS = OBSERVED_SYSCTLS.map((name) => {
  const [family, kind, , key] = name.split('/') as [string, string, string, string];
  return { name, group: `${family}/${kind}`, key };
});

export function observeSimulatedNic(host: Host, nic: Nic): NicObservation {
  return {
    nic: nic.name,
    ifindex: nic.ifindex,
    mac: nic.mac,
    mtu: nic.mtu,
    linkType: ETHERNET,
    ...kindOf(nic),
    admin: nic.admin,
    carrier: nic.running,
    addresses: nic.addresses.map((held) => withRemainingLifetime(host, held)),
    routes: host.routes.list.filter((route) => leavesBy(route, nic.name)).map((route) => ({ ...route })),
    neighbours: neighboursOf(host, nic),
    groups: [...new Set([...nic.groups.programs, ...nic.groups.daemon])],
    settings: settingsOf(host, nic.name),
    ...lagOf(nic),
    children: [...nic.macvlans, ...nic.vlans.values()].map(({ name }) => name).sort(),
  };
}

/** Returns the field `otherDefaultRoutes` of an observation, unless the daemon watches all NICs of the host. */
export function observeOtherDefaultRoutes(host: Host, watched: readonly string[]): { otherDefaultRoutes?: (4 | 6)[] } {
  if ([...host.nics.keys()].every((nic) => watched.includes(nic))) return {};
  const otherDefaultRoutes = ([4, 6] as const).filter((family) => {
    const routes = host.routes.list.filter((route) => route.family === family && route.destination.endsWith('/0'));
    return routes.length > 0 && !routes.some((route) => watched.some((nic) => leavesBy(route, nic)));
  });
  return { otherDefaultRoutes };
}

function lagOf(nic: Nic): Pick<NicObservation, 'ports' | 'bond'> {
  const { name, lag } = nic.vlan?.lower ?? nic;
  if (lag === undefined) return {};
  if (lag.kind === 'team') return { ports: lag.observed() };
  const mode = lag.kind === 'lacp' ? 'lacp' : 'active-backup';
  const { minLinks } = lag;
  return {
    ports: lag.observed(),
    bond: {
      name,
      mode,
      hasArpMonitor: false,
      ...(minLinks > 1 && { minLinks }),
      ...(nic.vlan && { vlan: nic.vlan.id }),
    },
  };
}

function kindOf(nic: Nic): { kind?: string; below?: string } {
  if (nic instanceof Macvlan) return { kind: 'macvlan', below: nic.below.name };
  if (nic.vlan !== undefined) return { kind: 'vlan' };
  if (nic.lag !== undefined) return { kind: 'bond' };
  return nic.physical ? {} : { kind: 'veth' };
}

function withRemainingLifetime(host: Host, held: Address): Address {
  const validS = remainingValidLifetimeSeconds(host, held);
  return validS === undefined ? { ...held } : { ...held, validS };
}

function leavesBy(route: Route, nic: string): boolean {
  return route.nic === nic || (route.nextHops ?? []).some((leg) => leg.nic === nic);
}

function neighboursOf(host: Host, nic: Nic): NicObservation['neighbours'] {
  return host.neighbours.on(nic.name).flatMap(({ address, mac, state: present }) => {
    const state = reportedNeighbourState(present);
    return state === 0 ? [] : [{ family: ipFamily(address), address, mac, state, flags: 0 }];
  });
}

function settingsOf(host: Host, nic: string): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const { name, group, key } of SETTINGS) {
    const value = host.sysctl(group, nic, key);
    if (value !== undefined) settings[name] = value;
  }
  return settings;
}
