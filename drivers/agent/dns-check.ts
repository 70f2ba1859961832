/**
 * The `dns` check sends one query over UDP (RFC 1035, section 4.1). Node's resolver is unsuitable, because it reads the
 * host's resolver files synchronously, and repeats a truncated query over TCP.
 */

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { CheckTarget } from '../../src/base/cluster.js';
import type { CheckFailure } from '../../src/core/input.js';

const HEADER_BYTES = 12;
const FLAG = { response: 0x8000, recursionDesired: 0x0100 };
const RESPONSE_CODE_MASK = 0x000f;
const TYPE_A = 1;
const CLASS_IN = 1;

/** Returns why the check fails, or null if it passes. Rejects with the socket's error. */
export function whyDnsCheckFails(
  { name, host, port }: Extract<CheckTarget, { kind: 'dns' }>,
  signal: AbortSignal,
): Promise<CheckFailure | null> {
  const id = randomInt(0x10000);
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
  return new Promise<CheckFailure | null>((resolve, reject) => {
    signal.addEventListener('abort', () => resolve({ code: 'error', detail: 'canceled' }), { once: true });
    socket.on('error', reject).on('message', (message) => {
      const responseCode = responseCodeOf(message, id);
      if (responseCode !== null) resolve(responseCode === 0 ? null : { code: 'dns-error', responseCode });
    });
    // Like a client's, a connected socket receives only what comes from the address and port that it asked.
    socket.once('connect', () => socket.send(encodeDnsQuery(id, name), (error) => error && reject(error)));
    socket.connect(port, host);
  }).finally(() => socket.close());
}

export function encodeDnsQuery(id: number, name: string): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt16BE(id, 0);
  header.writeUInt16BE(FLAG.recursionDesired, 2);
  header.writeUInt16BE(1, 4);
  const labels = name.split('.').filter((label) => label !== '');
  const encoded = labels.flatMap((label) => [label.length, ...Buffer.from(label, 'latin1')]);
  return Buffer.from([...header, ...encoded, 0, 0, TYPE_A, 0, CLASS_IN]);
}

/** Returns null for a datagram that is no response to the query. The question is not compared, because a refusal may omit it. */
function responseCodeOf(message: Buffer, id: number): number | null {
  if (message.length < HEADER_BYTES || message.readUInt16BE(0) !== id) return null;
  const flags = message.readUInt16BE(2);
  return flags & FLAG.response ? flags & RESPONSE_CODE_MASK : null;
}
