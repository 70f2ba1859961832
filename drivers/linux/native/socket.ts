/**
 * The TypeScript interface of `socket.c` and `socket-io.c`: packet, netlink, UDP, raw and Unix sockets that libuv
 * polls. Everything that a thread opens is closed when the thread ends.
 *
 * Setup calls throw `NodeJS.ErrnoException` with `code` and `syscall`. Calls on the hot path (`send`, `sendBatch`,
 * `receive`, `receiveWait` and the callback of `start`) report -errno (see `ERRNO`) and never throw for runtime
 * failures. The socket remains usable after ENETDOWN and ENOBUFS, although ENOBUFS means that messages were lost.
 */

import { constants, endianness } from 'node:os';
import type { Ms } from '../../../src/base/time.js';
import { nativeAddon } from './addon.js';

export interface NativeSocket {
  /** Binds the socket. `address` is a raw sockaddr, as built by `packetAddress` or `netlinkAddress`. */
  bind(address: Uint8Array): void;
  setOption(level: number, option: number, value: number | Uint8Array): void;
  /**
   * Sets a socket option of at most 32 bytes on libuv's thread pool, for options that wait for the rtnl lock. The
   * result is not reported.
   */
  setOptionLater(level: number, option: number, value: Uint8Array): void;
  /** Reads a socket option into `value`, and returns its length in bytes. */
  getOption(level: number, option: number, value: Uint8Array): number;
  getName(): Uint8Array;
  /** Attaches a classic BPF program, as built by `assembleBpf`. */
  setFilter(program: Uint8Array): void;
  /**
   * Sends one message without blocking, and returns the number of bytes sent or -errno. Netlink sockets use sendmsg,
   * and all others use sendto.
   */
  send(bytes: Uint8Array, address: Uint8Array | null): number;
  /**
   * Sends a batch with sendmmsg. Message i starts at offset `spans[2 * i]` of `slab`, is `spans[2 * i + 1]` bytes long,
   * and goes to the i-th sockaddr in `addresses`, each of which has `addressLength` bytes. `flags` are additional MSG_*
   * flags. Returns the number of messages sent, or -errno if the first one failed.
   */
  sendBatch(
    slab: Uint8Array,
    spans: Int32Array,
    count: number,
    addresses: Uint8Array | null,
    addressLength: number,
    flags?: number,
  ): number;
  /** Sets the memory that messages are received into. `ReceiveBatch` calls this exactly once. */
  attach(slab: Uint8Array, meta: Int32Array, slots: number): void;
  /**
   * Calls recvmmsg once on the attached memory. Returns the number of messages or -errno, which is -EAGAIN if there are
   * none.
   */
  receive(): number;
  /** Works like `receive`, but blocks the thread until a message arrives. Returns 0 on timeout. */
  receiveWait(timeoutMs: Ms): number;
  /** Starts calling `callback` from the event loop, once per batch, with the result of `receive`. */
  start(callback: (result: number) => void): void;
  /** Closes the socket immediately. Further calls do nothing. */
  close(): void;
}

const addon = nativeAddon as { Socket: new (domain: number, type: number, protocol: number) => NativeSocket };

export const AF = { unix: 1, inet: 2, inet6: 10, netlink: 16, packet: 17 } as const;
export const SOCK = { stream: 1, datagram: 2, raw: 3 } as const;
export const SOL = { ip: 0, socket: 1, ipv6: 41, packet: 263, netlink: 270 } as const;
/** Options of level `SOL.socket`. */
export const SO = {
  error: 4,
  sendBuffer: 7,
  receiveBuffer: 8,
  priority: 12,
  reusePort: 15,
  bindToDevice: 25,
  sendBufferForce: 32,
  receiveBufferForce: 33,
  timestampNs: 35,
  mark: 36,
  memoryInfo: 55,
  networkCookie: 71,
} as const;
/** Options of level `SOL.ip` and `SOL.ipv6`. */
export const IP_OPTION = { tos: 1, packetInfo: 8, freeBind: 15 } as const;
export const IPV6_OPTION = { only: 26, receivePacketInfo: 49, trafficClass: 67, freeBind: 78 } as const;
export const PACKET_OPTION = {
  addMembership: 1,
  dropMembership: 2,
  auxiliaryData: 8,
  originalDevice: 9,
  ignoreOutgoing: 23,
} as const;
/** The values of `sll_pkttype` for a received frame. */
export const PACKET_TYPE = { host: 0, broadcast: 1, multicast: 2, otherHost: 3, outgoing: 4 } as const;
/** The errno values that calls on the hot path return, negated. */
export const ERRNO = constants.errno;

export function openSocket(domain: number, type: number, protocol: number): NativeSocket {
  return new addon.Socket(domain, type, protocol);
}

/** Whether the host is little-endian. Sockaddr structs use host byte order. */
export const IS_LITTLE_ENDIAN = endianness() === 'LE';

/** Builds a struct sockaddr_ll for bind and send. `protocol` is an EtherType, or 0 for none. */
export function packetAddress(ifindex: number, protocol: number): Uint8Array {
  const address = new Uint8Array(PACKET_ADDRESS_LENGTH);
  const view = new DataView(address.buffer);
  view.setUint16(0, AF.packet, IS_LITTLE_ENDIAN);
  view.setUint16(2, protocol, false);
  view.setInt32(4, ifindex, IS_LITTLE_ENDIAN);
  return address;
}
export const PACKET_ADDRESS_LENGTH = 20;

/** Builds a struct sockaddr_nl. Port ID 0 addresses the kernel or, in bind, lets the kernel choose an ID. */
export function netlinkAddress(portId = 0, groups = 0): Uint8Array {
  const address = new Uint8Array(12);
  const view = new DataView(address.buffer);
  view.setUint16(0, AF.netlink, IS_LITTLE_ENDIAN);
  view.setUint32(4, portId, IS_LITTLE_ENDIAN);
  view.setUint32(8, groups, IS_LITTLE_ENDIAN);
  return address;
}

/**
 * Builds a struct sockaddr_in or sockaddr_in6 from an IP address of 4 or 16 bytes. `scope` is the ifindex for a
 * link-local address.
 */
export function internetAddress(ip: Uint8Array, port = 0, scope = 0): Uint8Array {
  const address = new Uint8Array(ip.length === 4 ? 16 : 28);
  const view = new DataView(address.buffer);
  view.setUint16(0, ip.length === 4 ? AF.inet : AF.inet6, IS_LITTLE_ENDIAN);
  view.setUint16(2, port, false);
  address.set(ip, ip.length === 4 ? 4 : 8);
  if (ip.length === 16) view.setUint32(24, scope, IS_LITTLE_ENDIAN);
  return address;
}

/** One classic BPF instruction (linux/filter.h): opcode, jump offset if true, jump offset if false, and operand. */
export type BpfInstruction = [code: number, jt: number, jf: number, k: number];

export function assembleBpf(instructions: readonly BpfInstruction[]): Uint8Array {
  const program = new Uint8Array(instructions.length * 8);
  const view = new DataView(program.buffer);
  instructions.forEach(([code, jt, jf, k], i) => {
    view.setUint16(8 * i, code, IS_LITTLE_ENDIAN);
    view.setUint8(8 * i + 2, jt);
    view.setUint8(8 * i + 3, jf);
    view.setUint32(8 * i + 4, k, IS_LITTLE_ENDIAN);
  });
  return program;
}
