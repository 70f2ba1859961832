/** Builds the socket filters of `FrameReceiver`, with which the kernel discards frames before they wake the daemon. */

import { ipBytes, ipFamily } from '../../../src/base/ip.js';
import type { RequestFilter } from '../../../src/core/takeover/announce/request-filter.js';
import { numberAt } from '../../../src/core/wire/octet.js';
import type { BpfInstruction } from '../native/socket.js';

/** Classic BPF opcodes (linux/bpf_common.h). The loads use absolute offsets. */
const LOAD_WORD = 0x20;
const LOAD_HALF = 0x28;
const LOAD_BYTE = 0x30;
const JUMP = 0x05;
const IF_EQUAL = 0x15;
const IF_GREATER = 0x25;
const RETURN = 0x06;

const ACCEPT: BpfInstruction = [RETURN, 0, 0, 0x40000];
const DISCARD: BpfInstruction = [RETURN, 0, 0, 0];

/** The offsets of fields in an Ethernet frame. Only the last four bytes of an IPv6 source are compared. */
const ARP = { operation: 20, sender: 28, target: 38 } as const;
const IPV6 = { nextHeader: 20, hopLimit: 21, sourceEnd: 34, icmpType: 54 } as const;

const ARP_REPLY = 2;
const IPPROTO_ICMPV6 = 58;
const NEIGHBOR_SOLICITATION = 135;
const NEIGHBOR_ADVERTISEMENT = 136;

const ifEqual = (value: number, then: BpfInstruction): BpfInstruction[] => [[IF_EQUAL, 0, 1, value], then];
const discardUnless = (value: number): BpfInstruction[] => [[IF_EQUAL, 1, 0, value], DISCARD];

function lastWordsOf(addresses: readonly string[], family: 4 | 6): number[] {
  return addresses
    .filter((address) => ipFamily(address) === family)
    .map(ipBytes)
    .map((bytes) => numberAt(bytes, bytes.length - 4, 4));
}

export function arpFilter(filter: RequestFilter | null): BpfInstruction[] {
  if (filter === null) return [ACCEPT];
  const loadSenderOfRequest: BpfInstruction[] = [
    [LOAD_HALF, 0, 0, ARP.operation],
    ...ifEqual(ARP_REPLY, ACCEPT),
    [LOAD_WORD, 0, 0, ARP.sender],
  ];
  if (filter === 'all-but-probes') return [...loadSenderOfRequest, ...ifEqual(0, DISCARD), ACCEPT];
  const watched = lastWordsOf(filter.watched, 4);
  const targets = lastWordsOf(filter.targets, 4);
  // Each jump passes the tests of the remaining targets, and the `DISCARD` after them.
  const jumpAfter = (index: number): BpfInstruction => [JUMP, 0, 0, 2 * (targets.length - index) - 1];
  return [
    ...loadSenderOfRequest,
    ...watched.flatMap((address) => ifEqual(address, ACCEPT)),
    ...targets.flatMap((address, index) => ifEqual(address, jumpAfter(index))),
    DISCARD,
    [LOAD_WORD, 0, 0, ARP.target],
    ...[...watched, ...targets].flatMap((address) => ifEqual(address, ACCEPT)),
    DISCARD,
  ];
}

/** A packet with a hop limit below 255 may have passed a router (RFC 4861 section 7.1). */
export function ndpFilter(filter: RequestFilter | null): BpfInstruction[] {
  const neighborDiscovery: BpfInstruction[] = [
    [LOAD_BYTE, 0, 0, IPV6.nextHeader],
    ...discardUnless(IPPROTO_ICMPV6),
    [LOAD_BYTE, 0, 0, IPV6.hopLimit],
    ...discardUnless(255),
    [LOAD_BYTE, 0, 0, IPV6.icmpType],
    ...ifEqual(NEIGHBOR_ADVERTISEMENT, ACCEPT),
    ...discardUnless(NEIGHBOR_SOLICITATION),
  ];
  if (filter === null || filter === 'all-but-probes') return [...neighborDiscovery, ACCEPT];
  return [
    ...neighborDiscovery,
    [LOAD_WORD, 0, 0, IPV6.sourceEnd],
    ...lastWordsOf(filter.watched, 6).flatMap((address) => ifEqual(address, ACCEPT)),
    DISCARD,
  ];
}

/** Accepts frames to 01:80:c2:00:00:0x, and truncates them to the Ethernet header. */
export const LINK_LOCAL_FILTER: readonly BpfInstruction[] = [
  [LOAD_WORD, 0, 0, 0],
  [IF_EQUAL, 0, 3, 0x0180c200],
  [LOAD_HALF, 0, 0, 4],
  [IF_GREATER, 1, 0, 0x000f],
  [RETURN, 0, 0, 14],
  [RETURN, 0, 0, 0],
];
