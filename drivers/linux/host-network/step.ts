/**
 * Performs host configuration steps on the real kernel. Each step is one request, so it is atomic even if the daemon is
 * killed.
 */

import { MACVLAN_ALIAS_PREFIX } from '../../../src/base/macvlan.js';
import type { KernelNetworkChange } from '../../../src/core/action.js';
import type { Address } from '../../../src/core/input.js';
import { parseMac } from '../../../src/core/wire/mac.js';
import { encodeAddress, RTM_DELADDR, RTM_NEWADDR } from '../netlink/address.js';
import { encodeMacChange, RTM_DELLINK, RTM_NEWLINK, type Link } from '../netlink/link.js';
import { encodeAdminState, encodeAlias, encodeLinkDeletion, encodeMacvlan } from '../netlink/macvlan.js';
import { NetlinkError, NLM_F_APPEND, NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE } from '../netlink/message.js';
import { encodeNeighbour, NTF_PROXY, NUD_PERMANENT, RTM_DELNEIGH, RTM_NEWNEIGH } from '../netlink/neighbour.js';
import { encodeRoute, RTM_DELROUTE, RTM_NEWROUTE, type InterfaceNameLookup } from '../netlink/route.js';
import type { NetlinkRequest, RtnetlinkSession } from '../netlink/session.js';
import type { MulticastMemberships } from './multicast.js';
import { writeSysctl } from './sysctl.js';
import { dumpNeighbours } from './tables.js';

/**
 * The IFA_F_* flags that may be requested: nodad, optimistic, home address, managed temporaries, noprefixroute and
 * auto-join. The kernel sets the other flags itself, and IPv4 would accept them without validation.
 */
const USER_FLAGS = 0x02 | 0x04 | 0x10 | 0x100 | 0x200 | 0x400;
/** The maximum length of an address label, which is IFNAMSIZ without the terminating NUL. */
const LABEL_MAX = 15;
/** The errors that mean that the object to be added already exists. */
const ALREADY_EXISTS = ['EEXIST'];
/**
 * The errors that mean that the object to be removed is already gone, perhaps with its NIC or because IPv6 was disabled
 * there.
 */
const ALREADY_GONE = ['ENOENT', 'ESRCH', 'EADDRNOTAVAIL', 'ENODEV', 'ENXIO'];

export interface KernelStepContext {
  session: Pick<RtnetlinkSession, 'request' | 'requestAll' | 'get' | 'dump' | 'filters'>;
  names: InterfaceNameLookup & { indexByPreviousName(nic: string): number | undefined };
  memberships: Pick<MulticastMemberships, 'join' | 'leave'>;
  linkOf(nic: string): Link | undefined;
  /**
   * Returns whether the NIC is in the configuration file. An address label that begins with such a NIC's name is
   * renamed when the address moves.
   */
  isMonitored(nic: string): boolean;
}

/** Performs one step. Throws `NetlinkError`, or an `ErrnoException` from a file or socket. */
export function applyKernelNetworkChange(step: KernelNetworkChange, tools: KernelStepContext): void {
  switch (step.do) {
    case 'add-address':
    case 'delete-address':
      return ignoringErrors(harmlessErrors(step), () => {
        const { type, flags, parts } = addressRequest(step, tools);
        tools.session.request(type, flags, parts);
      });
    case 'replace-route':
      return request(tools, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, ALREADY_EXISTS, () =>
        encodeRoute(step.route, tools.names),
      );
    case 'append-route':
      return request(tools, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_APPEND, ALREADY_EXISTS, () =>
        encodeRoute(step.route, tools.names),
      );
    case 'delete-route':
      return request(tools, RTM_DELROUTE, 0, ALREADY_GONE, () => encodeRoute(step.route, tools.names));
    case 'set-neighbour':
      return request(tools, RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, [], () =>
        encodeNeighbour(indexOf(step.nic, tools), step.neighbour),
      );
    case 'delete-neighbour':
      return request(tools, RTM_DELNEIGH, 0, ALREADY_GONE, () =>
        encodeNeighbour(indexOf(step.nic, tools), { ...step.neighbour, mac: '' }),
      );
    case 'flush-neighbours':
      return flushNeighbours(tools.names.indexOf(step.nic), tools.session);
    case 'join-group':
      return tools.memberships.join(indexOf(step.nic, tools), step.group);
    case 'leave-group': {
      const ifindex = tools.names.indexOf(step.nic);
      return ifindex === undefined ? undefined : tools.memberships.leave(ifindex, step.group);
    }
    case 'add-macvlan':
      return addMacvlan(step, tools);
    case 'delete-macvlan':
      return deleteMacvlan(step.nic, tools);
    case 'set-mac':
      return setMac(indexOf(step.nic, tools), step.mac, tools);
    case 'set-link': {
      const ifindex = step.up ? indexOf(step.nic, tools) : tools.names.indexOf(step.nic);
      if (ifindex === undefined) return;
      return request(tools, RTM_NEWLINK, 0, step.up ? [] : ALREADY_GONE, () => encodeAdminState(ifindex, step.up));
    }
    case 'set-sysctl':
      return writeSysctl(step.name, step.value);
  }
}

export type AddressChangeStep = Extract<KernelNetworkChange, { do: 'add-address' | 'delete-address' }>;

export function isAddressStep(step: KernelNetworkChange): step is AddressChangeStep {
  return step.do === 'add-address' || step.do === 'delete-address';
}

/**
 * Performs all address steps, even if some fail, and returns each step's error or null. Throws like `applyKernelNetworkChange` if
 * the requests cannot be sent at all.
 */
export function performAddressSteps(
  steps: readonly AddressChangeStep[],
  tools: KernelStepContext,
): (NetlinkError | null)[] {
  const requests = steps.map((step) => addressRequest(step, tools));
  const outcomes = tools.session.requestAll(requests);
  return steps.map((step, i) => {
    const failure = outcomes[i] ?? null;
    return failure !== null && harmlessErrors(step).includes(failure.code) ? null : failure;
  });
}

function addressRequest(step: AddressChangeStep, tools: KernelStepContext): NetlinkRequest {
  if (step.do === 'add-address') {
    const address = addressForNic(step.nic, step.address, tools);
    const flags = step.renew ? NLM_F_REPLACE : NLM_F_CREATE | NLM_F_EXCL;
    return { type: RTM_NEWADDR, flags, parts: encodeAddress(indexOf(step.nic, tools), address) };
  }
  // Look the NIC up by its earlier name too, because a renamed NIC still has the address that must be deleted.
  const ifindex = indexOfPossiblyRenamed(step.nic, tools);
  return { type: RTM_DELADDR, flags: 0, parts: encodeAddress(ifindex, addressIdentity(step.address)) };
}

/** Returns the error codes that mean that the step's goal is already met. */
function harmlessErrors(step: AddressChangeStep): readonly string[] {
  return step.do === 'add-address' ? ALREADY_EXISTS : ALREADY_GONE;
}

/** Creates a macvlan. If the device already exists, it must be a macvlan on the same NIC with the same MAC address. */
function addMacvlan(
  { nic, below, mac, alias }: Extract<KernelNetworkChange, { do: 'add-macvlan' }>,
  tools: KernelStepContext,
): void {
  const under = indexOf(below, tools);
  const bytes = parseMac(mac);
  if (bytes === null) throw new NetlinkError('EINVAL', `${mac} is not a MAC address`);
  const existing = tools.linkOf(nic);
  if (existing === undefined) {
    tools.session.request(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, encodeMacvlan(nic, under, bytes));
  } else if (existing.kind !== 'macvlan' || existing.below !== under || existing.mac !== mac) {
    throw new NetlinkError('EEXIST', `a different interface named ${nic} already exists`);
  }
  if (existing?.alias !== alias) tools.session.request(RTM_NEWLINK, 0, encodeAlias(nic, alias));
}

/** Deletes a macvlan only if its alias has baton's marker. Any other interface is not baton's, whatever its name. */
function deleteMacvlan(nic: string, tools: KernelStepContext): void {
  const existing = tools.linkOf(nic);
  if (existing === undefined) return;
  if (existing.kind !== 'macvlan' || existing.alias?.startsWith(MACVLAN_ALIAS_PREFIX) !== true) {
    throw new NetlinkError('EPERM', `interface ${nic} was not created by baton`);
  }
  request(tools, RTM_DELLINK, 0, ALREADY_GONE, () => encodeLinkDeletion(existing.ifindex));
}

/** Sets a NIC's MAC address. If the driver returns EBUSY because the NIC is up, the NIC is set down for the change. */
function setMac(ifindex: number, mac: string, { session }: KernelStepContext): void {
  const bytes = parseMac(mac);
  if (bytes === null) throw new NetlinkError('EINVAL', `${mac} is not a MAC address`);
  const set = (): void => void session.request(RTM_NEWLINK, 0, encodeMacChange(ifindex, bytes));
  try {
    set();
  } catch (error) {
    if (!(error instanceof NetlinkError) || error.code !== 'EBUSY') throw error;
    session.request(RTM_NEWLINK, 0, encodeAdminState(ifindex, false));
    try {
      set();
    } finally {
      session.request(RTM_NEWLINK, 0, encodeAdminState(ifindex, true));
    }
  }
}

/**
 * Deletes the NIC's learned neighbor entries. Entries created in the meantime remain, since the NIC has no address left
 * from which the kernel could resolve neighbors.
 */
function flushNeighbours(ifindex: number | undefined, session: KernelStepContext['session']): void {
  if (ifindex === undefined) return;
  const learnt = dumpNeighbours(
    session,
    ifindex,
  )(ifindex).filter((entry) => !((entry.state & NUD_PERMANENT) | (entry.flags & NTF_PROXY)));
  for (const neighbour of learnt) {
    ignoringErrors(ALREADY_GONE, () =>
      session.request(RTM_DELNEIGH, 0, encodeNeighbour(ifindex, { ...neighbour, mac: '' })),
    );
  }
}

function request(
  tools: KernelStepContext,
  type: number,
  flags: number,
  done: readonly string[],
  parts: () => readonly Uint8Array[],
): void {
  ignoringErrors(done, () => tools.session.request(type, flags, parts()));
}

function ignoringErrors(done: readonly string[], ask: () => void): void {
  try {
    ask();
  } catch (error) {
    if (!(error instanceof NetlinkError) || !done.includes(error.code)) throw error;
  }
}

function indexOf(nic: string, tools: KernelStepContext): number {
  const ifindex = tools.names.indexOf(nic);
  if (ifindex === undefined) throw new NetlinkError('ENODEV', `interface ${nic} does not exist`);
  return ifindex;
}

function indexOfPossiblyRenamed(nic: string, tools: KernelStepContext): number {
  return tools.names.indexOf(nic) ?? tools.names.indexByPreviousName(nic) ?? indexOf(nic, tools);
}

/** Adapts an address for this NIC, so that its label follows the NIC's name. */
function addressForNic(nic: string, address: Address, tools: KernelStepContext): Address {
  const fit = { ...address, flags: address.flags & USER_FLAGS };
  if (address.label === undefined) return fit;
  const [owner = '', ...rest] = address.label.split(':');
  if (owner === nic || !tools.isMonitored(owner)) return fit;
  const label = [nic, ...rest].join(':');
  return { ...fit, label: label.length > LABEL_MAX ? nic : label };
}

/** Returns only the fields that identify an address on a NIC. The label and other attributes may have changed since. */
function addressIdentity({ family, local, prefixLength, peer, scope }: Address): Address {
  return { family, local, prefixLength, ...(peer !== undefined && { peer }), scope, flags: 0 };
}
