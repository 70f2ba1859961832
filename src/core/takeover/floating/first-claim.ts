/**
 * Keeps baton from taking a virtual IP that other software is serving, as during a migration from keepalived. It applies
 * to packages that this daemon has not seen on any node, and while a peer may be serving without a lease (rule O7), so
 * ordinary failovers and moves never wait for it.
 *
 *   on another host   probe ──nobody answers──▶ the package may start
 *   on this host      leave the address alone and ungated ──it gets a lifetime──▶ adopt it in place
 *                                                         └─it is removed───────▶ probe
 *
 * A switch with ARP suppression answers broadcast probes even for a dead host, but forwards unicast ones. After an answer,
 * the probes therefore go to the MAC address that answered. `baton cutover` gives the address a lifetime once it has ended keepalived.
 */
import type { DecisionInputs } from '../../base/equality.js';
import { findPackage } from '../../base/lookup.js';
import { ARP_FRAMES_PER_START, countIpv4VirtualIps, fitsArpInspection } from '../../configured/arp-inspection.js';
import { isRoutedNet } from '../../configured/routed.js';
import { buildAddressProbeFrame } from '../../health/targets/target-frames.js';
import type { Address, Ms } from '../../input.js';
import type { OperatorRequest } from '../../request.js';
import type { NodeEnvironment } from '../../environment.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import { arpFramesAllowedAt, countArpFrames } from '../announce/arp-budget.js';
import { isWithinProbeRate } from '../announce/peer-probe.js';
import { isOtherOwnMac, isOwnMac } from '../announce/claim.js';
import type { TakeoverContext } from '../context.js';
import {
  findFloatingAddress,
  type FloatingAddress,
  floatingAddressesOfPackage,
  nicAddressKey,
} from './floating-address.js';
import { floatingInterfaceNames, addressIdOn } from './floating-interfaces.js';
import { activeNicForNet, findNetConfig } from '../host/own-nets.js';
import { hasValidLease, isPlacedHere } from './serving-permission.js';
import type { FirstClaimProbe, FirstClaimsState } from './state.js';

const PROBE_INTERVAL_MS: Ms = 100;
/** The number of unanswered rounds of probes after which the addresses count as free. */
const SILENT_ROUNDS = 3;
/** The other nodes begin to probe only when the package's own node should have started it. */
const STANDBY_DELAY_MS: Ms = 500;
/** A host that has answered is probed less often, and must be silent for longer. */
const WATCH_INTERVAL_MS: Ms = 200;
const SILENT_ROUNDS_AFTER_ANSWER = 5;
/** The number of rounds from one broadcast to the next, while the host that has answered stays silent. */
const ROUNDS_PER_BROADCAST = 10;
/** One answered round raises no alarm, because it may come from a node that has only just started the package. */
export const ANSWERED_ROUNDS_UNTIL_ALARM = 2;
/** The other nodes learn of that start only from a heartbeat, so they wait this many intervals longer. */
const HEARTBEATS_UNTIL_STANDBY_ALARM = 3;
/** They must also hear from that node in this many rounds, because the first heartbeats may be older than the answer. */
const HEARD_ROUNDS_UNTIL_STANDBY_ALARM = 2;

const alarmKey = (name: string): string => `in use ${name}`;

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
  for (const name in jobs)
    if (jobs[name]!.state === 'starting' || jobs[name]!.state === 'running') claims.served[name] = true;
}

/** Rule O8: a forced start may displace a sole voter whose kernel still answers, so every package is probed again. */
export function probeAgainIfForced({ state }: TakeoverContext, request: OperatorRequest): void {
  const claims = state.floating.firstClaims;
  if (claims === undefined || request.ask !== 'cluster-run' || !request.force || request.dryRun) return;
  claims.served = {};
  claims.isAllServed = false;
}

/** Rule O7: returns whether the package may start or resume only after a probe, because the peer may still answer. */
function isContested({ env, state, peers }: TakeoverContext, name: string): boolean {
  const job = env.jobs[name]!.state;
  if ((job !== 'halted' && job !== 'suspended') || state.floating.adopting.includes(name)) return false;
  return peers.mayServeUnleased() && findPackage(env.cluster, name)!.nodes.length > 1;
}

/**
 * Records an address claim if it comes from another host and concerns a package that is being probed. The next round
 * draws the conclusion, because a package that starts elsewhere causes several frames for each of its addresses.
 */
export function recordFirstClaimAnswer(
  { env, state, now }: TakeoverContext,
  floating: FloatingAddress,
  mac: string,
): void {
  const probe = state.floating.firstClaims?.probes[floating.package];
  if (!probe || findNetConfig(env, floating.net)?.probeBeforeClaim === false) return;
  // Every node has the address's virtual MAC, but this one does not answer for a package that it probes.
  // keepalived, too, may have given one MAC to an interface on each of its hosts.
  const isInherited = state.floating.firstClaims?.inherited[floating.package]?.addresses.includes(floating.id) === true;
  const mayBeShared = mac === floating.mac || (!isInherited && isOtherOwnMac({ state }, mac));
  if (isOwnMac({ env, state }, mac) && !mayBeShared) return;
  if (probe.unansweredUnicasts?.[floating.id]) {
    if (isBroadcastRound(probe) && probe.macs?.[floating.id] === mac) return;
    delete probe.unansweredUnicasts;
  }
  if (mayBeShared) delete probe.macs?.[floating.id];
  else (probe.macs ??= {})[floating.id] = mac;
  probe.firstAnsweredAt ??= now;
  if (!probe.answer || probe.silentRounds > 0) probe.answeredRounds++;
  probe.answer = { address: floating.id, mac };
  probe.silentRounds = 0;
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
    const node = servingPermission.document?.placements[name]?.node;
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
  const orders = servingPermission.document?.orders;
  claims.isAllServed = true;
  claims.waiting = [];
  for (const name of Object.keys({ ...claims.probes, ...claims.inherited }))
    if (!(name in env.jobs)) forgetPackage(context, claims, name);
  for (const [name, job] of Object.entries(env.jobs)) {
    if (job.state !== 'halted' || state.floating.adopting.includes(name)) claims.served[name] = true;
    // Other software may take the addresses of a package that an operator has stopped.
    else if (orders?.clusterHalted || orders?.packages[name]?.halted) delete claims.served[name];
    const isSettled = !(name in claims.probes || name in claims.inherited);
    if (name in claims.inherited) advanceInheritance(context, claims, name);
    const contested = isContested(context, name);
    if (claims.served[name] && isSettled && !contested) continue;
    claims.isAllServed &&= name in claims.served;
    if (name in claims.inherited || servingPermission.document?.placements[name]?.state === 'run')
      claims.waiting.push(name);
    // Silence from before the lease proves nothing, because this node may have been cut off then.
    const needsProbe = contested ? hasValidLease(context) : !claims.served[name];
    if (needsProbe && shouldProbe(context, claims, name)) advanceProbe(context, claims, name);
    else delete claims.probes[name];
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

/** Returns the package's addresses that this node can probe for and does not have itself. */
function addressesToProbe(context: TakeoverContext, claims: FirstClaimsState, name: string): FloatingAddress[] {
  const { env } = context;
  return floatingAddressesOfPackage(env.cluster, name).filter(
    ({ id, net }) =>
      activeNicForNet(context, net) !== null &&
      !isRoutedNet(env.cluster, net) &&
      findNetConfig(env, net)?.probeBeforeClaim !== false &&
      !claims.inherited[name]?.addresses.includes(id),
  );
}

/** Every node probes for a package that waits to start, so that the coordinator also knows why it waits. */
function shouldProbe(context: TakeoverContext, claims: FirstClaimsState, name: string): boolean {
  const placement = context.servingPermission.document?.placements[name];
  if (placement?.state !== 'run' || placement.node === null || context.state.stopping !== null) return false;
  const isAwaited = isPlacedHere(context, name) || context.peers.reportsHalted(placement.node, name);
  return isAwaited && addressesToProbe(context, claims, name).length > 0;
}

const isSilent = ({ answer, silentRounds }: FirstClaimProbe): boolean =>
  silentRounds > (answer ? SILENT_ROUNDS_AFTER_ANSWER : SILENT_ROUNDS);

/** Once its unicast probes have gone unanswered, one round looks for other hosts, and ignores answers in that host's name. */
const isBroadcastRound = ({ silentRounds }: FirstClaimProbe): boolean =>
  silentRounds % ROUNDS_PER_BROADCAST === SILENT_ROUNDS_AFTER_ANSWER;

/**
 * While one address answers, the others need no probe. Once it is silent, they join its repeated probes only as far as that
 * costs no time under `announceRate`. The broadcast round then probes each of them.
 */
function addressesOfRound({ env }: TakeoverContext, probe: FirstClaimProbe, all: FloatingAddress[]): FloatingAddress[] {
  const watched = all.find(({ id }) => id === probe.answer?.address);
  if (watched === undefined || isBroadcastRound(probe) || isSilent(probe)) return all;
  if (probe.silentRounds === 1) return [watched];
  const rate = all.reduce(
    (least, { net }) => Math.min(least, findNetConfig(env, net)?.announceRate ?? Infinity),
    Infinity,
  );
  const room = Math.max(1, Math.floor((rate * WATCH_INTERVAL_MS) / 1000));
  if (all.length <= room) return all;
  const others = all.filter((it) => it !== watched && !probe.unansweredUnicasts?.[it.id]);
  return [watched, ...others].slice(0, room);
}

function advanceProbe(context: TakeoverContext, claims: FirstClaimsState, name: string): void {
  const { now } = context;
  const isHere = isPlacedHere(context, name);
  const probe = (claims.probes[name] ??= {
    dueAt: isHere ? firstProbeAt(context, claims, name) : now + STANDBY_DELAY_MS,
    silentRounds: 0,
    answeredRounds: 0,
  });
  if (probe.dueAt > now) return;
  const all = addressesToProbe(context, claims, name);
  const unsent = new Set(probe.unsent);
  let round = all.filter(({ id }) => unsent.has(id));
  if (round.length === 0) {
    const wasSilent = isSilent(probe);
    probe.silentRounds++;
    judgeAnswers(context, name, probe);
    const isStarting = isHere && !wasSilent && isSilent(probe);
    // The router will ask for each address, and the kernel will answer.
    if (isStarting) for (const it of all) countProbe(context, it);
    round = isStarting ? [] : addressesOfRound(context, probe, all);
  }
  probe.dueAt = now + (probe.answer || isSilent(probe) ? WATCH_INTERVAL_MS : PROBE_INTERVAL_MS);
  const sent = sendProbes(context, probe, round);
  // A probe that the rate limit holds back is not unanswered, so its round continues. Without any answer, it is enough
  // that each address has been probed once, or many addresses would delay the start threefold.
  const mayEndEarly = sent > 0 && probe.silentRounds > 1 && probe.answer === undefined;
  probe.unsent = mayEndEarly ? [] : round.slice(sent).map(({ id }) => id);
  if (isHere && sent < round.length) probe.isSlowed = true;
}

/** Returns the number of probes that the rate limit has allowed. */
function sendProbes(context: TakeoverContext, probe: FirstClaimProbe, round: readonly FloatingAddress[]): number {
  const { env, out } = context;
  for (const [i, floating] of round.entries()) {
    const { id, net, prefix } = floating;
    if (!isWithinProbeRate(context, net)) return i;
    const nic = activeNicForNet(context, net)!;
    const observed = env.host[nic];
    if (!observed?.carrier) continue;
    const mac = isBroadcastRound(probe) ? undefined : probe.macs?.[id];
    out.push({ kind: 'send-frame', nic, bytes: buildAddressProbeFrame(env.cluster, observed, prefix.address, mac) });
    if (mac !== undefined) (probe.unansweredUnicasts ??= {})[id] = true;
    countProbe(context, floating);
  }
  return round.length;
}

function countProbe(context: TakeoverContext, { net, prefix }: FloatingAddress): void {
  if (prefix.family === 4) countArpFrames(context.state.announcer, activeNicForNet(context, net)!, context.now);
}

/** The very first start waits, for a second at most, until all of its frames fit below the limit of ARP inspection. */
function firstProbeAt(context: TakeoverContext, claims: FirstClaimsState, name: string): Ms {
  const { env, state, now } = context;
  if (isContested(context, name)) return now;
  return addressesToProbe(context, claims, name).reduce((at, { net, prefix }) => {
    if (prefix.family === 6 || !fitsArpInspection(env.cluster, net)) return at;
    const frames = ARP_FRAMES_PER_START * countIpv4VirtualIps(env.cluster, net);
    return Math.max(at, arpFramesAllowedAt(state.announcer, activeNicForNet(context, net)!, frames));
  }, now);
}

/** Returns whether the package must not start on this node yet. */
export function isFirstClaimPending(context: TakeoverContext, name: string): boolean {
  const claims = context.state.floating.firstClaims;
  if (claims === undefined || context.state.floating.adopting.includes(name)) return false;
  if ((claims.served[name] || context.env.jobs[name]!.state !== 'halted') && !isContested(context, name)) return false;
  if (claims.inherited[name]?.isReleased === false) return true;
  const probe = claims.probes[name];
  return addressesToProbe(context, claims, name).length > 0 && (probe === undefined || !isSilent(probe));
}

/** Decides at the start of a round whether the answers so far prove that other software serves the package's addresses. */
function judgeAnswers(context: TakeoverContext, name: string, probe: FirstClaimProbe): void {
  const { env, now, peers, servingPermission } = context;
  delete probe.owner;
  if (isSilent(probe)) {
    // The next answer may come from the package's own node, so the wait for its heartbeats begins again.
    delete probe.firstAnsweredAt;
    delete probe.heard;
  }
  if (probe.answer === undefined || isSilent(probe)) return;
  const heardAt = peers.heardAt(servingPermission.document!.placements[name]!.node!);
  if (heardAt > (probe.heard?.at ?? probe.firstAnsweredAt ?? now))
    probe.heard = { at: heardAt, rounds: (probe.heard?.rounds ?? 0) + 1 };
  if (probe.answeredRounds < ANSWERED_ROUNDS_UNTIL_ALARM) return;
  const waitMs = HEARTBEATS_UNTIL_STANDBY_ALARM * env.cluster.timing.heartbeatMs;
  const hasPeerNotStarted =
    now >= (probe.firstAnsweredAt ?? -Infinity) + waitMs &&
    (probe.heard?.rounds ?? 0) >= HEARD_ROUNDS_UNTIL_STANDBY_ALARM;
  if (isPlacedHere(context, name) || hasPeerNotStarted) probe.owner = probe.answer;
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
