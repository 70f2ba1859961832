/** Finds out which addresses serve UDP, and which UDP flows were active before the relay table began to record them. */

import { readdir, readFile, readlink } from 'node:fs/promises';
import { formatIp } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { IP_PROTOCOL, scanTrackedFlows } from '../netlink/conntrack.js';
import { writeU32 } from '../netlink/host-order.js';
import { toFlowKey, type FlowKey } from './drain-flows.js';
import { UDP_IDLE_MS } from './relay-decisions.js';

const DHCP_CLIENT_PORTS = [68, 546];
const MAPPED_PREFIX = Buffer.from('00000000000000000000ffff', 'hex');

export interface UdpUse {
  /** The addresses on which a request may be waiting for its answer. */
  served: Set<string>;
  /** The flows that connection tracking saw lately, each with the time until it counts as idle. */
  active: Map<FlowKey, Ms>;
}

const readOrEmpty = (path: string): Promise<string> => readFile(path, 'latin1').catch(() => '');

/** Decodes an address in /proc/net/udp, which consists of 32-bit words in host byte order. */
function decodeAddress(hex: string): string {
  const bytes = Buffer.alloc(hex.length / 2);
  for (let at = 0; at < bytes.length; at += 4) writeU32(bytes, parseInt(hex.slice(2 * at, 2 * at + 8), 16), at);
  return formatIp(bytes.subarray(0, 12).equals(MAPPED_PREFIX) ? bytes.subarray(12) : bytes);
}

/** Returns the local addresses of the host's UDP sockets, apart from those of batond and of DHCP clients. */
async function boundAddresses(): Promise<Set<string>> {
  const descriptors = await readdir('/proc/self/fd').catch(() => []);
  const own = new Set(await Promise.all(descriptors.map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''))));
  const tables = await Promise.all(['udp', 'udp6'].map((name) => readOrEmpty(`/proc/self/net/${name}`)));
  const bound = new Set<string>();
  for (const [, address, port, inode] of tables.join('').matchAll(/^ *\d+: (\w+):(\w+)(?: +\S+){7} +(\d+)/gm)) {
    if (!own.has(`socket:[${inode}]`) && !DHCP_CLIENT_PORTS.includes(parseInt(port!, 16))) {
      bound.add(decodeAddress(address!));
    }
  }
  return bound;
}

export async function findUdpUse(addresses: readonly string[]): Promise<UdpUse> {
  const bound = await boundAddresses();
  const isServed = (address: string): boolean =>
    bound.has(address) || bound.has('::') || (bound.has('0.0.0.0') && !address.includes(':'));
  const use: UdpUse = { served: new Set(addresses.filter(isServed)), active: new Map() };
  const streamTimeoutSeconds = Number(await readOrEmpty('/proc/sys/net/netfilter/nf_conntrack_udp_timeout_stream'));
  await scanTrackedFlows(addresses, (flow) => {
    if (flow.protocol !== IP_PROTOCOL.udp) return;
    use.served.add(flow.localAddress);
    // Each packet of a lasting flow restarts this timeout, so the remainder shows how long the flow has been idle.
    const leftMs = UDP_IDLE_MS - 1000 * (streamTimeoutSeconds - flow.timeoutSeconds);
    if (flow.isAssured && leftMs > 0) use.active.set(toFlowKey(flow.key), Math.min(leftMs, UDP_IDLE_MS));
  });
  return use;
}
