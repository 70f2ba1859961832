/** The socket filters for the ports of a bond. The kernel runs them on every frame that a port receives, after it has removed the VLAN tag. */

import { ETHERNET_HEADER_LENGTH, ETHERTYPE_MEMBER_POLL, ETHERTYPE_POLL } from '../../../src/core/wire/ethernet.js';
import { ECHO_LAYOUT } from '../../../src/core/wire/icmp-echo.js';
import { MEMBER_PING_ID } from '../../../src/core/wire/member-poll.js';
import { POLL_LENGTH_MAX, POLL_VERSION } from '../../../src/core/wire/poll.js';
import type { BpfInstruction } from '../native/socket.js';

const BPF = { loadHalf: 0x28, loadByte: 0x30, jumpIfEqual: 0x15, jumpIfSet: 0x45, return: 0x06 };
const LOAD_ETHERTYPE: BpfInstruction = [BPF.loadHalf, 0, 0, 12];
/** Only padding follows this length. */
const ACCEPT: BpfInstruction = [BPF.return, 0, 0, POLL_LENGTH_MAX];
const REJECT: BpfInstruction = [BPF.return, 0, 0, 0];

export const NO_FRAMES: readonly BpfInstruction[] = [REJECT];

/** Accepts multicast polls. */
export const BACKUP_PORT_FILTER: readonly BpfInstruction[] = [
  LOAD_ETHERTYPE,
  [BPF.jumpIfEqual, 0, 5, ETHERTYPE_POLL],
  [BPF.loadByte, 0, 0, 0],
  [BPF.jumpIfSet, 0, 3, 1],
  [BPF.loadByte, 0, 0, ETHERNET_HEADER_LENGTH],
  [BPF.jumpIfEqual, 0, 1, POLL_VERSION],
  ACCEPT,
  REJECT,
];

/** Accepts member polls, and the replies to member pings. */
export const LACP_MEMBER_FILTER: readonly BpfInstruction[] = [
  LOAD_ETHERTYPE,
  ...pingReplies(4),
  ...pingReplies(6),
  [BPF.jumpIfEqual, 0, 1, ETHERTYPE_MEMBER_POLL],
  ACCEPT,
  REJECT,
];

/** Decides on the frames of one IP family. All others continue behind it, with the EtherType still loaded. */
function pingReplies(family: 4 | 6): BpfInstruction[] {
  const { etherType, protocolAt, protocol, headerBytes, reply } = ECHO_LAYOUT[family];
  const icmpAt = ETHERNET_HEADER_LENGTH + headerBytes;
  return [
    [BPF.jumpIfEqual, 0, 8, etherType],
    [BPF.loadByte, 0, 0, ETHERNET_HEADER_LENGTH + protocolAt],
    [BPF.jumpIfEqual, 0, 5, protocol],
    [BPF.loadByte, 0, 0, icmpAt],
    [BPF.jumpIfEqual, 0, 3, reply],
    [BPF.loadHalf, 0, 0, icmpAt + 4],
    [BPF.jumpIfEqual, 0, 1, MEMBER_PING_ID],
    ACCEPT,
    REJECT,
  ];
}
