/**
 * Encodes the heartbeat part that lists the networks on which the sender has no clean interface. Networks and nodes are
 * indexes into the configuration file. Each entry is: network 2 · flags 1 · count 1, each cleaner node 2.
 */

import { FieldReader, FieldWriter } from './fields.js';
import type { HeartbeatPart } from './part.js';

export const LOSSY_NETS_PART_KIND = 13;
/** These limits keep the part within one heartbeat. */
const NETS_MAX = 32;
const CLEANER_NODES_MAX = 4;

export interface LossyNetEntry {
  net: number;
  isLossy: boolean;
  isFlapping?: true;
  cleaner: number[];
}

export function encodeLossyNets(entries: readonly LossyNetEntry[]): HeartbeatPart {
  const writer = new FieldWriter();
  for (const { net, isLossy, isFlapping, cleaner } of entries.slice(0, NETS_MAX)) {
    const listed = cleaner.slice(0, CLEANER_NODES_MAX);
    writer.number(net, 2);
    writer.number(Number(isLossy) | (isFlapping ? 2 : 0), 1);
    writer.number(listed.length, 1);
    for (const node of listed) writer.number(node, 2);
  }
  return { kind: LOSSY_NETS_PART_KIND, bytes: writer.bytes.slice(0, writer.at) };
}

/** Returns null if the part is malformed. */
export function decodeLossyNets(bytes: Uint8Array): LossyNetEntry[] | null {
  const reader = new FieldReader(bytes, 0, bytes.length);
  const entries: LossyNetEntry[] = [];
  while (reader.at < bytes.length && !reader.broken) {
    const [net, flags, count] = [reader.number(2), reader.number(1), reader.number(1)];
    entries.push({
      net,
      isLossy: (flags & 1) !== 0,
      ...((flags & 2) !== 0 && { isFlapping: true }),
      cleaner: Array.from({ length: count }, () => reader.number(2)),
    });
  }
  return reader.broken ? null : entries;
}
