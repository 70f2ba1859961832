/** Captures the frames that an interface sends, and sorts them by kind. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ETHERTYPE_ARP, ETHERTYPE_IPV6, ETHERTYPE_POLL, readEtherType } from '../../src/core/wire/ethernet.js';

export const FRAME_KINDS = ['polls', 'heartbeats', 'pings', 'unicast ARP', 'broadcast ARP', 'other'] as const;
export type FrameKind = (typeof FRAME_KINDS)[number];

export interface SentFrame {
  atMs: number;
  kind: FrameKind;
}

const ETHERTYPE_IPV4 = 0x0800;
const [ICMP, UDP, VRRP] = [1, 17, 112];
const ICMP_ECHO_REQUEST = 8;
/** The lengths of the file header and of each record's header in the pcap format. */
const [FILE_HEADER, RECORD_HEADER] = [24, 16];
const MAGIC_NANOSECONDS = 0xa1b23c4d;

/** Returns null for IPv6, which the benchmark's networks carry only because the kernel enables it. */
function kindOf(frame: Buffer): FrameKind | null {
  const etherType = readEtherType(frame);
  if (etherType === ETHERTYPE_IPV6) return null;
  if (etherType === ETHERTYPE_POLL) return 'polls';
  if (etherType === ETHERTYPE_ARP) return frame[0] === 0xff ? 'broadcast ARP' : 'unicast ARP';
  if (etherType !== ETHERTYPE_IPV4) return 'other';
  const protocol = frame[23];
  if (protocol === UDP || protocol === VRRP) return 'heartbeats';
  return protocol === ICMP && frame[34] === ICMP_ECHO_REQUEST ? 'pings' : 'other';
}

export async function captureSentFrames(namespace: string, nic: string, seconds: number): Promise<SentFrame[]> {
  const dumpcap = [
    'dumpcap',
    '-qpP',
    '-i',
    nic,
    '-f',
    'outbound',
    '-s',
    '64',
    '-a',
    `duration:${seconds + 1}`,
    '-w',
    '-',
  ];
  const { stdout: file } = await promisify(execFile)('ip', ['netns', 'exec', namespace, ...dumpcap], {
    encoding: 'buffer',
    maxBuffer: 64 << 20,
  });
  const ticksPerMs = file.readUInt32LE(0) === MAGIC_NANOSECONDS ? 1e6 : 1e3;
  const frames: SentFrame[] = [];
  for (let at = FILE_HEADER; at < file.length; at += RECORD_HEADER + file.readUInt32LE(at + 8)) {
    const kind = kindOf(file.subarray(at + RECORD_HEADER));
    const atMs = 1000 * file.readUInt32LE(at) + file.readUInt32LE(at + 4) / ticksPerMs;
    if (kind !== null) frames.push({ atMs, kind });
  }
  // dumpcap does not stop at an exact time.
  return frames.filter(({ atMs }) => atMs < frames[0]!.atMs + 1000 * seconds);
}
