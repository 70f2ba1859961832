/**
 * Keeps baton from taking a virtual IP that other software is serving, as during a migration from keepalived. It applies
 * to packages that this daemon has not seen on any node, and while a peer may be serving without a lease (rule O7), so
 * ordinary failovers and moves never wait for it.
 *
 *   on another host   probe ──nobody answers──▶ the package may start
 *   on this host      leave the address alone and ungated ──it gets a lifetime──▶ adopt it in place
 *                                                         └─it is removed───────▶ probe
 *
 * `baton cutover` gives the address a lifetime once it has ended keepalived.
 */

import {
  ARP_FRAMES_PER_START,
  countIpv4VirtualIps,
  fitsArpInspection,
} from '../../../base/configured/arp-inspection.js';
import type { DecisionInputs } from '../../../base/equality.js';
import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Address } from '../../input.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import type { OperatorRequest } from '../../request.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import { arpFramesAllowedAt } from '../announce/arp-budget.js';
import type { TakeoverContext } from '../context.js';
import { activeNicForNet } from '../host/own-nets.js';
import { isSilent, advanceProbe, addressesToProbe } from './first-claim-probe.js';
import { findFloatingAddress, nicAddressKey } from './floating-address.js';
import { floatingInterfaceNames, addressIdOn } from './floating-interfaces.js';
import { hasValidLease, isPlacedHere } from './serving-permission.js';
import type { FirstClaimsState } from './state.js';

/** The other nodes begin to probe only when the package's own node should have started it. */
const STANDBY_DELAY_MS: Ms = 500;

const alarmKey = (name: string): AlarmKey<'address-in-use'> => `in use ${name}`;

/** `inherited` lists the virtual IPs that other software was serving on this host when the daemon started. */
export function enableFirstClaimChecks({ env, state }: TakeoverContext, inherited: readonly string[]): void {
  const claims: FirstClaimsState = { served: {}, probes: {}, inherited: {}, isAllServed: false };
  for (const address of inherited) {
    const name = findFloatingAddress(env.cluster, address)?.package;
    if (name === undefined) continue;
    (claims.inherited[name] ??= { addresses: [], wasSeen: false, isReleased: false }).addresses.push(address);
    env.jobs[name]!.servedByOther = 'here';
  }
  state.floating.firstClaims = claims;
}

/** Records the packages that a peer reports as started. */
export function notePackagesServedByPeer(
  claims: FirstClaimsState,
  jobs: Readonly<Record<string, { state: string }>>,
): void {
  for (const name in jobs) {
    if (jobs[name]!.state === 'starting' || jobs[name]!.state === 'running') claims.served[name] = true;
  }
}

/** Rule O8: a forced start may displace a sole voter whose kernel still answers, so every package is probed again. */
export function probeAgainIfForced({ state }: TakeoverContext, request: OperatorRequest): void {
  const claims = state.floating.firstClaims;
  if (claims === undefined || request.ask !== 'cluster-run' || !request.force || request.dryRun) return;
  claims.served = {};
  claims.isAllServed = false;
}

/** Why another host may be answering for the addresses of a package that is not being served here. */
type ClaimDoubt =
  | 'none'
  /** No baton node is known to have served the package, so other software may. */
  | 'first-start'
  /** Rule O7: the peer may be serving without a lease, so its kernel may still answer. */
  | 'contested';

function claimDoubt(context: TakeoverContext, claims: FirstClaimsState, name: string): ClaimDoubt {
  if (context.state.floating.adopting.includes(name)) return 'none';
  switch (context.env.jobs[name]!.state) {
    case 'halted':
      if (mayPeerAnswer(context, name)) return 'contested';
      return claims.served[name] ? 'none' : 'first-start';
    case 'suspended':
      return mayPeerAnswer(context, name) ? 'contested' : 'none';
    case 'starting':
    case 'running':
    case 'halting':
      return 'none';
  }
}

function mayPeerAnswer({ env, peers }: TakeoverContext, name: string): boolean {
  return peers.mayServeUnleased() && findPackage(env.cluster, name)!.nodes.length > 1;
}

function canProbeResolve(context: TakeoverContext, doubt: ClaimDoubt): boolean {
  switch (doubt) {
    case 'none':
      return false;
    case 'first-start':
      return true;
    case 'contested':
      // Silence from before the lease proves nothing, because this node may have been cut off then.
      return hasValidLease(context);
  }
}

/** Returns the virtual IPs that the gate must not block yet. */
export function ungatedAddresses(claims: FirstClaimsState | undefined): string[] {
  return Object.values(claims?.inherited ?? {}).flatMap(({ addresses }) => addresses);
}

export function nextFirstClaimProbeAt(claims: FirstClaimsState | undefined): Ms {
  return Object.values(claims?.probes ?? {}).reduce((at, { dueAt }) => Math.min(at, dueAt), Infinity);
}

/** Adds the peers' reports that begin or end a probe to the values that cause an evaluation. */
export function addFirstClaimInputs({ state, peers, servingPermission }: TakeoverContext, facts: DecisionInputs): void {
  const claims = state.floating.firstClaims;
  if (claims === undefined) return;
  facts.push(peers.mayServeUnleased());
  for (const name of claims.waiting ?? []) {
    const node = servingPermission.clusterState?.placements[name]?.node;
    facts.push(name in claims.served, node != null && peers.reportsHalted(node, name));
  }
}

/** Returns whether a package with inherited addresses now runs, so that the gate must begin to guard them. */
export function hasAdoptedAddresses({ env, state }: TakeoverContext): boolean {
  return Object.keys(state.floating.firstClaims?.inherited ?? {}).some((name) => env.jobs[name]?.state === 'running');
}

/** Decides for each package whether it may be started, and sends the probes that are due. */
export function advanceFirstClaims(context: TakeoverContext): void {
  const { env, state, servingPermission } = context;
  const claims = state.floating.firstClaims;
  if (claims === undefined) return;
  const overrides = servingPermission.clusterState?.orders;
  claims.isAllServed = true;
  claims.waiting = [];
  for (const name of Object.keys({ ...claims.probes, ...claims.inherited })) {
    if (!(name in env.jobs)) forgetPackage(context, claims, name);
  }
  for (const [name, job] of Object.entries(env.jobs)) {
    if (job.state !== 'halted' || state.floating.adopting.includes(name)) claims.served[name] = true;
    // Other software may take the addresses of a package that an operator has stopped.
    else if (overrides?.clusterHalted || overrides?.packages[name]?.halted) delete claims.served[name];
    const isSettled = !(name in claims.probes || name in claims.inherited);
    if (name in claims.inherited) advanceInheritance(context, claims, name);
    const doubt = claimDoubt(context, claims, name);
    if (doubt === 'none' && isSettled) continue;
    claims.isAllServed &&= name in claims.served;
    if (name in claims.inherited || servingPermission.clusterState?.placements[name]?.state === 'run') {
      claims.waiting.push(name);
    }
    if (canProbeResolve(context, doubt) && shouldProbe(context, claims, name)) {
      claims.probes[name] ??= { dueAt: firstProbeAt(context, claims, name, doubt), silentRounds: 0, answeredRounds: 0 };
      advanceProbe(context, claims, name);
    } else {
      delete claims.probes[name];
    }
    reportOtherOwner(context, claims, name);
    if (claims.probes[name]?.isSlowed) job.isBusy = true;
    else if (job.isBusy && !(name in state.programs)) delete job.isBusy;
  }
}

function forgetPackage(context: TakeoverContext, claims: FirstClaimsState, name: string): void {
  delete claims.probes[name];
  endInheritance(context, claims, name);
  clearTakeoverAlarm(context, alarmKey(name));
}

function endInheritance({ state }: TakeoverContext, claims: FirstClaimsState, name: string): void {
  if (name in claims.inherited) state.floating.gate.again = true;
  delete claims.inherited[name];
}

function observedLocations(env: NodeEnvironment, addresses: readonly string[]): { nic: string; address: Address }[] {
  return floatingInterfaceNames(env).flatMap((nic) =>
    (env.host[nic]?.addresses ?? []).flatMap((address) =>
      addresses.includes(addressIdOn(env, nic, address.local)) ? { nic, address } : [],
    ),
  );
}

function advanceInheritance(context: TakeoverContext, claims: FirstClaimsState, name: string): void {
  const { env, state, now } = context;
  const inherited = claims.inherited[name]!;
  const job = env.jobs[name]!;
  // The addresses stay ungated while the package starts, because the gate opens only once its programs run.
  if (job.state === 'starting') return;
  const found = observedLocations(env, inherited.addresses);
  if (claims.served[name] || (inherited.wasSeen && found.length === 0)) return endInheritance(context, claims, name);
  inherited.wasSeen ||= found.length > 0;
  inherited.isReleased = found.length > 0 && found.every(({ address }) => address.validS !== undefined);
  // An expiry time that has passed makes the first evaluation that serves the address replace its long lifetime.
  for (const { nic, address } of found) {
    if (inherited.isReleased && isPlacedHere(context, name)) state.floating.until[nicAddressKey(nic, address)] = now;
    else delete state.floating.until[nicAddressKey(nic, address)];
  }
}

/** Every node probes for a package that waits to start, so that the coordinator also knows why it waits. */
function shouldProbe(context: TakeoverContext, claims: FirstClaimsState, name: string): boolean {
  const placement = context.servingPermission.clusterState?.placements[name];
  if (placement?.state !== 'run' || placement.node === null || context.state.stopping !== null) return false;
  const isAwaited = isPlacedHere(context, name) || context.peers.reportsHalted(placement.node, name);
  return isAwaited && addressesToProbe(context, claims, name).length > 0;
}

/** The very first start waits, for a second at most, until all of its frames fit below the limit of ARP inspection. */
function firstProbeAt(context: TakeoverContext, claims: FirstClaimsState, name: string, doubt: ClaimDoubt): Ms {
  const { env, state, now } = context;
  if (!isPlacedHere(context, name)) return now + STANDBY_DELAY_MS;
  if (doubt === 'contested') return now;
  return addressesToProbe(context, claims, name).reduce((at, { net, prefix }) => {
    if (prefix.family === 6 || !fitsArpInspection(env.cluster, net)) return at;
    const frames = ARP_FRAMES_PER_START * countIpv4VirtualIps(env.cluster, net);
    return Math.max(at, arpFramesAllowedAt(state.announcer, activeNicForNet(context, net)!, frames));
  }, now);
}

/** Returns whether the package must not start on this node yet. */
export function isFirstClaimPending(context: TakeoverContext, name: string): boolean {
  const claims = context.state.floating.firstClaims;
  if (claims === undefined || claimDoubt(context, claims, name) === 'none') return false;
  if (claims.inherited[name]?.isReleased === false) return true;
  const probe = claims.probes[name];
  return addressesToProbe(context, claims, name).length > 0 && (probe === undefined || !isSilent(probe));
}

function reportOtherOwner(context: TakeoverContext, claims: FirstClaimsState, name: string): void {
  const job = context.env.jobs[name]!;
  const [inherited, probe] = [claims.inherited[name], claims.probes[name]];

  if (inherited !== undefined && job.state === 'halted') {
    job.servedByOther = 'here';
    raiseTakeoverAlarm(context, alarmKey(name), 'address-in-use', { package: name, address: inherited.addresses[0]! });
  } else if (probe?.owner !== undefined) {
    job.servedByOther = 'elsewhere';
    const { address, mac } = probe.owner;
    raiseTakeoverAlarm(context, alarmKey(name), 'address-in-use', { package: name, address, mac });
  } else {
    delete job.servedByOther;
    clearTakeoverAlarm(context, alarmKey(name));
  }
}
