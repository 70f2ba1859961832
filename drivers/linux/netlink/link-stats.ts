/** Encodes and decodes the counters of one link (RTM_GETSTATS, since Linux 4.7). See include/uapi/linux/if_link.h. */

import type { DeviceReading } from '../../../src/core/io/link-reading.js';
import { IS_LITTLE_ENDIAN } from '../native/socket.js';
import { writeU32 } from './host-order.js';
import { attributeMap } from './message.js';

export const RTM_GETSTATS = 94;

const IFLA_STATS_LINK_64 = 1;
/** The size of struct if_stats_msg. */
const FIXED_HEADER_BYTES = 12;
/** The positions of the counters in struct rtnl_link_stats64. */
const COUNTER = { rxBytes: 2, txBytes: 3, rxErrors: 4, txErrors: 5, rxDropped: 6, txDropped: 7, rxCrc: 12 } as const;

export type LinkCounters = Pick<DeviceReading, 'bytes' | 'errors'>;

export function encodeStatsRequest(ifindex: number): Buffer[] {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  writeU32(fixed, ifindex, 4);
  writeU32(fixed, 1 << (IFLA_STATS_LINK_64 - 1), 8);
  return [fixed];
}

/** Returns no counters if the message lacks them. */
export function decodeStats(payload: Buffer): LinkCounters {
  const stats = attributeMap(payload, FIXED_HEADER_BYTES).get(IFLA_STATS_LINK_64);
  if (stats === undefined || stats.length < 8 * (COUNTER.rxCrc + 1)) return {};
  const read = (index: number): number =>
    Number(IS_LITTLE_ENDIAN ? stats.readBigUInt64LE(8 * index) : stats.readBigUInt64BE(8 * index));
  return {
    bytes: { rx: read(COUNTER.rxBytes), tx: read(COUNTER.txBytes) },
    errors: {
      rx: read(COUNTER.rxErrors),
      tx: read(COUNTER.txErrors),
      rxCrc: read(COUNTER.rxCrc),
      rxDropped: read(COUNTER.rxDropped),
      txDropped: read(COUNTER.txDropped),
    },
  };
}
