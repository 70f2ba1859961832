/**
 * Exchanges polls between the members of LACP bonds. A node can choose the member that sends, but the switch chooses the one that
 * receives. Each member therefore polls several group addresses, and each poll reports which members of the other bonds were heard.
 */

import { readMac } from '../../wire/mac.js';
import {
  decodeMemberPoll,
  encodeMemberPoll,
  MEMBER_POLL_GROUPS,
  MEMBERS_MAX,
  type MemberPoll,
} from '../../wire/member-poll.js';
import type { BondedNic } from '../interfaces/nic-state.js';
import { acceptedKeys, keyForMulticast } from '../sessions/keys.js';
import { nicKey, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import {
  MEMBER_ROUND_MS,
  type BondState,
  type MemberPollSender,
  type MemberPollsState,
  type PortState,
} from './state.js';

/** Evidence counts for this many rounds. What a node reports to others must be newer, because it ages again there. */
export const FRESH_ROUNDS = 3;
export const REPORTED_ROUNDS = 1;

export function pollsOf(bond: BondState): MemberPollsState {
  return (bond.polls ??= { round: 0, dueAt: 0, receivedIn: {}, reportedIn: {}, senders: {} });
}

export function isFresh({ round }: MemberPollsState, seenIn: number | undefined, rounds = FRESH_ROUNDS): boolean {
  return seenIn !== undefined && round - seenIn <= rounds;
}

export function testedMembers({ ports }: BondState): PortState[] {
  return ports.slice(0, MEMBERS_MAX).filter(({ role }) => role === 'active');
}

/** What the polls say about their own node. `proven` lists the members whose frames are known to arrive. */
export interface OwnReport extends Pick<MemberPoll, 'isServing' | 'isClean'> {
  proven: PortState[];
}

export function beginNextRound({ now }: HealthContextWithoutActions, polls: MemberPollsState): void {
  polls.round++;
  polls.dueAt = now + MEMBER_ROUND_MS;
}

export function sendMemberPolls(
  { env, state, now, out }: HealthContext,
  nic: BondedNic,
  { proven, ...flags }: OwnReport,
): void {
  const { bond } = nic;
  const polls = pollsOf(bond);
  const heard = freshSenders(polls).map((it) => ({
    node: it.node,
    nic: it.nic,
    members: heardMembers(polls, it, REPORTED_ROUNDS),
  }));
  polls.sentAt = now;
  if (state.nets[nic.net]!.members.length === 1) return;
  const numberOf = (port: PortState): number => bond.ports.indexOf(port);
  const members = testedMembers(bond);
  const poll = {
    incarnation: env.incarnation,
    // Unlike the local count of rounds, the time does not start again with a new bond.
    round: Math.floor(now - state.startedAt),
    node: env.self.name,
    nic: nic.nic,
    members: members.map(numberOf),
    proven: proven.map(numberOf),
    heard,
    ...flags,
  };
  const envelope = {
    cluster: env.cluster.name,
    source: env.host[nic.nic]!.mac,
    hmac: env.hmac,
    key: keyForMulticast(state),
  };
  for (const port of members) {
    for (const destination of MEMBER_POLL_GROUPS) {
      const bytes = encodeMemberPoll({ ...poll, member: numberOf(port) }, { ...envelope, destination });
      out.push({ kind: 'send-port-frame', nic: nic.nic, port: port.name, bytes });
    }
  }
}

export function recordMemberPoll(
  { env, state, now }: HealthContextWithoutActions,
  nic: BondedNic,
  port: PortState,
  bytes: Uint8Array,
): void {
  const poll = decodeMemberPoll(bytes, state.clusterTag, env.hmac, acceptedKeys(state));
  // The ordinary polls of the same sender already count a wrong key or cluster.
  if (typeof poll === 'string') return;
  const key = nicKey(poll.node, poll.nic);
  if (key === nic.key || state.netOf[key] !== nic.net) return;
  const polls = pollsOf(nic.bond);
  const known = polls.senders[key];
  // The dead member may be the very reason why no session exists. A run of the daemon therefore counts once the previous one is silent.
  const isSameRun = known?.incarnation === poll.incarnation;
  if (isSameRun ? poll.round < known.theirRound : isFresh(polls, known?.heardIn)) return;
  const { node, incarnation, members, proven, isClean } = poll;
  // A copy of an earlier poll does not show that its node still serves.
  const servingAt = isSameRun && poll.round === known.theirRound ? known.servingAt : now;
  const flows = isSameRun && known.members.join() === members.join() ? known.flows : {};
  polls.senders[key] = {
    node,
    nic: poll.nic,
    incarnation,
    theirRound: poll.round,
    heardIn: polls.round,
    members,
    proven,
    isClean,
    ...(poll.isServing && servingAt !== undefined && { servingAt }),
    flows,
  };
  (flows[poll.member] ??= {})[readMac(bytes, 0)] = { heardIn: polls.round, port: port.name };
  recordReception(nic.bond, port);
  const report = poll.heard.find((it) => it.node === env.self.name && it.nic === nic.nic);
  for (const [number, { name }] of nic.bond.ports.entries()) {
    if (report?.members.includes(number)) polls.reportedIn[name] = polls.round;
  }
}

export function recordReception(bond: BondState, port: PortState): void {
  const polls = pollsOf(bond);
  polls.receivedIn[port.name] = polls.round;
}

export function freshSenders(polls: MemberPollsState): MemberPollSender[] {
  return Object.values(polls.senders).filter(({ heardIn }) => isFresh(polls, heardIn, REPORTED_ROUNDS));
}

export function heardMembers(
  polls: MemberPollsState,
  { members, flows }: MemberPollSender,
  rounds = FRESH_ROUNDS,
): number[] {
  return members.filter((member) =>
    Object.values(flows[member] ?? {}).some(({ heardIn }) => isFresh(polls, heardIn, rounds)),
  );
}

/** Lists the polls that a proven member sends, but that do not arrive. Each entry is the local member that last received it, if any has. */
export function missingFlows(polls: MemberPollsState): (string | null)[] {
  const expected = freshSenders(polls).flatMap(({ proven, flows }) =>
    proven.flatMap((member) => MEMBER_POLL_GROUPS.map((group) => flows[member]?.[group])),
  );
  return expected.filter((flow) => !isFresh(polls, flow?.heardIn)).map((flow) => flow?.port ?? null);
}
