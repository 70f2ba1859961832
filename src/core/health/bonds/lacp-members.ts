/**
 * Judges the members of an LACP bond, which can drop data while they still pass LACP's own frames. A member is blamed only by
 * comparison with a sibling that works. baton only reports the verdict.
 */
import type { Ms } from '../../input.js';
import type { PortVerdict } from '../../reporting/bond-status.js';
import { ETHERTYPE_MEMBER_POLL, readEtherType } from '../../wire/ethernet.js';
import type { BondedNic, NetState } from '../interfaces/nic-state.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { pingsInARow, pingThroughMember, recordPingReply, stopMemberPings } from './member-pings.js';
import {
  FRESH_ROUNDS,
  freshSenders,
  heardMembers,
  isFresh,
  MEMBER_ROUND_MS,
  missingFlows,
  pollsOf,
  recordMemberPoll,
  recordReception,
  REPORTED_ROUNDS,
  sendMemberPolls,
  testedMembers,
} from './member-polls.js';
import { applyPortFinding } from './port-verdict.js';
import { canTestPorts, portsInRole, type BondState, type PortState } from './state.js';

/** LACP needs a few seconds to add a port that has just got its carrier. */
const JOINS_WITHIN_MS: Ms = 10_000;
/** The lost pings that confirm a peer's report. */
const PINGS_TO_CONFIRM = 3;
/** Without a peer, one member must lose this many pings while another loses none. Random loss does that once in 2^30 times at most. */
const PINGS_TO_PROVE = 15;

export function recordMemberFrame(
  context: HealthContextWithoutActions,
  nic: BondedNic,
  port: PortState,
  bytes: Uint8Array,
): void {
  if (readEtherType(bytes) === ETHERTYPE_MEMBER_POLL) recordMemberPoll(context, nic, port, bytes);
  else if (recordPingReply(nic.bond, bytes)) recordReception(nic.bond, port);
}

export function testLacpMembers(context: HealthContext, net: NetState, nic: BondedNic): void {
  const { env, now } = context;
  const { bond } = nic;
  for (const port of portsInRole(bond, 'outside'))
    applyPortFinding(context, nic, port, { health: 'failed', reason: 'not-aggregated' }, JOINS_WITHIN_MS);
  const members = testedMembers(bond);
  if (nic.link !== 'up' || members.length === 0 || !canTestPorts(env, net.name, bond)) return;

  const reported = members.filter((port) => isReported(bond, port, REPORTED_ROUNDS + 1));
  if (reported.length === members.length) stopMemberPings(bond);
  else pingThroughMember(context, nic, { isUrgent: reported.length > 0 });

  if (now < pollsOf(bond).dueAt) return;
  const settleMs = FRESH_ROUNDS * Math.max(MEMBER_ROUND_MS, env.cluster.timing.pollMs);
  for (const port of members) {
    const isNew = now - port.roleSince < settleMs;
    applyPortFinding(context, nic, port, isNew ? null : judgeMember(bond, port), settleMs);
  }
  sendMemberPolls(
    context,
    nic,
    members.filter((port) => sends(bond, port, REPORTED_ROUNDS)),
  );
}

function isReported(bond: BondState, port: PortState, rounds = FRESH_ROUNDS): boolean {
  const polls = pollsOf(bond);
  return isFresh(polls, polls.reportedIn[port.name], rounds);
}

function sends(bond: BondState, port: PortState, rounds = FRESH_ROUNDS): boolean {
  return isReported(bond, port, rounds) || pingsInARow(bond, port, 'answered') > 0;
}

function receives(bond: BondState, port: PortState): boolean {
  const polls = pollsOf(bond);
  return isFresh(polls, polls.receivedIn[port.name]);
}

function judgeMember(bond: BondState, port: PortState): PortVerdict | null {
  const siblings = testedMembers(bond).filter((it) => it !== port);
  if (isMute(bond, port, siblings)) return { health: 'failed', reason: 'mute' };
  if (isDeaf(bond, port, siblings)) return { health: 'failed', reason: 'deaf' };
  if (!sends(bond, port)) return null;
  if (receives(bond, port)) return { health: 'up' };
  // The switch's hash may never choose this member.
  return port.verdict.reason === 'deaf' ? null : { health: 'untested' };
}

function isMute(bond: BondState, port: PortState, siblings: PortState[]): boolean {
  if (sends(bond, port)) return false;
  const lost = pingsInARow(bond, port, 'lost');
  const answered = Math.max(0, ...siblings.map((it) => pingsInARow(bond, it, 'answered')));
  if (!siblings.some((it) => isReported(bond, it))) return lost >= PINGS_TO_PROVE && answered >= PINGS_TO_PROVE;
  if (bond.pings !== undefined && lost < PINGS_TO_CONFIRM) return false;
  if (answered > 0) return true;
  // Each of two switches (MLAG) delivers only to its own members. A peer's dead member then looks the same as this one.
  const polls = pollsOf(bond);
  return freshSenders(polls).some(
    (sender) => sender.members.length > 1 && heardMembers(polls, sender).length === sender.members.length,
  );
}

function isDeaf(bond: BondState, port: PortState, siblings: PortState[]): boolean {
  if (receives(bond, port) || !siblings.some((it) => receives(bond, it))) return false;
  const missing = missingFlows(pollsOf(bond));
  const isOnlySuspect = siblings.every((it) => receives(bond, it));
  return isOnlySuspect ? missing.length > 0 : missing.includes(port.name);
}
