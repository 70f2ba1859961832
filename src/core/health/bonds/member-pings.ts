/**
 * Pings a target through single members of an LACP bond. A member that a peer hears is pinged through too, because it may lead to
 * a switch that connects only the nodes.
 */

import { ipFamily } from '../../../base/ip.js';
import { NEVER, type Ms } from '../../../base/time.js';
import { decodeEchoFrame, encodeEchoFrame, type EchoFrame } from '../../wire/icmp-echo.js';
import { MEMBER_PING_ID } from '../../wire/member-poll.js';
import type { BondedNic } from '../interfaces/nic-state.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { isTargetAnswering } from '../targets/contact.js';
import { linkLocalOf, ownSenderAddress } from '../targets/target-frames.js';
import { testedMembers } from './member-polls.js';
import type { BondState, MemberPingsState, PortState } from './state.js';

/** The interval between two pings, and the shorter one while the members get different results. */
const ROUTINE_INTERVAL_MS: Ms = 1000;
const DECIDING_INTERVAL_MS: Ms = 150;
/** A router that limits pings would drop the ordinary ones too, so a stray loss keeps the routine interval for this long. */
const STRAY_LOSS_MS: Ms = 10_000;
/** One member must lose this many pings while another loses none. Random loss does that once in 2^30 times at most. */
export const PINGS_TO_PROVE = 15;

/** Sends the next ping if it is due. `reported` lists the members that a peer hears. */
export function pingThroughMember(context: HealthContext, nic: BondedNic, reported: readonly PortState[]): void {
  const { env, state, now, out } = context;
  const { bond } = nic;
  if (bond.pings) followReports(context, bond.pings, reported);
  if (now < (bond.pings?.dueAt ?? now)) return;
  const hasStalled = state.resumedAt !== undefined && state.resumedAt >= (bond.pings?.dueAt ?? now);
  if (bond.pings?.open && !hasStalled) recordResult(context, bond, false);
  const members = testedMembers(bond);
  const path = findPath(context, nic);
  if (path === null || (members.length === 1 && reported.length === 1)) return void delete bond.pings;
  const target = path.to.address;
  if (bond.pings?.target !== target) bond.pings = { dueAt: now, target, runs: {} };
  const { pings } = bond;
  const isOpen = members.every(({ verdict }) => verdict.health !== 'failed');
  const port = chooseMember(context, pings, members, isOpen);
  const sequence = Math.floor(env.random() * 0x10000);
  pings.dueAt = now + (isOpen && isDeciding(context, bond, reported) ? DECIDING_INTERVAL_MS : ROUTINE_INTERVAL_MS);
  pings.open = { port, target, sequence };
  pings.lastPort = port;
  const bytes = encodeEchoFrame({ type: 'request', ...path, id: MEMBER_PING_ID, sequence });
  out.push({ kind: 'send-port-frame', nic: nic.nic, port, bytes });
}

/** When the peers stop hearing a member, its earlier answers no longer show that it sends. */
function followReports(
  { now }: HealthContextWithoutActions,
  pings: MemberPingsState,
  reported: readonly PortState[],
): void {
  const names = reported.map(({ name }) => name);
  for (const name of pings.reported ?? []) {
    if (names.includes(name)) continue;
    if (pings.runs[name]?.isAnswered) delete pings.runs[name];
    if (pings.open === undefined) pings.dueAt = now;
  }
  pings.reported = names;
}

function isDeciding({ now }: HealthContextWithoutActions, bond: BondState, reported: readonly PortState[]): boolean {
  const { runs, strayLossAt = NEVER } = bond.pings!;
  const members = testedMembers(bond);
  if (reported.length === 0) return new Set(members.map(({ name }) => runs[name]?.isAnswered)).size > 1;
  if (reported.length < members.length) return true;
  if (now - strayLossAt < STRAY_LOSS_MS) return false;
  return members.some((port) => losesAlone(bond, port) && hasReachedTarget(bond, port));
}

/** While lost pings are counted, the choice is random, because a router that limits pings could drop those of one member every time. */
function chooseMember(
  { env }: HealthContextWithoutActions,
  { runs, lastPort }: MemberPingsState,
  members: readonly PortState[],
  isOpen: boolean,
): string {
  const isCounting = isOpen && members.some(({ name }) => runs[name]?.isAnswered === false);
  const next = members.findIndex(({ name }) => name === lastPort) + 1;
  return members[isCounting ? Math.floor(env.random() * members.length) : next % members.length]!.name;
}

/**
 * Lists the targets, the best first. Results can be compared only for one target, so the present one stays until it answers
 * nobody, or turns out to answer only some members.
 */
function rankTargets({ env, now }: HealthContextWithoutActions, { bond, targets }: BondedNic): string[] {
  const members = testedMembers(bond);
  const ranked = Object.keys(targets).sort((a, b) => targets[b]!.contact.answeredAt - targets[a]!.contact.answeredAt);
  const present = bond.pings?.target;
  if (present === undefined || !ranked.includes(present)) return ranked;
  const others = ranked.filter((it) => it !== present);
  const isAnswering = (address: string): boolean => isTargetAnswering(env, targets[address]!, now);
  const lostAll = (port: PortState): boolean => pingsInARow(bond, port, 'lost') > env.cluster.timing.pollMisses;
  const isUseless =
    members.every(lostAll) ||
    members.some((port) => !hasReachedTarget(bond, port) && pingsInARow(bond, port, 'lost') >= PINGS_TO_PROVE);
  return isUseless ? [...others.filter(isAnswering), present] : [present, ...others];
}

/** A virtual IP is never the source, because the frame bypasses the gate. */
function findPath(context: HealthContextWithoutActions, nic: BondedNic): Pick<EchoFrame, 'from' | 'to'> | null {
  const { env, state } = context;
  const observed = env.host[nic.nic]!;
  for (const address of rankTargets(context, nic)) {
    const mac =
      state.nets[nic.net]!.targetMacs?.[address] ?? observed.neighbours.find((it) => it.address === address)?.mac;
    const source =
      ipFamily(address) === 4 ? ownSenderAddress(env, observed.addresses, address) : linkLocalOf(env.cluster, observed);
    if (mac !== undefined && source !== undefined) {
      return { from: { mac: observed.mac, address: source }, to: { mac, address } };
    }
  }
  return null;
}

/** Returns whether the frame is the reply to the open ping. It may arrive on any member. */
export function recordPingReply(context: HealthContextWithoutActions, bond: BondState, bytes: Uint8Array): boolean {
  const open = bond.pings?.open;
  const echo = open && decodeEchoFrame(bytes);
  if (!open || echo?.type !== 'reply' || echo.sequence !== open.sequence || echo.from.address !== open.target) {
    return false;
  }
  recordResult(context, bond, true);
  ((bond.reachedThrough ??= {})[open.target] ??= {})[open.port] = true;
  return true;
}

function recordResult({ now }: HealthContextWithoutActions, bond: BondState, isAnswered: boolean): void {
  const pings = bond.pings!;
  const { port } = pings.open!;
  const run = pings.runs[port];
  if (isAnswered && run?.isAnswered === false && run.length < PINGS_TO_PROVE) pings.strayLossAt = now;
  pings.runs[port] = { isAnswered, length: run?.isAnswered === isAnswered ? run.length + 1 : 1 };
  delete pings.open;
}

/** Returns whether the present target has ever answered through the member. It may be attached to only one of two switches. */
export function hasReachedTarget({ pings, reachedThrough }: BondState, port: PortState): boolean {
  return reachedThrough?.[pings?.target ?? '']?.[port.name] === true;
}

/** Returns whether the member has lost its latest ping, while that of another was answered. */
export function losesAlone(bond: BondState, port: PortState): boolean {
  return pingsInARow(bond, port, 'lost') > 0 && testedMembers(bond).some((it) => pingsInARow(bond, it, 'answered') > 0);
}

/** Returns how many of the member's latest pings in a row have had that result. */
export function pingsInARow({ pings }: BondState, port: PortState, result: 'answered' | 'lost'): number {
  const run = pings?.runs[port.name];
  return run?.isAnswered === (result === 'answered') ? run.length : 0;
}
