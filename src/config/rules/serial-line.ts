/**
 * Checks that a serial line is fast enough for the configured timing. If two nodes have no other path, each lease
 * renewal sends three messages over it in turn (the coordinator's append, the reply and the lease grant), and the line
 * may be busy for only half of the time.
 */

import type { Cluster } from '../../base/cluster.js';
import { leaseMs } from '../../base/lease-duration.js';
import type { Ms } from '../../base/time.js';
import { formatConfigDuration } from '../values/duration.js';

const BITS_PER_BYTE = 10;
/** The size of a serial heartbeat with framing and checksum, without the parts that depend on the cluster. */
const HEARTBEAT_BYTES = 74;
/**
 * The size of the heartbeat header in bytes: a fixed part, plus the state and placement version (epoch) of each
 * package.
 */
const HEADER_BYTES = 43;
const PACKAGE_BYTES = 15;
/** The sizes of the append, reply and grant messages. */
const APPEND_BYTES = 28;
const ANSWER_BYTES = 60;
const GRANT_BYTES = 57;
const NIC_REPORT_BYTES = 5;
/** The maximum number of NICs in one heartbeat. Further NICs are reported in later heartbeats. */
const NICS_MAX = 100;

/** Returns the longest time from the start of one lease request to the completion of the next over the serial line. */
export function maxSerialLeaseRenewalMs(cluster: Cluster, baud: number): Ms {
  const nics = Math.max(...cluster.nodes.map(({ nets }) => nets.reduce((sum, net) => sum + 1 + net.standby.length, 0)));
  const each =
    HEARTBEAT_BYTES +
    HEADER_BYTES +
    PACKAGE_BYTES * cluster.packages.length +
    NIC_REPORT_BYTES +
    Math.min(NICS_MAX, nics) +
    Math.ceil(cluster.packages.length / 8);
  const lineMs = (bytes: number): Ms => (bytes * BITS_PER_BYTE * 1000) / baud;
  const coordinatorSendMs = lineMs(2 * each + APPEND_BYTES + GRANT_BYTES);
  return Math.max(cluster.timing.heartbeatMs, 2 * coordinatorSendMs) + coordinatorSendMs + lineMs(each + ANSWER_BYTES);
}

/**
 * Returns why the baud rate is too low for the configuration, or null if it is sufficient. A lease must stay valid even
 * if the messages of one renewal are lost.
 */
export function whySerialTooSlow(cluster: Cluster, baud: number): string | null {
  const lease = leaseMs(cluster.timing);
  const takes = maxSerialLeaseRenewalMs(cluster, baud);
  if (takes <= lease / 2) return null;
  const enough = [9600, 19_200, 38_400, 57_600, 115_200, 230_400, 460_800, 921_600].find(
    (rate) => maxSerialLeaseRenewalMs(cluster, rate) <= lease / 2,
  );
  return (
    `the serial line is too slow: at ${baud} baud, renewing a lease takes ${formatConfigDuration(Math.round(takes))}, which is more than half of the lease of ` +
    `${formatConfigDuration(Math.round(lease))}; ${enough === undefined ? 'increase heartbeat and nodeTimeout' : `use at least ${enough} baud, or increase heartbeat and nodeTimeout`}`
  );
}
