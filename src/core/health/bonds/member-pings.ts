/**
 * Pings a target through single members of an LACP bond, while the peers do not prove them all. The member is chosen at random,
 * because a router that limits pings could otherwise drop those of the same member every time.
 */
import type { Ms } from '../../input.js';
import { decodeEchoFrame, encodeEchoFrame, type EchoFrame } from '../../wire/icmp-echo.js';
import { ipFamily } from '../../wire/ip.js';
import { MEMBER_PING_ID } from '../../wire/member-poll.js';
import type { BondedNic } from '../interfaces/nic-state.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { linkLocalOf, ownSenderAddress } from '../targets/target-frames.js';
import { testedMembers } from './member-polls.js';
import type { BondState, PortState } from './state.js';

/** The interval between two pings, and the shorter one while the members get different results. */
const ROUTINE_INTERVAL_MS: Ms = 1000;
const DECIDING_INTERVAL_MS: Ms = 150;

/** Sends the next ping if it is due. `isUrgent` means that a peer hears only some of the members. */
export function pingThroughMember(context: HealthContext, nic: BondedNic, { isUrgent }: { isUrgent: boolean }): void {
  const { env, state, now, out } = context;
  const { bond } = nic;
  if (now < (bond.pings?.dueAt ?? now)) return;
  const path = findPath(context, nic);
  if (path === null) return stopMemberPings(bond);
  const pings = (bond.pings ??= { dueAt: now, runs: {} });
  const hasStalled = state.resumedAt !== undefined && state.resumedAt >= pings.dueAt;
  if (pings.open && !hasStalled) recordResult(bond, pings.open.port, false);
  const members = testedMembers(bond);
  const port = members[Math.floor(env.random() * members.length)]!.name;
  const sequence = Math.floor(env.random() * 0x10000);
  const results = new Set(members.map(({ name }) => pings.runs[name]?.isAnswered));
  const isDeciding = (isUrgent || results.size > 1) && members.every(({ verdict }) => verdict.health !== 'failed');
  pings.dueAt = now + (isDeciding ? DECIDING_INTERVAL_MS : ROUTINE_INTERVAL_MS);
  pings.open = { port, target: path.to.address, sequence };
  const bytes = encodeEchoFrame({ type: 'request', ...path, id: MEMBER_PING_ID, sequence });
  out.push({ kind: 'send-port-frame', nic: nic.nic, port, bytes });
}

export function stopMemberPings(bond: BondState): void {
  delete bond.pings;
}

/** Chooses the target that has answered last. A virtual IP is never the source, because the frame bypasses the gate. */
function findPath({ env, state }: HealthContextWithoutActions, nic: BondedNic): Pick<EchoFrame, 'from' | 'to'> | null {
  const observed = env.host[nic.nic]!;
  const targets = Object.entries(nic.targets).sort(([, a], [, b]) => b.contact.answeredAt - a.contact.answeredAt);
  for (const [address] of targets) {
    const mac =
      state.nets[nic.net]!.targetMacs?.[address] ?? observed.neighbours.find((it) => it.address === address)?.mac;
    const source =
      ipFamily(address) === 4 ? ownSenderAddress(env, observed.addresses, address) : linkLocalOf(env.cluster, observed);
    if (mac !== undefined && source !== undefined)
      return { from: { mac: observed.mac, address: source }, to: { mac, address } };
  }
  return null;
}

/** Returns whether the frame is the reply to the open ping. It may arrive on any member. */
export function recordPingReply(bond: BondState, bytes: Uint8Array): boolean {
  const open = bond.pings?.open;
  const echo = open && decodeEchoFrame(bytes);
  if (!open || echo?.type !== 'reply' || echo.sequence !== open.sequence || echo.from.address !== open.target)
    return false;
  recordResult(bond, open.port, true);
  return true;
}

function recordResult(bond: BondState, port: string, isAnswered: boolean): void {
  const pings = bond.pings!;
  const run = pings.runs[port];
  pings.runs[port] = { isAnswered, length: run?.isAnswered === isAnswered ? run.length + 1 : 1 };
  delete pings.open;
}

/** Returns how many of the member's latest pings in a row have had that result. */
export function pingsInARow({ pings }: BondState, port: PortState, result: 'answered' | 'lost'): number {
  const run = pings?.runs[port.name];
  return run?.isAnswered === (result === 'answered') ? run.length : 0;
}
