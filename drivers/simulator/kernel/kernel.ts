/**
 * Applies each change that the netlink worker requests to a simulated kernel. The result is success or the errno that a
 * real kernel would return.
 */

import type { KernelNetworkChange } from '../../../src/core/action.js';
import type { Address } from '../../../src/core/input.js';
import type { Host } from '../host/host.js';
import { addAddress, deleteAddress, renewAddress, setNicAdminDown, setNicAdminUp } from './addresses.js';
import { Macvlan } from './macvlan.js';
import type { Nic } from './nic.js';
import type { Errno } from './routes.js';

export function applySimulatedKernelChange(host: Host, step: KernelNetworkChange): Errno | null {
  switch (step.do) {
    case 'replace-route':
      return host.routes.put(step.route, 'replace');
    case 'append-route':
      return host.routes.put(step.route, 'append');
    case 'delete-route':
      return host.routes.delete(step.route);
    case 'add-macvlan':
      return addMacvlan(host, step);
    case 'set-sysctl':
      if (!host.nics.has(step.nic) || !host.sysctls.write(step.name, step.value)) return 'ENOENT';
      host.notifyChanged(step.nic);
      return null;
    default:
      return applyToNic(host, step);
  }
}

type NicStep = Exclude<
  KernelNetworkChange,
  { do: 'replace-route' | 'append-route' | 'delete-route' | 'add-macvlan' | 'set-sysctl' }
>;

function applyToNic(host: Host, step: NicStep): Errno | null {
  const nic = host.nics.get(step.nic) ?? (step.do === 'delete-address' ? findRenamedNic(host, step.nic) : undefined);
  if (!nic) return 'ENODEV';
  switch (step.do) {
    case 'add-address':
      return step.renew
        ? renewAddress(host, nic, sanitizeAddress(host, nic.name, step.address))
        : addAddress(host, nic, sanitizeAddress(host, nic.name, step.address));
    case 'delete-address':
      return deleteAddress(host, nic, step.address);
    case 'set-neighbour':
      host.neighbours.set(nic.name, step.neighbour.address, step.neighbour.mac, step.neighbour.state);
      return null;
    case 'delete-neighbour':
      return host.neighbours.delete(nic.name, step.neighbour.address) ? null : 'ENOENT';
    case 'flush-neighbours':
      host.neighbours.flush(nic.name, true);
      return null;
    case 'join-group':
      nic.groups.daemon.add(step.group);
      host.notifyChanged(nic.name);
      return null;
    case 'delete-macvlan':
      if (!(nic instanceof Macvlan)) return 'EPERM';
      host.unplug(nic.name);
      return null;
    case 'set-mac':
      nic.mac = step.mac;
      // As on NETDEV_CHANGEADDR, permanent neighbor entries are flushed too.
      host.neighbours.flush(nic.name, false);
      host.notifyChanged(nic.name);
      return null;
    case 'set-link':
      return setLink(host, nic, step.up);
    case 'leave-group':
      nic.groups.daemon.delete(step.group);
      host.notifyChanged(nic.name);
      return null;
  }
}

function addMacvlan(
  host: Host,
  { nic, below, mac, alias }: Extract<KernelNetworkChange, { do: 'add-macvlan' }>,
): Errno | null {
  const under = host.nics.get(below);
  const there = host.nics.get(nic);
  if (!under) return 'ENODEV';
  if (there) return there instanceof Macvlan && there.below === under && there.mac === mac ? null : 'EEXIST';
  host.addMacvlan(nic, mac, under, alias);
  return null;
}

/** Sets a link up or down. As in macvlan_open, a macvlan cannot be set up while its lower device is down. */
function setLink(host: Host, nic: Nic, up: boolean): Errno | null {
  if (up === nic.admin) return null;
  if (up && nic instanceof Macvlan && !nic.below.admin) return 'ENETDOWN';
  if (up) setNicAdminUp(host, nic);
  else setNicAdminDown(host, nic);
  return null;
}

/**
 * Finds a NIC by its previous name. The real netlink worker identifies a NIC by its ifindex, so renaming does not
 * affect it.
 */
function findRenamedNic(host: Host, former: string): Nic | undefined {
  return [...host.nics.values()].find((nic) => nic.formerName === former);
}

/**
 * The address flags that user space may set (linux/if_addr.h), which the real netlink worker passes on. An address
 * label is adjusted to the NIC's name.
 */
const USER_FLAGS = 0x02 | 0x04 | 0x10 | 0x100 | 0x200 | 0x400;

function sanitizeAddress(host: Host, nic: string, address: Address): Address {
  const fit = { ...address, flags: address.flags & USER_FLAGS };
  const [owner = '', ...rest] = (address.label ?? '').split(':');
  return owner === nic || !host.nics.has(owner) ? fit : { ...fit, label: [nic, ...rest].join(':') };
}

/** Returns whether the error means that the step's goal is already met. A repeated step then counts as successful. */
export function isAlreadyApplied(step: KernelNetworkChange, code: Errno): boolean {
  switch (step.do) {
    case 'add-address':
    case 'append-route':
    case 'join-group':
      return code === 'EEXIST';
    case 'delete-address':
    case 'delete-route':
    case 'delete-neighbour':
    case 'delete-macvlan':
    case 'leave-group':
      return code === 'EADDRNOTAVAIL' || code === 'ESRCH' || code === 'ENOENT' || code === 'ENODEV';
    case 'replace-route':
      return code === 'EEXIST';
    case 'set-link':
      return !step.up && code === 'ENODEV';
    case 'add-macvlan':
    case 'set-mac':
    case 'set-neighbour':
    case 'flush-neighbours':
    case 'set-sysctl':
      return false;
  }
}

/** The message for each errno, as from strerror(3). */
export const ERROR_TEXT: Record<Errno, string> = {
  EEXIST: 'File exists',
  ENOENT: 'No such file or directory',
  ESRCH: 'No such process',
  ENODEV: 'No such device',
  ENETDOWN: 'Network is down',
  ENETUNREACH: 'Nexthop has invalid gateway',
  EHOSTUNREACH: 'No route to host',
  EINVAL: 'Invalid argument',
  EACCES: 'Permission denied',
  EPERM: 'Operation not permitted',
  EADDRNOTAVAIL: 'Cannot assign requested address',
};

/** Returns the NICs whose state the step may change. */
export function affectedNics(step: KernelNetworkChange): string[] {
  return 'route' in step ? (step.route.nextHops ?? [step.route]).map((leg) => leg.nic) : [step.nic];
}
