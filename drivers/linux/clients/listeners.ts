/**
 * Lists the listening TCP sockets and the unconnected UDP sockets through sock_diag(7). The kernel does not walk its
 * table of TCP connections for this. Unlike `ListenerLookup`, it also finds sockets that are bound to an interface.
 */

import { formatIp } from '../../../src/base/ip.js';
import type { ServicePort } from '../../../src/core/io/probe-io.js';
import { AF } from '../native/socket.js';
import { DumpCollector } from '../netlink/dump.js';
import { writeU32 } from '../netlink/host-order.js';
import { attributeMap, decodeMessages, encodeMessage, NLM_F_DUMP, NLM_F_REQUEST } from '../netlink/message.js';
import { encodeSocketFilter, FIELD, isIpv4Mapped, NETLINK_SOCK_DIAG } from '../netlink/sock-diag.js';
import { withThreadedSession, type AskKernel } from '../netlink/threaded-session.js';
import { IP_PROTOCOL } from './port-key.js';

type Protocol = ServicePort['protocol'];

const SOCK_DIAG_BY_FAMILY = 20;
const INET_DIAG_SKV6ONLY = 11;
/** The offsets of the fields of struct inet_diag_req_v2, and its size. */
const REQUEST = { family: 0, protocol: 1, states: 4, end: 56 } as const;
/** TCP_LISTEN, and TCP_CLOSE, which is the state of an unconnected UDP socket. */
const LISTENING_STATE = { tcp: 10, udp: 7 } as const;
/** The kernel compares each socket with each port of a filter, so a longer filter would save nothing. */
const FILTERED_PORTS_MAX = 1000;
const ANY = { ipv4: '0.0.0.0', ipv6: '::' };

/** The bound endpoints of each protocol, as `ADDRESS PORT`. A protocol is absent if the kernel cannot list it. */
export type Listeners = Partial<Record<Protocol, ReadonlySet<string>>>;

export function isListening(listeners: Listeners, { address, protocol, port }: ServicePort): boolean | null {
  const bound = listeners[protocol];
  if (bound === undefined) return null;
  return bound.has(`${address} ${port}`) || bound.has(`${address.includes(':') ? ANY.ipv6 : ANY.ipv4} ${port}`);
}

/** Never rejects, because a kernel without the modules tcp_diag and udp_diag only leaves the answer unknown. */
export async function readListeners(ports: readonly ServicePort[]): Promise<Listeners> {
  const listeners: Listeners = {};
  await withThreadedSession(NETLINK_SOCK_DIAG, async (ask) => {
    // TCP comes first, so that a kernel without udp_diag still lists it.
    for (const protocol of ['tcp', 'udp'] as const) {
      const numbers = [...new Set(ports.filter((it) => it.protocol === protocol).map(({ port }) => port))];
      if (numbers.length === 0) continue;
      const bound = [
        ...(await dump(ask, AF.inet, protocol, numbers)),
        ...(await dump(ask, AF.inet6, protocol, numbers)),
      ];
      listeners[protocol] = new Set(bound);
    }
  }).catch(() => undefined);
  return listeners;
}

async function dump(ask: AskKernel, family: number, protocol: Protocol, ports: number[]): Promise<string[]> {
  const request = Buffer.alloc(REQUEST.end);
  request[REQUEST.family] = family;
  request[REQUEST.protocol] = IP_PROTOCOL[protocol];
  writeU32(request, 1 << LISTENING_STATE[protocol], REQUEST.states);
  const ends = ports.map((port) => ({ ip: new Uint8Array(0), port }));
  const parts = ends.length > FILTERED_PORTS_MAX ? [request] : [request, encodeSocketFilter(ends)];
  const collector = new DumpCollector(endpointsOf);
  let reply = await ask(encodeMessage(SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, parts));
  for (; ; reply = await ask(new Uint8Array(0))) {
    const found = collector.addReplies(decodeMessages(reply));
    if (found !== null) return found.flat();
  }
}

/** Decodes a struct inet_diag_msg. An IPv6 wildcard socket also accepts IPv4, unless it has IPV6_V6ONLY. */
function endpointsOf(socket: Buffer): string[] {
  const port = socket.readUInt16BE(FIELD.localPort);
  const start = FIELD.localAddress + (isIpv4Mapped(socket, 0) ? 12 : 0);
  const end = FIELD.localAddress + (socket[FIELD.family] === AF.inet ? 4 : 16);
  const address = formatIp(socket.subarray(start, end));
  const isDualStack = address === ANY.ipv6 && attributeMap(socket, FIELD.end).get(INET_DIAG_SKV6ONLY)?.[0] !== 1;
  return [address, ...(isDualStack ? [ANY.ipv4] : [])].map((bound) => `${bound} ${port}`);
}
