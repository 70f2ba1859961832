/** Sends echo requests with the ping program, for hosts or users without raw sockets. */

import ping from 'ping';
import { ipFamily } from '../../base/ip.js';
import { ECHO_INTERVAL_MS, ECHO_TIMEOUT_MS, type Pinger, type EchoReplies, type EchoRequests } from './pinger.js';

/** The size of the IP and ICMP headers, which ping does not include in its packet size. */
const HEADERS = { 4: 28, 6: 48 };

async function ask({ nic, to, count, bytes, whole }: EchoRequests): Promise<EchoReplies> {
  const { alive, avg, packetLoss } = await ping.promise.probe(to, {
    timeout: ECHO_TIMEOUT_MS / 1000,
    min_reply: count,
    numeric: true,
    packetSize: bytes - HEADERS[ipFamily(to)],
    extra: ['-I', nic, '-i', `${ECHO_INTERVAL_MS / 1000}`, ...(whole ? ['-M', 'do'] : [])],
  });
  if (!alive) return { received: 0, meanMs: null };
  // The library declares a number, but returns text.
  const lost = Number(packetLoss);
  const meanMs = Number.parseFloat(avg);
  return {
    received: Number.isFinite(lost) ? Math.round(count * (1 - lost / 100)) : count,
    meanMs: Number.isFinite(meanMs) ? meanMs : null,
  };
}

export const pingCommandPinger: Pinger = { ask, close: () => undefined };
