/**
 * Simulates what the kernel does when an address is added or deleted, or a NIC is set up or down (net/ipv4/devinet.c,
 * net/ipv6/addrconf.c).
 */

import { samePrefix, isLinkLocal } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import type { Address } from '../../../src/core/input.js';
import type { HostClock } from '../host/host-clock.js';
import type { Random } from '../random.js';
import type { SimulationEnvironment } from '../wire.js';
import type { NeighbourTable } from './neighbours.js';
import { IFA_F, type Nic } from './nic.js';
import { linkLocalFromMac } from './prefix.js';
import type { Errno, Routes } from './routes.js';

const SCOPE_LINK = 253;
/** The value of IFAPROT_KERNEL_LL, which marks a link-local address that the kernel created. */
const PROTOCOL_KERNEL_LL = 3;
/**
 * The duration of duplicate address detection (RFC 4862 section 5.4): a random delay of up to one second, plus one
 * second.
 */
const DAD_MS = { from: 1000, to: 2000 };

/** The part of a host that changes of addresses and link states use. */
interface AddressesHost {
  readonly sim: SimulationEnvironment;
  readonly random: Random;
  readonly clock: HostClock;
  readonly routes: Routes;
  readonly neighbours: NeighbourTable;
  sysctl(group: string, nic: string, key: string): string | undefined;
  effectiveSysctl(group: string, nic: string, key: string): number;
  owns(address: string): boolean;
  notifyChanged(nic: string): void;
}

export function addAddress(host: AddressesHost, nic: Nic, address: Address): Errno | null {
  return address.family === 4 ? addV4(host, nic, address) : addV6(host, nic, address);
}

/** How late an expired address is removed. The kernel does not check lifetimes at exact times. */
const EXPIRY_LATE_MS = { from: 0, to: 1000 };
/** The tolerance for floating-point rounding errors, in seconds. */
const ROUNDING_S = 1e-6;
const expiries = new WeakMap<Address, Ms>();

/** Returns the remaining valid lifetime of an address in seconds, as the kernel reports it. */
export function remainingValidLifetimeSeconds(host: AddressesHost, held: Address): number | undefined {
  const end = expiries.get(held);
  return end === undefined ? undefined : Math.max(0, Math.ceil((end - host.clock.now) / 1000 - ROUNDING_S));
}

/** Schedules the removal of the address at the end of its lifetime. */
function expire(host: AddressesHost, nic: Nic, held: Address): void {
  if (held.validS === undefined) return;
  const end = host.clock.now + held.validS * 1000;
  expiries.set(held, end);
  host.sim.clock.at(
    host.clock.toSimulationTime(end) + host.random.between(EXPIRY_LATE_MS.from, EXPIRY_LATE_MS.to),
    () => {
      if (nic.addresses.includes(held)) deleteAddress(host, nic, held);
    },
  );
}

/**
 * Simulates RTM_NEWADDR with NLM_F_REPLACE on an existing address. It replaces the user flags, the protocol and the
 * lifetimes, and does not start duplicate address detection.
 */
export function renewAddress(host: AddressesHost, nic: Nic, address: Address): Errno | null {
  const at = nic.addresses.findIndex((one) => one.local === address.local && one.prefixLength === address.prefixLength);
  const held = nic.addresses[at];
  if (!held) return addAddress(host, nic, address);
  const kept = held.flags & (IFA_F.secondary | IFA_F.tentative);
  nic.addresses[at] = {
    ...address,
    flags: address.flags | kept | (address.validS === undefined ? IFA_F.permanent : 0),
  };
  expire(host, nic, nic.addresses[at]);
  host.notifyChanged(nic.name);
  return null;
}

export function deleteAddress(host: AddressesHost, nic: Nic, address: Address): Errno | null {
  const held = nic.addresses.find((one) => one.local === address.local && one.prefixLength === address.prefixLength);
  if (!held) return 'EADDRNOTAVAIL';
  if (held.family === 4) deleteV4(host, nic, held);
  else deleteV6(host, nic, held);
  return null;
}

/**
 * Sets the NIC down. Its routes are removed, and so are its IPv6 addresses unless `keep_addr_on_down` is set. IPv4
 * addresses stay.
 */
export function setNicAdminDown(host: AddressesHost, nic: Nic): void {
  nic.admin = false;
  host.routes.flush(nic.name, 4);
  host.routes.flush(nic.name, 6);
  host.neighbours.flush(nic.name, false);
  const keeps = host.effectiveSysctl('ipv6/conf', nic.name, 'keep_addr_on_down') > 0;
  for (const held of nic.addresses.filter((one) => one.family === 6)) {
    const kept = keeps && (held.flags & IFA_F.permanent) !== 0 && !isLinkLocal(held.local);
    if (!kept) nic.addresses.splice(nic.addresses.indexOf(held), 1);
    else if ((held.flags & IFA_F.nodad) === 0) held.flags |= IFA_F.tentative;
  }
  host.notifyChanged(nic.name);
}

/** Sets the NIC up. Only the kernel's own routes are restored, and the NIC gets its IPv6 link-local address. */
export function setNicAdminUp(host: AddressesHost, nic: Nic): void {
  nic.admin = true;
  for (const held of nic.addresses) {
    addPrefixRoute(host, nic, held);
    if (held.family === 6 && (held.flags & IFA_F.tentative) !== 0) detectDuplicates(host, nic, held);
  }
  addLinkLocalAddress(host, nic);
  host.notifyChanged(nic.name);
}

/** Disabling IPv6 removes all of the NIC's IPv6 addresses and routes. Enabling it restores only the link-local address. */
export function applyIpv6Setting(host: AddressesHost, nic: Nic): void {
  if (host.sysctl('ipv6/conf', nic.name, 'disable_ipv6') === '1') {
    for (const held of nic.addresses.filter(({ family }) => family === 6)) deleteV6(host, nic, held);
    host.routes.flush(nic.name, 6);
  } else if (nic.admin) {
    addLinkLocalAddress(host, nic);
  }
  host.notifyChanged(nic.name);
}

function addLinkLocalAddress(host: AddressesHost, nic: Nic): void {
  const makesLinkLocal = host.sysctl('ipv6/conf', nic.name, 'addr_gen_mode') !== '1';
  if (makesLinkLocal && host.sysctl('ipv6/conf', nic.name, 'disable_ipv6') !== '1') {
    const local = linkLocalFromMac(nic.mac);
    addV6(host, nic, { family: 6, local, prefixLength: 64, scope: SCOPE_LINK, flags: 0, protocol: PROTOCOL_KERNEL_LL });
  }
}

function addV4(host: AddressesHost, nic: Nic, address: Address): Errno | null {
  const inSubnet = nic.addresses.filter((one) => sameSubnet(one, address));
  if (inSubnet.some((one) => one.local === address.local)) return 'EEXIST';
  if (inSubnet.some((one) => one.scope !== address.scope)) return 'EINVAL';
  const secondary = inSubnet.length > 0 ? IFA_F.secondary : 0;
  const flags = (address.flags & ~IFA_F.secondary) | secondary | (address.validS === undefined ? IFA_F.permanent : 0);
  const held = { ...address, flags, label: address.label ?? nic.name };
  nic.addresses.push(held);
  expire(host, nic, held);
  addPrefixRoute(host, nic, held);
  host.notifyChanged(nic.name);
  return null;
}

function deleteV4(host: AddressesHost, nic: Nic, held: Address): void {
  const primary = (held.flags & IFA_F.secondary) === 0;
  const secondaries = primary ? nic.addresses.filter((one) => one !== held && sameSubnet(one, held)) : [];
  const promotes = host.effectiveSysctl('ipv4/conf', nic.name, 'promote_secondaries') > 0;
  if (!promotes) for (const address of secondaries) drop(host, nic, address);
  drop(host, nic, held);
  if (primary) {
    host.routes.delete(host.routes.prefixRoute(nic, 4, held.local, held.prefixLength, held.metric));
    const [promoted] = promotes ? secondaries : [];
    if (promoted) {
      promoted.flags &= ~IFA_F.secondary;
      addPrefixRoute(host, nic, promoted);
    }
  }
  if (!nic.addresses.some((one) => one.family === 4)) host.routes.flush(nic.name, 4);
  host.notifyChanged(nic.name);
}

/**
 * Removes the address from the NIC. If no other NIC has it, IPv4 routes that use it as their preferred source are
 * removed too.
 */
function drop(host: AddressesHost, nic: Nic, held: Address): void {
  nic.addresses.splice(nic.addresses.indexOf(held), 1);
  if (!host.owns(held.local)) {
    host.routes.removeWhere((route) => route.family === 4 && route.preferredSource === held.local);
  }
}

function addV6(host: AddressesHost, nic: Nic, address: Address): Errno | null {
  if (host.sysctl('ipv6/conf', nic.name, 'disable_ipv6') === '1') return 'EACCES';
  if (nic.addresses.some((one) => one.local === address.local)) return 'EEXIST';
  const checked = (address.flags & IFA_F.nodad) === 0 && host.effectiveSysctl('ipv6/conf', nic.name, 'accept_dad') > 0;
  const flags = (address.flags & ~IFA_F.tentative) | (address.validS === undefined ? IFA_F.permanent : 0);
  const held = { ...address, flags: flags | (checked ? IFA_F.tentative : 0) };
  nic.addresses.push(held);
  expire(host, nic, held);
  addPrefixRoute(host, nic, held);
  if (checked) detectDuplicates(host, nic, held);
  host.notifyChanged(nic.name);
  return null;
}

function deleteV6(host: AddressesHost, nic: Nic, held: Address): void {
  nic.addresses.splice(nic.addresses.indexOf(held), 1);
  const route = host.routes.prefixRoute(nic, 6, held.local, held.prefixLength, held.metric);
  const deleteRoute = (): void => {
    const shared = nic.addresses.some((other) => other.family === 6 && sameSubnet(other, held));
    if (!shared && (held.flags & IFA_F.noprefixroute) === 0) host.routes.delete(route);
  };
  // The route of a subnet lasts as long as the address would have.
  const end = held.prefixLength < 128 ? expiries.get(held) : undefined;
  if (end !== undefined && end > host.clock.now) host.sim.clock.at(host.clock.toSimulationTime(end), deleteRoute);
  else deleteRoute();
  host.routes.forgetSource(nic.name, held.local);
  host.notifyChanged(nic.name);
}

function addPrefixRoute(host: AddressesHost, nic: Nic, held: Address): void {
  const hidden = (held.flags & (IFA_F.noprefixroute | (held.family === 4 ? IFA_F.secondary : 0))) !== 0;
  if (hidden || !nic.admin || (held.family === 4 && held.prefixLength === 32)) return;
  host.routes.addPrefixRoute(host.routes.prefixRoute(nic, held.family, held.local, held.prefixLength, held.metric));
}

function detectDuplicates(host: AddressesHost, nic: Nic, held: Address): void {
  host.sim.clock.after(host.random.between(DAD_MS.from, DAD_MS.to), () => {
    if (!nic.addresses.includes(held) || !nic.admin) return;
    // Duplicate address detection waits until the NIC has a carrier.
    if (!nic.running) {
      detectDuplicates(host, nic, held);
      return;
    }
    held.flags &= ~IFA_F.tentative;
    host.notifyChanged(nic.name);
  });
}

function sameSubnet(first: Address, second: Address): boolean {
  return (
    first.family === second.family &&
    first.prefixLength === second.prefixLength &&
    samePrefix(first.local, second.local, first.prefixLength)
  );
}
