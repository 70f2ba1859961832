/**
 * Handles another host's claim to an address that this node serves. If that host is a cluster node, it has lost the
 * address and may not know yet, so this node announces the address again immediately. For any other host an alarm is
 * raised, and the address is defended so rarely that two defenders cannot answer each other forever (RFC 5227 section
 * 2.4(c)).
 */

import { REPAIR_BACK_OFF_RESET_MS } from '../../../base/back-off.js';
import type { Ms } from '../../../base/time.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { evaluateBy } from '../floating/evaluation-schedule.js';
import { floatingAddressesOfPackage, type FloatingAddress, findFloatingAddress } from '../floating/floating-address.js';
import { findFloatingAddressOn } from '../floating/floating-interfaces.js';
import { packageEpochIfAllowedToServe } from '../floating/serving-permission.js';
import { activeNicForNet, netsOfNic } from '../host/own-nets.js';
import { startAnnouncementBurst, lastAnnouncedAt, announceOnce } from './announce.js';
import { type AddressClaim, isOwnMac } from './claim.js';
import { sendConflictProbe } from './conflict-probe.js';
import { isWithinProbeRate } from './peer-probe.js';
import type { AddressConflict } from './state.js';

/** The minimum interval between defenses of an address (DEFEND_INTERVAL in RFC 5227 section 1.1). */
const DEFEND_INTERVAL: Ms = 10_000;
/**
 * The delay from a conflicting host's last claim to our final announcement of the address (ANNOUNCE_INTERVAL in RFC
 * 5227 section 1.1). It exceeds the one second for which Linux keeps the first of two claims (locktime).
 */
const FINAL_ANNOUNCEMENT_DELAY_MS: Ms = 2000;
/** The time within which one of our own frames may come back through a switching loop. */
const LOOP_ECHO_MS: Ms = 2000;
/**
 * The minimum interval between announcements that answer another cluster node's claim to the address. Such claims end
 * by themselves.
 */
const REPEAT_MIN: Ms = 1000;
/** Deadlines are rounded up to a multiple of this, so that one evaluation serves the conflicts of many addresses. */
const DEADLINE_STEP_MS: Ms = 100;
/** The time that another host gets to answer a probe. */
const PROBE_ANSWER_MS: Ms = 100;

/**
 * Checks whether an address claim received on the NIC conflicts with an address that this node serves, and defends the
 * address if so.
 */
export function checkForAddressConflict(context: TakeoverContext, nic: string, claim: AddressClaim): void {
  const { env } = context;
  const floating = findFloatingAddressOn(env, nic, claim.address);
  if (floating === undefined || !netsOfNic(env.self, nic).some(({ net }) => net === floating.net)) return;
  if (
    env.jobs[floating.package]?.state !== 'running' ||
    packageEpochIfAllowedToServe(context, floating.package) === null
  ) {
    return;
  }
  if (!isOwnMac(context, claim.mac) || isDuplicateOfOurMac(context, floating, claim, nic)) {
    defendAddress(context, floating, claim.mac, nic);
  }
}

/**
 * Returns whether another host uses both our address and our MAC. That is the case if the announcement arrives on the
 * active NIC, because a switch never returns a frame to its sender. The network's other NICs receive our announcements
 * all the time.
 */
function isDuplicateOfOurMac(
  context: TakeoverContext,
  { net, prefix, mac }: FloatingAddress,
  claim: AddressClaim,
  nic: string,
): boolean {
  const { state, now, env } = context;
  if (!claim.gratuitous || nic !== activeNicForNet(context, net)) return false;
  if (claim.mac !== mac && claim.mac !== env.host[nic]?.mac) return false;
  return now - lastAnnouncedAt(state.announcer, net, prefix.address) > LOOP_ECHO_MS;
}

/** Defends a running package's address that another MAC has claimed. Logging and announcing are rate-limited. */
export function defendAddress(context: TakeoverContext, floating: FloatingAddress, mac: string, nic: string): void {
  const { state, now } = context;
  const { id, net, prefix } = floating;
  const { address } = prefix;
  const peer = nodeOfMac(context, mac);
  const known = state.floating.rivals[id];
  const pauseMs = peer === null ? DEFEND_INTERVAL : REPEAT_MIN;
  const isDue = known === undefined || now - known.toldAt >= pauseMs;
  const isNew = known?.mac !== mac;
  const lastWordAt = known?.lastWordAt ?? null;
  const earliest = lastWordAt === null ? 0 : lastWordAt + DEFEND_INTERVAL;
  const lastWordDue = peer === null ? Math.max(now + FINAL_ANNOUNCEMENT_DELAY_MS, earliest) : null;
  const toldAt = isDue ? now : known.toldAt;
  const conflict: AddressConflict = { mac, lastAt: now, toldAt, lastWordDue, lastWordAt };
  if (peer === null || known?.involvesForeignHost) conflict.involvesForeignHost = true;
  state.floating.rivals[id] = conflict;
  const dueAt = deadlineOf(conflict);
  state.floating.conflictsDueAt = Math.min(state.floating.conflictsDueAt ?? Infinity, dueAt);
  evaluateBy(state.floating, dueAt);
  const about = { net, nic, address, package: floating.package, evidence: { mac } };
  if (peer === null) {
    raiseTakeoverAlarm(context, `conflict ${id}`, 'address-conflict', {
      kind: isOwnMac(context, mac) ? 'own-mac' : 'virtual-ip',
      package: floating.package,
      address,
      net,
      mac,
    });
  }
  if (isDue || isNew) {
    if (peer === null) logEvent(context, { event: 'address-conflict', cause: 'stranger', ...about });
    else logEvent(context, { event: 'rival', cause: 'other-node', peer, ...about });
  }
  const active = activeNicForNet(context, net);
  if (!isDue || active === null) return;
  if (peer === null) announceOnce(state.announcer, now, { net, nic: active, address, cause: 'address-conflict' });
  else startAnnouncementBurst(state.announcer, now, { net, nic: active, address, cause: 'rival' });
}

/** Returns the cluster node that has reported or sent poll frames from the MAC address, or null. */
export function nodeOfMac({ state, peers }: TakeoverContext, mac: string): string | null {
  const reported = Object.entries(state.floating.macs).find(([, macs]) => macs.includes(mac));
  return reported?.[0] ?? peers.nodeOf(mac);
}

/**
 * Announces an address once more after a conflicting host has fallen silent, because its claim remains in the network's
 * neighbor caches. Conflicts that have ended are cleared.
 */
export function reannounceAfterConflictEnds(context: TakeoverContext): void {
  const { rivals } = context.state.floating;
  for (const [id, conflict] of Object.entries(rivals)) {
    if (context.now < deadlineOf(conflict)) continue;
    if (conflict.lastWordDue !== null && context.now >= conflict.lastWordDue) {
      sendFinalAnnouncement(context, id, conflict);
    }
    if (context.now < conflict.lastAt + REPAIR_BACK_OFF_RESET_MS) continue;
    delete rivals[id];
    clearTakeoverAlarm(context, `conflict ${id}`);
  }
  const deadlines = Object.values(rivals).map(deadlineOf);
  if (deadlines.length > 0) context.state.floating.conflictsDueAt = Math.min(...deadlines);
  else if ('conflictsDueAt' in context.state.floating) delete context.state.floating.conflictsDueAt;
}

function sendFinalAnnouncement(context: TakeoverContext, id: string, conflict: AddressConflict): void {
  const { env, state, now } = context;
  Object.assign(conflict, { toldAt: now, lastWordAt: now, lastWordDue: null });
  const floating = findFloatingAddress(env.cluster, id);
  const nic = floating === undefined ? null : activeNicForNet(context, floating.net);
  if (floating === undefined || nic === null) return;
  announceOnce(state.announcer, now, {
    net: floating.net,
    nic,
    address: floating.prefix.address,
    cause: 'address-conflict',
  });
}

/**
 * Announces a package's addresses again once no other node may be serving it. With `quorum: none`, or after a
 * forced start, both sides of a partition may serve, and the one that gives up may have announced last.
 */
export function reannounceAfterSplitBrain(context: TakeoverContext): void {
  const { env, state, now, peers } = context;
  const before = state.floating.shared;
  const running = env.cluster.packages.filter(({ name }) => env.jobs[name]?.state === 'running');
  const shared = running.filter((pkg) => peers.mayShare(pkg));
  state.floating.shared = shared.map(({ name }) => name);
  if (shared.length > 0 && !peers.isPeerUnknown?.()) delete state.floating.isSharedOnlyInDoubt;
  else if (shared.length > 0 && before.length === 0) state.floating.isSharedOnlyInDoubt = true;
  const reason = {
    cause: 'rival',
    ...(state.floating.isSharedOnlyInDoubt && { isPrecaution: true as const }),
  } as const;
  const mustReclaim = advanceReclaim(context);
  for (const pkg of running) {
    if (shared.includes(pkg) ? !mustReclaim : !before.includes(pkg.name)) continue;
    for (const { net, prefix } of floatingAddressesOfPackage(env.cluster, pkg.name)) {
      const nic = activeNicForNet(context, net);
      if (nic !== null) startAnnouncementBurst(state.announcer, now, { net, nic, address: prefix.address, ...reason });
    }
  }
}

/**
 * Rule O11: returns whether a node that has served through an isolation must now announce its addresses, because its peer
 * may have taken the clients and then failed. It first listens for the peer, and then probes, so that it yields instead
 * if the peer's kernel still answers (rule O7).
 */
function advanceReclaim(context: TakeoverContext): boolean {
  const { env, now, peers } = context;
  const { floating } = context.state;
  const contestedAt = peers.isolation?.()?.contestedAt;
  if (contestedAt === undefined || now < contestedAt + env.cluster.timing.nodeTimeoutMs / 2) return false;
  if (floating.reclaim?.contestedAt !== contestedAt) {
    floating.reclaim = { contestedAt, announceAt: now + PROBE_ANSWER_MS };
    for (const name of floating.shared) {
      const [first] = floatingAddressesOfPackage(env.cluster, name);
      if (first !== undefined && isWithinProbeRate(context, first.net)) sendConflictProbe(context, first);
    }
  }
  if (now < (floating.reclaim.announceAt ?? Infinity)) return false;
  floating.reclaim.announceAt = null;
  return true;
}

function deadlineOf({ lastAt, lastWordDue }: AddressConflict): Ms {
  const at = Math.min(lastAt + REPAIR_BACK_OFF_RESET_MS, lastWordDue ?? Infinity);
  return Math.ceil(at / DEADLINE_STEP_MS) * DEADLINE_STEP_MS;
}
