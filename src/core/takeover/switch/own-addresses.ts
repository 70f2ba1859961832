/**
 * Watches the addresses that the configuration gives this node. It probes for those that the host lacks at startup
 * before baton adds them (RFC 5227 section 2.1), and raises an alarm if one stays missing or another host uses it.
 */

import type { ClusterNode, IpPrefix, NodeNet } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { isRoutedNet } from '../../../base/configured/routed.js';
import type { Ms } from '../../../base/time.js';
import { buildAddressProbeFrame } from '../../health/targets/target-frames.js';
import type { Address } from '../../input.js';
import type { MissingAddress } from '../../reporting/alarm.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import { isOwnMac, parseAddressClaim } from '../announce/claim.js';
import type { TakeoverContext } from '../context.js';
import { onlyMonitors } from '../host/involvement.js';
import { findNetConfig, primaryAndStandbyNics } from '../host/own-nets.js';
import { addressesOfNet, isLeftToHost, isSupplied, leaseInSubnet } from './leased-addresses.js';
import type { NetState } from './state.js';

const PROBES = 3;
const PROBE_INTERVAL_MS: Ms = 100;
/** A DHCP client or a network script gets this long to provide an address. */
const MISSING_GRACE_MS: Ms = 3000;
/**
 * A claim is reported only after this many `nodeTimeout` periods. It may come from an interface whose new MAC is not yet
 * observed, or from a clone of this node, which has an alarm of its own.
 */
const CLAIM_GRACE_TIMEOUTS = 3;
const CLAIM_DURATION_MS: Ms = 60_000;

/** Maps each of the node's configured addresses to its network. */
export const netsByOwnAddress = memoizeByObject(
  ({ nets }: ClusterNode): ReadonlyMap<string, NodeNet> =>
    new Map(nets.flatMap((own) => own.addresses.map(({ address }) => [address, own] as const))),
);

/** Starts probing for the configured addresses that are not `known` from the host or from an earlier daemon. */
export function probeForAbsentAddresses(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  known: readonly Address[],
): void {
  const { env, state, now } = context;
  if (state.floating.firstClaims === undefined || onlyMonitors(env) || isRoutedNet(env.cluster, net.net)) return;
  if (findNetConfig(env, net.net)?.probeBeforeClaim === false) return;
  const addresses = own.addresses
    .map(({ address }) => address)
    .filter((address) => !known.some(({ local }) => local === address) && !isLeftToHost(context, net, address));
  if (addresses.length > 0) net.ownAddresses.probe = { addresses, sent: 0, dueAt: now };
}

/** Records a frame in which another host uses one of this node's configured addresses. */
export function recordClaimOfOwnAddress(context: TakeoverContext, nic: string, bytes: Uint8Array): void {
  const { env, state, now } = context;
  const claim = parseAddressClaim(bytes);
  const own = claim && netsByOwnAddress(env.self).get(claim.address);
  const net = own && state.nets[own.net];
  if (!claim || !own || !net || !primaryAndStandbyNics(own).includes(nic) || isOwnMac(context, claim.mac)) return;
  const { address, mac } = claim;
  const known = net.ownAddresses.claims?.[address];
  if (net.ownAddresses.probe?.addresses.includes(address)) (net.ownAddresses.taken ??= {})[address] = mac;
  if (context.peers.isCloned?.()) return;
  const reportAt = known?.reportAt ?? now + CLAIM_GRACE_TIMEOUTS * env.cluster.timing.nodeTimeoutMs;
  (net.ownAddresses.claims ??= {})[address] = { mac, reportAt, lastAt: now };
  if (known === undefined) net.dirty = true;
}

/** Records which of the addresses that a change adds are configured ones that the host lacks. */
export function recordSuppliedAddresses(context: TakeoverContext, own: NodeNet, net: NetState, added: string[]): void {
  const present = addressesOfNet(context, own).map(({ local }) => local);
  const supplied = added.filter(
    (local) => own.addresses.some(({ address }) => address === local) && !present.includes(local),
  );
  if (supplied.length > 0) {
    net.ownAddresses.supplied = [...new Set([...(net.ownAddresses.supplied ?? []), ...supplied])];
  }
}

export function setAddressesOwed({ ownAddresses }: NetState, areOwed: boolean): void {
  if (areOwed) ownAddresses.areOwed = true;
  else delete ownAddresses.areOwed;
}

export function watchOwnAddresses(context: TakeoverContext, own: NodeNet, net: NetState): void {
  sendDueProbes(context, net);
  const { env, state } = context;
  const needsWatching =
    state.leased?.length ||
    net.ownAddresses.taken ||
    net.ownAddresses.claims ||
    net.ownAddresses.lackingSince !== undefined;
  if (!needsWatching && !onlyMonitors(env)) return;
  const present = addressesOfNet(context, own);
  reportMissingAddresses(context, own, net, present);
  reportConflicts(context, own, net, present);
}

function sendDueProbes({ env, now, out }: TakeoverContext, net: NetState): void {
  const { probe } = net.ownAddresses;
  const active = env.host[net.active];
  if (probe === undefined || now < probe.dueAt || !active?.carrier) return;
  if (probe.sent++ === PROBES) {
    delete net.ownAddresses.probe;
    net.dirty = true;
    return;
  }
  probe.dueAt = now + PROBE_INTERVAL_MS;
  for (const address of probe.addresses.filter((it) => net.ownAddresses.taken?.[it] === undefined)) {
    out.push({
      kind: 'send-frame',
      nic: active.nic,
      bytes: buildAddressProbeFrame(env.cluster, active, address),
    });
  }
}

function reportMissingAddresses(context: TakeoverContext, own: NodeNet, net: NetState, present: Address[]): void {
  const { env, now } = context;
  const key = `address-missing ${net.net}` as const;
  const problems = own.addresses.flatMap((prefix) => {
    const found = present.find(({ local }) => local === prefix.address);
    if (found) delete net.ownAddresses.taken?.[prefix.address];
    return findProblem(context, own, net, prefix, found) ?? [];
  });
  // An interface without a link is reported as such, and its DHCP client can do nothing.
  if (problems.length === 0 || !env.host[net.active]?.carrier) {
    delete net.ownAddresses.lackingSince;
    return clearTakeoverAlarm(context, key);
  }
  net.ownAddresses.lackingSince ??= now;
  if (now >= net.ownAddresses.lackingSince + MISSING_GRACE_MS) {
    raiseTakeoverAlarm(context, key, 'address-missing', { net: net.net, nic: net.active, addresses: problems });
  }
}

function findProblem(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  prefix: IpPrefix,
  found: Address | undefined,
): MissingAddress | null {
  const { address } = prefix;
  const isLeased = context.state.leased?.includes(address) === true;
  if (found && !(isLeased && isSupplied(found))) return null;
  if (!isLeased && net.ownAddresses.taken?.[address] === undefined && !onlyMonitors(context.env)) return null;
  const usedBy = net.ownAddresses.taken?.[address] ?? net.ownAddresses.claims?.[address]?.mac ?? null;
  return {
    address,
    isLeased,
    isLeftOver: found !== undefined,
    assigned: leaseInSubnet(context, own, prefix)?.local ?? null,
    usedBy,
  };
}

function reportConflicts(context: TakeoverContext, own: NodeNet, net: NetState, present: Address[]): void {
  const { now } = context;
  if (net.ownAddresses.claims === undefined) return;
  const key = `own-conflict ${net.net}` as const;
  const claims = Object.entries(net.ownAddresses.claims).filter(
    ([address, { mac, lastAt }]) =>
      now < lastAt + CLAIM_DURATION_MS &&
      !isOwnMac(context, mac) &&
      !context.peers.isCloned?.() &&
      netsByOwnAddress(context.env.self).get(address) === own,
  );
  if (claims.length > 0) net.ownAddresses.claims = Object.fromEntries(claims);
  else delete net.ownAddresses.claims;
  const conflicts = claims
    .filter(([address, { reportAt }]) => now >= reportAt && present.some(({ local }) => local === address))
    .map(([address, { mac }]) => ({ address, mac }));
  if (conflicts[0]) {
    raiseTakeoverAlarm(context, key, 'address-conflict', {
      kind: 'own-address',
      address: conflicts[0].address,
      net: net.net,
      conflicts,
    });
  } else {
    clearTakeoverAlarm(context, key);
  }
}

/** Returns the times at which `watchOwnAddresses` has work without new input. Some may be in the past. */
export function ownAddressDeadlines({ ownAddresses: { probe, lackingSince, claims } }: NetState): Ms[] {
  return [
    ...(probe ? [probe.dueAt] : []),
    ...(lackingSince === undefined ? [] : [lackingSince + MISSING_GRACE_MS]),
    ...Object.values(claims ?? {}).flatMap(({ reportAt, lastAt }) => [reportAt, lastAt + CLAIM_DURATION_MS]),
  ];
}
