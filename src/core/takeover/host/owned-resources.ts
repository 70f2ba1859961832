/**
 * The kernel objects that baton itself has added, and where. baton only ever removes these, and defends their addresses
 * like configured ones. Anything that belongs on a primary NIC is not listed, whoever put it back there.
 */

import type { KernelNetworkChange } from '../../action.js';
import type { Address, Neighbour, Route } from '../../input.js';
import { addressKey, neighborKey, canonicalRouteText } from '../nic-config/identity.js';
import type { SysctlChange } from './settings.js';

export interface OwnedResources {
  addresses: { nic: string; address: Address }[];
  routes: Route[];
  neighbours: { nic: string; neighbour: Neighbour }[];
  groups: { nic: string; group: string }[];
  settings: SysctlChange[];
}

export function emptyOwnedResources(): OwnedResources {
  return { addresses: [], routes: [], neighbours: [], groups: [], settings: [] };
}

/**
 * Returns the list of addresses, routes and other objects that baton itself has added, as it will be after these steps.
 * Anything that returns to one of the `primaryNics` leaves the list.
 */
export function ownedResourcesAfterSteps(
  owned: OwnedResources,
  steps: readonly KernelNetworkChange[],
  primaryNics: readonly string[],
): OwnedResources {
  const after: OwnedResources = {
    addresses: [...owned.addresses],
    routes: [...owned.routes],
    neighbours: [...owned.neighbours],
    groups: [...owned.groups],
    settings: owned.settings,
  };
  for (const step of steps) recordStep(after, step, primaryNics);
  return after;
}

function recordStep(owned: OwnedResources, step: KernelNetworkChange, primaryNics: readonly string[]): void {
  switch (step.do) {
    case 'add-address':
    case 'delete-address': {
      const { nic, address } = step;
      owned.addresses = owned.addresses.filter((x) => x.nic !== nic || addressKey(x.address) !== addressKey(address));
      if (step.do === 'add-address' && !primaryNics.includes(nic)) owned.addresses.push({ nic, address });
      return;
    }
    case 'replace-route':
    case 'append-route':
    case 'delete-route': {
      const text = canonicalRouteText(step.route);
      owned.routes = owned.routes.filter((x) => canonicalRouteText(x) !== text);
      if (step.do !== 'delete-route' && !primaryNics.includes(step.route.nic)) owned.routes.push(step.route);
      return;
    }
    case 'set-neighbour':
    case 'delete-neighbour': {
      const { nic, neighbour } = step;
      const key = neighborKey(neighbour);
      owned.neighbours = owned.neighbours.filter((x) => x.nic !== nic || neighborKey(x.neighbour) !== key);
      if (step.do === 'set-neighbour' && !primaryNics.includes(nic)) owned.neighbours.push({ nic, neighbour });
      return;
    }
    case 'join-group':
    case 'leave-group': {
      const { nic, group } = step;
      owned.groups = owned.groups.filter((x) => x.nic !== nic || x.group !== group);
      if (step.do === 'join-group') owned.groups.push({ nic, group });
      return;
    }
    case 'flush-neighbours':
    case 'set-sysctl':
    case 'add-macvlan':
    case 'delete-macvlan':
    case 'set-link':
    case 'set-mac':
      return;
  }
}

/** The part of the takeover stage's state that the functions below change. No other code assigns it. */
interface Owner {
  ownedResources: OwnedResources;
}

/** Takes over a whole list, which an earlier daemon has left, or which includes a failover that is in progress. */
export function adoptOwnedResources(state: Owner, owned: OwnedResources): void {
  state.ownedResources = owned;
}

export function recordKernelSteps(
  state: Owner,
  steps: readonly KernelNetworkChange[],
  primaryNics: readonly string[],
): void {
  state.ownedResources = ownedResourcesAfterSteps(state.ownedResources, steps, primaryNics);
}

/**
 * Forgets the kernel objects on a NIC that has disappeared. The NIC's sysctl changes are kept with its ifindex, because
 * it may only have been renamed and may return under its name.
 */
export function forgetNicResources(state: Owner, nic: string): void {
  const owned = state.ownedResources;
  state.ownedResources = {
    ...owned,
    addresses: owned.addresses.filter((x) => x.nic !== nic),
    routes: owned.routes.filter((route) => route.nic !== nic),
    neighbours: owned.neighbours.filter((x) => x.nic !== nic),
    groups: owned.groups.filter((x) => x.nic !== nic),
  };
}

export function recordSysctlChanges(state: Owner, changes: readonly SysctlChange[]): void {
  state.ownedResources = { ...state.ownedResources, settings: [...state.ownedResources.settings, ...changes] };
}

/** Forgets the sysctl changes that were restored, refused or replaced. */
export function forgetSysctlChanges(state: Owner, isGone: (change: SysctlChange) => boolean): void {
  const settings = state.ownedResources.settings.filter((change) => !isGone(change));
  state.ownedResources = { ...state.ownedResources, settings };
}
