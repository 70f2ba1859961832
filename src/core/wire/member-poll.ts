/**
 * Encodes the member poll, which each member of an LACP bond sends. It has the header and the HMAC of a poll frame (`poll.ts`),
 * with version 3 and an EtherType of its own. Only the sockets on the ports of a bond receive that type, so earlier
 * versions and hosts without a bond never see the frame.
 *
 *   24  incarnation of the sender's daemon · round                      8 · 6
 *   38  sender: node, NIC                                               2 strings
 *    .  number of the sending member · members · proven members         1 · 2 · 2
 *    .  heard: count 1, each node string · NIC string · members 2
 *    .  flags                                                            1
 *
 * The ports of a bond are numbered in the order of their names, and a set of members has one bit for each.
 */

import type { HmacFunction, KeyId } from './crypto.js';
import { FieldReader } from './fields.js';
import type { FrameEnvelope } from './link-probe.js';
import { authenticateFrame, beginFrame, MEMBER_POLL_VERSION, sealFrame, type PollDropReason } from './poll.js';

/** The switch chooses the receiving member by a hash. The last two bits of these addresses spread the polls over four members. */
export const MEMBER_POLL_GROUPS = ['03:62:61:74:6f:70', '03:62:61:74:6f:71', '03:62:61:74:6f:72', '03:62:61:74:6f:73'];
/** The ICMP identifier of the pings that single members send. */
export const MEMBER_PING_ID = 0xba70;
export const MEMBERS_MAX = 16;

const BODY_OFFSET = 24;
const FLAG_SERVING = 1;
const FLAG_CLEAN = 2;

export interface MemberPoll {
  incarnation: string;
  round: number;
  node: string;
  nic: string;
  member: number;
  /** The members that send in this round, and those among them whose frames are known to arrive somewhere. */
  members: number[];
  proven: number[];
  /** The members of other bonds from which the sender's bond receives polls. */
  heard: { node: string; nic: string; members: number[] }[];
  /** Whether the sender's node runs a package, reaches a ping target, and knows of no peer with a better bond. */
  isServing: boolean;
  /** Whether every member is known to send, and none is under suspicion. */
  isClean: boolean;
}

const toBits = (members: readonly number[]): number => members.reduce((bits, member) => bits | (1 << member), 0);
const fromBits = (bits: number): number[] => [...Array(MEMBERS_MAX).keys()].filter((member) => (bits >> member) & 1);

/** Entries of `heard` for which the frame has no room are left out. */
export function encodeMemberPoll(poll: MemberPoll, envelope: Omit<FrameEnvelope, 'length'>): Uint8Array {
  const { cluster, destination, source, hmac, key } = envelope;
  const writer = beginFrame(MEMBER_POLL_VERSION, cluster, destination, source, key);
  writer.incarnation(poll.incarnation);
  writer.number(poll.round, 6);
  writer.text(poll.node);
  writer.text(poll.nic);
  writer.number(poll.member, 1);
  writer.number(toBits(poll.members), 2);
  writer.number(toBits(poll.proven), 2);
  const countAt = writer.at++;
  let count = 0;
  for (const { node, nic, members } of poll.heard) {
    if (writer.room < node.length + nic.length + 5) break;
    writer.text(node);
    writer.text(nic);
    writer.number(toBits(members), 2);
    count++;
  }
  writer.bytes[countAt] = count;
  writer.number((poll.isServing ? FLAG_SERVING : 0) | (poll.isClean ? FLAG_CLEAN : 0), 1);
  return sealFrame(writer, hmac, key);
}

/** Decodes a frame that is authenticated by one of `keys`, or returns the reason to drop it. Later versions may append fields. */
export function decodeMemberPoll(
  bytes: Uint8Array,
  tag: number,
  hmac: HmacFunction,
  keys: readonly KeyId[],
): MemberPoll | PollDropReason {
  const opened = authenticateFrame(bytes, MEMBER_POLL_VERSION, tag, hmac, keys);
  if (typeof opened === 'string') return opened;
  const reader = new FieldReader(bytes, BODY_OFFSET, opened.end);
  const poll: Omit<MemberPoll, 'isServing' | 'isClean'> = {
    incarnation: reader.incarnation(),
    round: reader.number(6),
    node: reader.text(),
    nic: reader.text(),
    member: reader.number(1),
    members: fromBits(reader.number(2)),
    proven: fromBits(reader.number(2)),
    heard: [],
  };
  for (let left = reader.number(1); left > 0 && !reader.broken; left--) {
    poll.heard.push({ node: reader.text(), nic: reader.text(), members: fromBits(reader.number(2)) });
  }
  if (reader.broken || !poll.members.includes(poll.member)) return 'poll-malformed';
  const flags = reader.at < opened.end ? reader.number(1) : 0;
  return { ...poll, isServing: (flags & FLAG_SERVING) !== 0, isClean: (flags & FLAG_CLEAN) !== 0 };
}
