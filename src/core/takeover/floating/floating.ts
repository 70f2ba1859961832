/**
 * Floating addresses of this node: takeover and surrender (rules N3 to N7).
 *
 *   membership ──may serve, lease──▶ job ──▶ gate-order ──▶ write-gate
 *                                     │                       │
 *   local switch ──active NIC─────────┴──▶ placing ──▶ change-host ──both done──▶ running, announced
 *
 * Each look compares what should be with what is. The lease is looked at first, at every input.
 */
import { type Facts, isSame } from '../../equality.js';
import { PART } from '../../frame/part.js';
import { decodeInquiry, decodeSighting } from '../../frame/sighting.js';
import type { Input, Ms } from '../../input.js';
import { barredIn } from '../../membership/cluster-file.js';
import { RESTART_MS } from '../../membership/restart.js';
import type { World } from '../../world.js';
import { announce } from '../announce/announce.js';
import { beginInquest, endInquests, inquestDeadline, noteClaim } from '../announce/inquest.js';
import { refreshDeadline, takeRefresh } from '../announce/refresh.js';
import { outlastHolders, outlastRivals, rivalsDeadline, watchRival } from '../announce/rival.js';
import { seekStrangers } from '../announce/stranger.js';
import { sighted, takeVerification, verificationDeadline } from '../announce/verification.js';
import { claimIn } from '../claim.js';
import type { Context } from '../context.js';
import {
  addressesOf,
  type FloatingAddress,
  floatingAddresses,
  floatingOf,
  isRaisedByUs,
  placeKey,
} from '../floating-address.js';
import { forgetMacvlan, macvlansDeadline, tendMacvlans } from '../mac/macvlan.js';
import { rightPlaceOf } from '../mac/right-place.js';
import { followMacTests, takeMacTests, macTestsDeadline } from '../mac/mac-test.js';
import { allowed, hasLease, isPlacedHere } from '../mandate.js';
import { nicFor } from '../net-nic.js';
import { isAwaited } from '../pending-changes.js';
import { macvlansOf, placesOf } from '../places.js';
import { advancePrograms, programMoments } from '../program/course.js';
import { reviewPrograms, takeOffHalted } from '../program/review.js';
import { areProgramsSettled, mayAnswer, withheldAddresses } from '../program/turns.js';
import { drop } from '../state.js';
import {
  CLOSED,
  endGateAlarm,
  gateDeadline,
  gateLost,
  gateWritten,
  hasGate,
  isUnwritten,
  lets,
  orderGate,
} from './gate-order.js';
import {
  areReady,
  awaitsStart,
  followKernel,
  followMandate,
  hasAddresses,
  hasJob,
  isServed,
  isShutOut,
  tellNewcomers,
  tellWhenUp,
} from './job.js';
import { noteLeased } from './leased.js';
import { endAsSeen, lifetimeDeadline } from './lifetime.js';
import {
  isThere,
  mayBeThere,
  type Place,
  placeAddresses,
  placed,
  placesDeadline,
  placesSeen,
  watchPlaces,
} from './placing.js';
import { lastMandateOf } from './last-mandate.js';
import type { FloatingState } from './state.js';
import { forgetTampering, noteUnlit, tamperingDeadline } from './tampering.js';

/** Before anything else: no lease, no service. */
export function guardLease(context: Context): void {
  if (context.world.cluster.packages.length === 0) return;
  context.state.floating.leaseEnd = context.mandate.leaseEnd;
  if (!hasLease(context) && context.state.ready && hasJob(context.world, hasAddresses)) lookAtAll(context);
}

/** What an input says of it. */
export function absorbFloating(context: Context, input: Input): void {
  if (context.world.cluster.packages.length === 0) return;
  if (context.world.heard.length > 0) listen(context);
  switch (input.kind) {
    case 'gate-written':
      return gateWritten(context, input.id, input.outcome, input.tookMs);
    case 'gate-lost':
      return gateLost(context, input.text);
    case 'frame-received':
      return hear(context, input.nic, input.bytes);
    case 'carrier-changed':
      return input.state === 'up' ? undefined : noteUnlit(context, input.nic);
    case 'host-observed':
      for (const nic of input.missing) forgetNic(context, nic);
      return placesSeen(context, [...input.nics.map(({ nic }) => nic), ...input.missing]);
    default:
      return;
  }
}

/** Frames are many: only those that may concern an address are opened. */
function hear(context: Context, nic: string, bytes: Uint8Array): void {
  const { world, state } = context;
  const isServing = hasJob(world, (job) => job.state === 'running');
  if (!isServing && state.floating.inquests.open.length === 0) return;
  const claim = claimIn(bytes);
  if (claim === null) return;
  noteClaim(context, claim);
  if (isServing) watchRival(context, nic, claim);
}

/** Parts of beats that came with this input. */
function listen(context: Context): void {
  const { world, state } = context;
  for (const { node, parts } of world.heard) {
    for (const { kind, bytes } of parts) {
      if (kind !== PART.inquiry && kind !== PART.sighting) continue;
      const told = kind === PART.inquiry ? decodeInquiry(bytes) : decodeSighting(bytes);
      if (told === null) {
        drop(state, kind === PART.inquiry ? 'inquiry-damaged' : 'sighting-damaged');
        continue;
      }
      state.floating.macs[node] = told.macs;
      if ('addresses' in told) beginInquest(context, node, told);
      else sighted(context, node, told);
    }
  }
}

/** The kernel has answered. */
export function floatingChanged(context: Context, { id, failed }: Input & { kind: 'host-changed' }): void {
  for (const place of placed(context, id, failed)) tellMoved(context, place);
}

/** An address of a running package that lies elsewhere now, or again. */
function tellMoved({ world, state, now }: Context, { nic, address: { local: address } }: Place): void {
  const floating = floatingOf(world.cluster, address);
  if (floating === undefined || world.jobs[floating.package]?.state !== 'running') return;
  if (state.floating.newcomers?.includes(address)) return;
  const cause = address in state.floating.tampering ? 'removed-by-other' : 'local-switch';
  announce(state.announcer, now, { net: floating.net, nic: world.host[nic]?.below ?? nic, address, cause });
}

/** Of a card that is gone, or another one by now. */
export function forgetNic(context: Context, nic: string): void {
  const { until } = context.state.floating;
  for (const key of Object.keys(until)) if (key.startsWith(`${nic} `)) delete until[key];
  forgetMacvlan(context, nic);
}

/** After the local switch, whose active NICs the addresses follow. */
export function lookAtFloating(context: Context, input: Input): void {
  const { state, now } = context;
  if (!state.ready) return;
  if (context.world.cluster.packages.length === 0) {
    // A former cluster file may have left programs.
    reviewPrograms(context);
    takeOffHalted(context);
    return takeProgramsOn(context);
  }
  const { floating } = state;
  const facts = factsOf(context);
  const isDue = floating.lookAt !== null && floating.lookAt <= now;
  if (isDue || TELLING.has(input.kind) || !isSame(facts, floating.facts)) lookAtAll(context);
  else if (input.kind === 'gate-written' || floating.lastMandate?.leaseEnd !== context.mandate.leaseEnd)
    prolong(context);
  // The stages before this one learn with the next input that a halt is done, and nothing else may come for a while.
  if (input.kind === 'program-changed' && context.world.jobs[input.run.package]?.held === false) floating.lookAt = now;
  noteLeased(context);
  floating.facts = facts;
  floating.lastMandate = lastMandateOf(context.mandate);
  tellWhenUp(context);
  if (floating.newcomers !== undefined) tellNewcomers(context, floating.newcomers);
  takeRefresh(context);
  seekStrangers(context);
  takeVerification(context);
  endInquests(context);
}

const TELLING: ReadonlySet<Input['kind']> = new Set([
  'host-observed',
  'host-changed',
  'gate-lost',
  'stop-asked',
  'program-changed',
  'program-unsent',
  'watchdog-changed',
]);

/**
 * Every value that decides where floating addresses belong, but for what the inputs in `TELLING` tell. To look at them at every input takes
 * a tenth more CPU (`scenario explore`, 12 seeds).
 */
function factsOf(context: Context): Facts {
  const { world, state, mandate } = context;
  const { gate, macTests: tests } = state.floating;
  const facts: Facts = [
    state.stopping?.phase ?? null,
    mandate.document?.version ?? null,
    mandate.may,
    hasLease(context),
    mandate.isKept === true,
  ];
  for (const { net } of world.self.nets) facts.push(nicFor(context, net));
  for (const name in tests.own) facts.push(name, tests.own[name]!.use);
  facts.push(gate.known === null, lets(gate));
  // A longer lease is the gate's affair alone, unless something waits for it.
  if (!hasGate(world.cluster) || hasJob(world, ({ state: is }) => is === 'starting'))
    facts.push(mandate.leaseEnd, gate.known?.leaseEnd ?? null);
  return facts;
}

/** All is as it was, but the lease ends later, or the gate knows that by now. */
function prolong(context: Context): void {
  const { jobs } = context.world;
  if (hasJob(context.world, (job) => isShutOut(context, job))) return lookAtAll(context);
  // The kernel's lifetimes are prolonged along with the lease; what an earlier run left open is not closed while it waits.
  if (lifetimeDeadline(context) <= context.now || context.state.floating.adopting.length > 0) return lookAtAll(context);
  // N7: nor may a longer lease be the first write, by which the gate forgets addresses that the hands are still removing.
  if (hasGate(context.world.cluster) && isUnwritten(context.state.floating.gate)) return lookAtAll(context);
  tellGate(
    context,
    Object.keys(jobs).filter((name) => hasAddresses(jobs[name]!)),
  );
  outlastHolders(context);
  context.state.floating.lookAt = nextLook(context);
}

/** The first look: what an earlier run left lies there by our doing, and stays until it is known whether it may (N7). */
export function adoptFloating({ world, state, now }: Context): void {
  const { floating } = state;
  const left = new Set<string>();
  for (const nic of placesOf(world)) {
    for (const address of world.host[nic]?.addresses ?? []) {
      const known = floatingOf(world.cluster, address.local);
      if (known === undefined || !isRaisedByUs(address)) continue;
      left.add(known.package);
      floating.until[placeKey(nic, address)] = endAsSeen(state.seenAt[nic] ?? now, address);
    }
  }
  floating.adopting = [...left];
}

/** The open gate of the run before is closed by then, and its addresses speak no more. */
function adoptionEnd({ world, state, mandate: { document } }: Context): Ms {
  const { nodeTimeoutMs, marginMs } = world.cluster.timing;
  const wasGivenTime = document?.restarts?.[world.self.name] !== undefined && document.digest === world.cluster.digest;
  return state.floating.startedAt + nodeTimeoutMs - marginMs + (wasGivenTime ? RESTART_MS : 0);
}

function lookAtAll(context: Context): void {
  const { world, state, now } = context;
  const { floating } = state;
  // No grant is usable before the document that it needs is stored (N2), but a coordinator may have its lease before that is on
  // its own disk: what is placed here may be allowed in a moment.
  const mayWait = now < adoptionEnd(context) && state.stopping === null;
  floating.adopting = floating.adopting.filter((name) =>
    hasLease(context) ? allowed(context, name) !== null || (mayWait && isPlacedHere(context, name)) : mayWait,
  );
  reviewPrograms(context);
  followMandate(context);
  takeOffHalted(context);
  const served = Object.keys(world.jobs).filter((name) => hasAddresses(world.jobs[name]!));
  const spared = floating.adopting.filter((name) => !served.includes(name));
  const waits = isUnwritten(floating.gate);
  if (!waits) tellGate(context, served);
  followMacTests(context, new Set(served));
  takeMacTests(context);
  placeAddresses(context, new Set(served.flatMap((name) => addressesDue(context, name))), new Set(spared));
  // N7: what is not allowed is gone before the gate that an earlier run left is written.
  if (waits && !isLeaving(context) && spared.length === 0) tellGate(context, served);
  tendMacvlans(context, wantedPlaces(context, served));
  followKernel(context);
  takeProgramsOn(context);
  watchPlaces(context);
  forgetTampering(context);
  outlastRivals(context);
  outlastHolders(context);
  endGateAlarm(context);
  floating.lookAt = awaitsStart(context) ? context.now : nextLook(context);
}

function takeProgramsOn(context: Context): void {
  advancePrograms(context, {
    areReady: (name, addresses) => areReady(context, name, addresses),
    mayBeThere: (addresses) => mayBeThere(context, addresses),
  });
}

/** Those of the package that belong on this node now. */
function addressesDue(context: Context, name: string): readonly FloatingAddress[] {
  const all = addressesOf(context.world.cluster, name);
  const withheld = new Set(withheldAddresses(context, name));
  const barred = barredIn(context.world, context.mandate.document);
  if (withheld.size === 0 && barred.length === 0) return all;
  return all.filter((floating) => !withheld.has(floating) && !barred.includes(floating.prefix.address));
}

function isLeaving({ state }: Context): boolean {
  if (isAwaited(state, (asker) => asker.for === 'leftovers' && asker.of !== 'unnamed-nics')) return true;
  return Object.values(state.floating.ordered).some(({ does, outcome }) => does === 'delete' && outcome === null);
}

function wantedPlaces(context: Context, served: readonly string[]): Set<string> {
  const mine = served.flatMap((name) => addressesOf(context.world.cluster, name));
  return new Set(mine.flatMap((floating) => rightPlaceOf(context, floating) ?? []));
}

function tellGate(context: Context, served: readonly string[]): void {
  if (!hasGate(context.world.cluster)) return;
  const answering = served.filter((name) => mayAnswer(context, name));
  const held = answering.flatMap((name) => addressesDue(context, name).map(({ prefix }) => prefix.address));
  const { leaseEnd } = context.mandate;
  orderGate(context, held.length === 0 || leaseEnd === null ? CLOSED : { held: held.sort(), leaseEnd });
}

function nextLook(context: Context): Ms | null {
  const { world, state, now, mandate } = context;
  const { adopting, gate } = state.floating;
  let next = Infinity;
  const wait = (at: Ms): void => {
    if (at > now && at < next) next = at;
  };
  if (mandate.leaseEnd !== null && hasJob(world, hasAddresses)) wait(mandate.leaseEnd);
  if (adopting.length > 0) wait(adoptionEnd(context));
  for (const at of programMoments(context)) wait(at);
  wait(placesDeadline(context));
  wait(macvlansDeadline(context));
  wait(lifetimeDeadline(context));
  wait(tamperingDeadline(context));
  wait(rivalsDeadline(context));
  wait(gateDeadline(gate, now));
  return next === Infinity ? null : next;
}

export function floatingDeadline(world: World, floating: FloatingState): Ms {
  return Math.min(
    floating.lookAt ?? Infinity,
    refreshDeadline(floating.refresh),
    refreshDeadline(floating.seeking ?? {}),
    verificationDeadline(floating.verification, world),
    inquestDeadline(floating.inquests),
    macTestsDeadline(floating.macTests),
  );
}

/** S9: before every single frame. */
export function mayAnnounce(context: Context, nic: string, address: string): boolean {
  const floating = floatingOf(context.world.cluster, address);
  if (floating === undefined || barredIn(context.world, context.mandate.document).includes(address)) return false;
  const job = context.world.jobs[floating.package];
  if (job?.state !== 'running' || allowed(context, floating.package) === null) return false;
  const place = rightPlaceOf(context, floating);
  return nicFor(context, floating.net) === nic && place !== null && isThere(context, place, floating);
}

/** Nothing of any package is here any more but what is unclean, and the gate is closed. */
export function hasSurrendered(context: Context): boolean {
  const { world, state } = context;
  if (hasJob(world, (job) => (job.held && !job.isDark) || isServed(job)) || !areProgramsSettled(context)) return false;
  return !hasGate(world.cluster) || state.floating.gate.known?.leaseEnd === null;
}

/** Whether it is on this host, or about to be: for status. */
export function carriedOn({ world }: Pick<Context, 'world'>, nic: string, nets: readonly string[]): string[] {
  const mine = floatingAddresses(world.cluster).filter(({ net }) => nets.includes(net));
  const places = [nic, ...macvlansOf(world.cluster, world.self).flatMap((one) => (one.nic === nic ? one.name : []))];
  const there = new Set(places.flatMap((place) => world.host[place]?.addresses.map(({ local }) => local) ?? []));
  return mine.flatMap(({ prefix }) => (there.has(prefix.address) ? `${prefix.address}/${prefix.prefixLength}` : []));
}
