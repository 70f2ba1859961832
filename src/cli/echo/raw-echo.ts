/**
 * Sends echo requests through the npm package raw-socket. The package always uses the main thread's event loop, and
 * crashes the process if another thread opens it. Use it only in commands, never in the engine thread, which has its
 * own socket (drivers/linux/sockets/echo.ts).
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type Raw from 'raw-socket';
import type { Socket } from 'raw-socket';
import { ipFamily } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import { checksum } from '../../core/wire/checksum.js';
import { ECHO_INTERVAL_MS, ECHO_TIMEOUT_MS, type Pinger, type EchoReplies, type EchoRequests } from './pinger.js';

const FAMILIES = {
  4: { name: 'IPv4', protocol: 'ICMP', request: 8, reply: 0, header: 20 },
  6: { name: 'IPv6', protocol: 'ICMPv6', request: 128, reply: 129, header: 40 },
} as const;

/** The values of IP_MTU_DISCOVER and IPV6_MTU_DISCOVER from <linux/in.h> and <linux/in6.h>. */
const MTU_DISCOVER = { 4: 10, 6: 23 };
/** IP_PMTUDISC_PROBE forbids fragmentation, and sends the packet regardless of the path MTU that the kernel has cached. */
const PMTUDISC_PROBE = 3;

/**
 * The 8-byte ICMP header is followed by an 8-byte cookie that identifies a reply as ours, and by a 4-byte request
 * number.
 */
const COOKIE_OFFSET = 8;
const NUMBER_OFFSET = 16;
const LENGTH_MIN = 20;
/** The receive buffer is large enough for the largest IP packet. */
const BUFFER_SIZE = 65_536;

export class RawSocketPinger implements Pinger {
  readonly #raw: typeof Raw;
  /** The open sockets, keyed by NIC, address family and fragmentation setting. */
  readonly #sockets = new Map<string, Socket>();
  readonly #waiting = new Map<number, () => void>();
  readonly #cookie = randomBytes(NUMBER_OFFSET - COOKIE_OFFSET);
  #number = 0;

  private constructor(raw: typeof Raw) {
    this.#raw = raw;
  }

  /** Returns a pinger, or null if raw-socket is not installed or this user may not open raw sockets. */
  static async open(): Promise<RawSocketPinger | null> {
    try {
      const { default: raw } = await import('raw-socket');
      const echo = new RawSocketPinger(raw);
      echo.#create(4).close();
      return echo;
    } catch {
      return null;
    }
  }

  async ask({ nic, to, count, bytes, whole }: EchoRequests): Promise<EchoReplies> {
    const socket = this.#getSocket(nic, ipFamily(to), whole);
    if (socket === null) return { received: 0, meanMs: null };
    const trips: Promise<Ms | null>[] = [];
    for (let i = 0; i < count; i++) {
      if (i > 0) await sleep(ECHO_INTERVAL_MS);
      trips.push(this.#roundTrip(socket, to, bytes));
    }
    const answered = (await Promise.all(trips)).filter((ms) => ms !== null);
    const sum = answered.reduce((total, ms) => total + ms, 0);
    return { received: answered.length, meanMs: answered.length === 0 ? null : sum / answered.length };
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close();
    this.#sockets.clear();
  }

  #create(family: 4 | 6): Socket {
    const { AddressFamily, Protocol } = this.#raw;
    const { name, protocol } = FAMILIES[family];
    return this.#raw.createSocket({
      protocol: Protocol[protocol],
      addressFamily: AddressFamily[name],
      bufferSize: BUFFER_SIZE,
    });
  }

  /**
   * Returns the socket for these settings, and opens it if needed. Returns null if the NIC does not exist or the host
   * has no IPv6.
   */
  #getSocket(nic: string, family: 4 | 6, whole: boolean): Socket | null {
    const key = `${nic} ${family} ${whole}`;
    const known = this.#sockets.get(key);
    if (known !== undefined) return known;
    try {
      const socket = this.#create(family);
      this.#sockets.set(key, socket);
      this.#prepare(socket, nic, family, whole);
      return socket;
    } catch {
      return null;
    }
  }

  #prepare(socket: Socket, nic: string, family: 4 | 6, whole: boolean): void {
    const { SocketLevel, SocketOption } = this.#raw;
    // Ignore socket errors. If the NIC goes down during the test, the result simply shows that no reply arrived.
    socket.on('error', () => undefined);
    socket.on('message', (packet) => this.#handlePacket(packet, family));
    const name = Buffer.from(nic);
    socket.setOption(SocketLevel.SOL_SOCKET, SocketOption.SO_BINDTODEVICE, name, name.length);
    const level = family === 4 ? SocketLevel.IPPROTO_IP : SocketLevel.IPPROTO_IPV6;
    if (whole) socket.setOption(level, MTU_DISCOVER[family], PMTUDISC_PROBE);
  }

  /**
   * Sends one request and returns the round-trip time, or null if no reply arrived in time or the kernel did not send
   * it.
   */
  #roundTrip(socket: Socket, to: string, bytes: number): Promise<Ms | null> {
    const number = ++this.#number;
    const message = this.#request(ipFamily(to), number, bytes);
    return new Promise((resolve) => {
      let sentAt = performance.now();
      const end = (ms: Ms | null): void => {
        clearTimeout(timer);
        this.#waiting.delete(number);
        resolve(ms);
      };
      const timer = setTimeout(() => end(null), ECHO_TIMEOUT_MS);
      this.#waiting.set(number, () => end(performance.now() - sentAt));
      const before = (): void => void (sentAt = performance.now());
      socket.send(message, 0, message.length, to, before, (error) => error && end(null));
    });
  }

  #request(family: 4 | 6, number: number, bytes: number): Uint8Array {
    const { header, request } = FAMILIES[family];
    const message = new Uint8Array(Math.max(bytes - header, LENGTH_MIN));
    const view = new DataView(message.buffer);
    message[0] = request;
    message.set(this.#cookie.subarray(0, 2), 4);
    view.setUint16(6, number & 0xffff);
    message.set(this.#cookie, COOKIE_OFFSET);
    view.setUint32(NUMBER_OFFSET, number);
    // The kernel itself fills in the checksum of ICMPv6 (RFC 3542 section 3.1).
    if (family === 4) view.setUint16(2, checksum(message));
    return message;
  }

  #handlePacket(packet: Uint8Array, family: 4 | 6): void {
    // Raw IPv4 sockets also deliver the IP header, which must be skipped.
    const message = packet.subarray(family === 4 ? ((packet[0] ?? 0) & 0x0f) * 4 : 0);
    if (message.length < LENGTH_MIN || message[0] !== FAMILIES[family].reply) return;
    if (!this.#cookie.equals(message.subarray(COOKIE_OFFSET, NUMBER_OFFSET))) return;
    this.#waiting.get(new DataView(message.buffer, message.byteOffset).getUint32(NUMBER_OFFSET))?.();
  }
}
