/**
 * The TypeScript interface of the native addon (`socket.c`, `syscalls.c`): packet, netlink, UDP, raw and Unix sockets
 * and timerfds polled by libuv, plus the few system calls that Node lacks. Everything that a thread opens is closed
 * when the thread ends.
 *
 * Setup calls throw `NodeJS.ErrnoException` with `code` and `syscall`. Calls on the hot path (`send`, `sendBatch`,
 * `receive`, `receiveWait` and the callback of `start`) report -errno (see `ERRNO`) and never throw for runtime
 * failures. The socket remains usable after ENETDOWN and ENOBUFS, although ENOBUFS means that messages were lost.
 */
import { endianness } from 'node:os';
import type { Ms } from '../../src/core/input.js';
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
  /**
   * Starts calling `callback` from the event loop, once per batch, with the result of `receive`. For a timerfd it
   * passes the number of expirations.
   */
  start(callback: (result: number) => void): void;
  /** Arms a timerfd to fire once, after or at the given time in fractional milliseconds. A value of 0 disarms it. */
  setTime(ms: Ms, absolute: boolean): void;
  /**
   * Makes a timerfd poll the contents of these file descriptors, and may be called only once. File i is stored at
   * `slab[i * slot]`, zero-padded to the slot size of at most 64 bytes, and descriptor -1 counts as empty. Each poll
   * reads `part` of the files in round-robin order.
   */
  watch(fds: Int32Array, slab: Uint8Array, slot: number, part: number, quietMax: number): void;
  /** Polls the watched files immediately, and returns how many have changed. */
  look(): number;
  /**
   * Makes the timerfd poll its watched files every `everyMs` (at least 1). The callback of `start` runs only if a file
   * changed, if polls were missed, or after `quietMax` polls without a callback, and it receives the number of polls
   * since its last call. `due[0]` holds the time of the next poll until that poll has been made and reported.
   */
  setBeat(everyMs: Ms, due: Float64Array): void;
  /** Closes the socket immediately. Further calls do nothing. */
  close(): void;
}

/**
 * A native thread that sends a netlink socket's requests to the kernel. It keeps the event loop alive while a request
 * is in progress.
 */
export interface NetlinkRequestThread {
  /**
   * Sends the request, unless it is empty, and reads the kernel's reply. Throws EBUSY if the previous request has not
   * been answered yet.
   */
  ask(request: Uint8Array): void;
  /** Stops the thread, waiting for any request that is still in the kernel. Further calls do nothing. */
  close(): void;
}

/** Receives at most 64 KiB of complete netlink messages, or -errno. */
type NetlinkReplyCallback = (answer: Buffer | number) => void;

interface Addon {
  Courier: new (socket: NativeSocket, name: string, answered: NetlinkReplyCallback) => NetlinkRequestThread;
  Socket: {
    new (domain: number, type: number, protocol: number): NativeSocket;
    new (clock: number): NativeSocket;
  };
  readBatch(fds: Int32Array, slab: Uint8Array, slot: number, lengths: Int32Array): number;
  readNames(ifindexes: Int32Array, slab: Uint8Array): void;
  isAnyReady(): boolean;
  ifindex(name: string): number;
  setThreadName(name: string): void;
  setScheduler(policy: number, priority: number): void;
  setWatchdog(fd: number, seconds: number): number;
  watchdogSupport(fd: number, identity: Uint8Array): number;
  returnFreedMemory(): void;
  pauseWhenSpinning(): void;
  replaceProcess(words: Uint8Array): never;
  alignedBytes(length: number, alignment: number): ArrayBuffer;
  blockDevice(fd: number, blocks: Int32Array): number;
  lockRange(fd: number, start: number, length: number): void;
  configureLine(fd: number, baud: number): void;
  claimLine(fd: number): void;
  flushLine(fd: number): void;
  watchLine(fd: number, callback: () => void): DescriptorWatch;
  unwatchLine(watch: DescriptorWatch): void;
  spawn(command: Uint8Array, environment: Uint8Array, stdin: Uint8Array, result: Int32Array): void;
  reap(pid: number): number | undefined;
}

/** An opaque handle for a watched file descriptor, which only the native addon can create or use. */
export type DescriptorWatch = object;

const addon = nativeAddon as Addon;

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
} as const;
/** Options of level `SOL.ip` and `SOL.ipv6`. */
export const IP_OPTION = { tos: 1, packetInfo: 8, freeBind: 15 } as const;
export const IPV6_OPTION = { only: 26, receivePacketInfo: 49, trafficClass: 67, freeBind: 78 } as const;
export const PACKET_OPTION = { addMembership: 1, dropMembership: 2, ignoreOutgoing: 23 } as const;
/** The values of `sll_pkttype` for a received frame. */
export const PACKET_TYPE = { host: 0, broadcast: 1, multicast: 2, otherHost: 3, outgoing: 4 } as const;
export const CLOCK_MONOTONIC = 1;
export const SCHED = { other: 0, fifo: 1 } as const;
/** The errno values that calls on the hot path return, negated. */
export const ERRNO = {
  ENOENT: 2,
  EPERM: 1,
  EINTR: 4,
  ENXIO: 6,
  EBADF: 9,
  EAGAIN: 11,
  EINVAL: 22,
  ENODEV: 19,
  EMSGSIZE: 90,
  EADDRNOTAVAIL: 99,
  ENETDOWN: 100,
  ENETUNREACH: 101,
  ENOBUFS: 105,
  EHOSTUNREACH: 113,
} as const;

export function openSocket(domain: number, type: number, protocol: number): NativeSocket {
  return new addon.Socket(domain, type, protocol);
}

/** Starts a thread for the socket's netlink requests. `name` is the thread name that ps shows. */
export function startNetlinkRequestThread(
  socket: NativeSocket,
  name: string,
  answered: NetlinkReplyCallback,
): NetlinkRequestThread {
  return new addon.Courier(socket, name, answered);
}

/**
 * Opens a timerfd. CLOCK_MONOTONIC is also the clock of `process.hrtime`, and is the same for every process on the
 * host.
 */
export function openTimer(clock: number = CLOCK_MONOTONIC): NativeSocket {
  return new addon.Socket(clock);
}

/**
 * Reads many open files from offset 0 in one native call, and returns how many reads failed. File i is stored
 * zero-padded at `slab[i * slot]`, and `lengths[i]` gets its length or -errno.
 */
export const readBatch = (fds: Int32Array, slab: Uint8Array, slot: number, lengths: Int32Array): number =>
  addon.readBatch(fds, slab, slot, lengths);

/**
 * Writes the current name of each ifindex into a 16-byte slot of `slab`, or zeros if the interface is gone. It does not
 * take the rtnl lock.
 */
export const readNames = (ifindexes: Int32Array, slab: Uint8Array): void => addon.readNames(ifindexes, slab);
export const INTERFACE_NAME_BYTES = 16;

/**
 * Returns a NIC's ifindex, or 0 if it does not exist. The engine thread must not call this, because the kernel may try
 * to load a module for an unknown name.
 */
export const ifindex = (name: string): number => addon.ifindex(name);

/** Sets the calling thread's name, as shown by ps and strace. The name is truncated to 15 bytes. */
export const setThreadName = (name: string): void => addon.setThreadName(name);

/** Sets the scheduling policy of the calling thread only. Throws EPERM without CAP_SYS_NICE. */
export const setScheduler = (policy: number, priority: number): void => addon.setScheduler(policy, priority);

/**
 * Replaces this process with another program through execv(3), keeping its PID and standard streams. Throws
 * `ErrnoException`.
 */
export const replaceProcess = (words: readonly string[]): never =>
  addon.replaceProcess(Buffer.from(words.map((arg) => `${arg}\0`).join('')));

/**
 * Makes malloc return freed memory to the kernel from now on. Otherwise each of V8's compiler threads would retain a
 * megabyte or two.
 */
export const makeMallocReleaseFreedMemory = (): void => addon.returnFreedMemory();

/**
 * Makes this thread's event loop sleep for a millisecond after 64 iterations in rapid succession, so that it cannot
 * busy-loop (see spin.c).
 */
export const pauseWhenSpinning = (): void => addon.pauseWhenSpinning();

/** Allocates zeroed memory for direct I/O that starts at a multiple of `alignment`, which must be a power of two. */
export const allocateAlignedBuffer = (length: number, alignment: number): Uint8Array =>
  new Uint8Array(addon.alignedBytes(length, alignment));

/**
 * Returns a block device's size in bytes and its logical and physical block sizes. Throws ENOTTY if `fd` is not a block
 * device.
 */
export function readBlockDeviceSizes(fd: number): { bytes: number; logical: number; physical: number } {
  const blocks = new Int32Array(2);
  const bytes = addon.blockDevice(fd, blocks);
  return { bytes, logical: blocks[0]!, physical: blocks[1]! };
}

/**
 * Takes a write lock on a byte range for the lifetime of this open file description. The lock outlasts the process
 * while the kernel is still completing its I/O. Throws EAGAIN if the range is already locked.
 */
export const lockFileByteRange = (fd: number, start: number, length: number): void =>
  addon.lockRange(fd, start, length);
/**
 * Sets a serial line to raw mode with eight data bits, no flow control and `baud` in both directions, and discards
 * buffered data. Throws EINVAL for an unsupported rate, and ENOTTY if `fd` is not a terminal.
 */
export const configureSerialLine = (fd: number, baud: number): void => addon.configureLine(fd, baud);
/** Claims exclusive use of a serial line. Throws EAGAIN if another program has locked it. */
export const lockSerialLine = (fd: number): void => addon.claimLine(fd);
/** Discards data that was written to a serial line but has not been sent yet. */
export const discardSerialOutput = (fd: number): void => addon.flushLine(fd);
/** Calls `callback` from the event loop whenever the descriptor is readable or hung up. */
export const watchSerialLine = (fd: number, callback: () => void): DescriptorWatch => addon.watchLine(fd, callback);
/** Stops a watch, and must be called before the descriptor is closed. Further calls do nothing. */
export const unwatchSerialLine = (watch: DescriptorWatch): void => addon.unwatchLine(watch);

/**
 * Sets the watchdog's timeout, which also feeds it. Returns the effective timeout in seconds, and throws ENOTTY if `fd`
 * is not a watchdog.
 */
export const setWatchdogTimeout = (fd: number, seconds: number): number => addon.setWatchdog(fd, seconds);

/** Returns the WDIOF flags and the name of the driver. Throws ENOTTY if the file is not a watchdog. */
export function watchdogSupport(fd: number): { options: number; identity: string } {
  const identity = Buffer.alloc(32);
  const options = addon.watchdogSupport(fd, identity);
  return { options, identity: identity.toString().split('\0')[0]! };
}

/**
 * Starts a program in its own session. `environment` holds `NAME=value` strings, and the returned `output` is a pipe
 * with the program's stdout and stderr.
 */
export function spawn(command: string[], environment: string[], stdin: string): { pid: number; output: number } {
  const packed = (words: string[]): Buffer => Buffer.from(`${words.join('\0')}\0`);
  const result = new Int32Array(2);
  addon.spawn(packed(command), packed(environment), Buffer.from(stdin), result);
  return { pid: result[0]!, output: result[1]! };
}
/**
 * Returns the exit code of a process that `spawn` started, or the negated number of the signal that killed it. Returns
 * undefined while it is running.
 */
export const reapChildProcess = (pid: number): number | undefined => addon.reap(pid);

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

const ADDRESS_SPACE = 32;
const MSG_TRUNC = 0x20;

/** A preallocated buffer for one batch of a socket's messages. It holds the result of the last `receive`. */
export class ReceiveBatch {
  readonly #slab: Uint8Array;
  readonly #view: DataView;
  readonly #meta: Int32Array;
  readonly #slot: number;

  /**
   * Attaches the buffer to the socket. A batch has at most 64 messages, and messages longer than `messageBytes` are
   * truncated.
   */
  constructor(socket: NativeSocket, messages: number, messageBytes: number) {
    this.#slot = ADDRESS_SPACE + messageBytes;
    this.#slab = new Uint8Array(messages * this.#slot);
    this.#view = new DataView(this.#slab.buffer);
    this.#meta = new Int32Array(4 * messages);
    socket.attach(this.#slab, this.#meta, messages);
  }

  /** Returns the original length of message `i`, even if it was truncated. */
  length(i: number): number {
    return this.#meta[4 * i] ?? 0;
  }

  isTruncated(i: number): boolean {
    return ((this.#meta[4 * i + 1] ?? 0) & MSG_TRUNC) !== 0;
  }

  /** Returns a view of message `i`, which the next `receive` overwrites. */
  bytes(i: number): Uint8Array {
    const start = i * this.#slot + ADDRESS_SPACE;
    return this.#slab.subarray(start, start + Math.min(this.length(i), this.#slot - ADDRESS_SPACE));
  }

  /** Returns a view of the sender's sockaddr. */
  address(i: number): Uint8Array {
    return this.#slab.subarray(i * this.#slot, i * this.#slot + (this.#meta[4 * i + 2] ?? 0));
  }

  /**
   * Returns the port ID of a netlink message's sender. The kernel is 0, and messages from any other sender must be
   * ignored.
   */
  portId(i: number): number {
    return this.#view.getUint32(i * this.#slot + 4, IS_LITTLE_ENDIAN);
  }

  /** Returns the ifindex on which a packet socket received the frame. */
  ifindex(i: number): number {
    return this.#view.getInt32(i * this.#slot + 4, IS_LITTLE_ENDIAN);
  }

  /** Returns the ifindex on which a datagram arrived, or 0 unless the socket has IP_PKTINFO or IPV6_RECVPKTINFO set. */
  ingressIfindex(i: number): number {
    return this.#meta[4 * i + 3] ?? 0;
  }

  /** The type of a packet, one of `PACKET_TYPE`. */
  packetType(i: number): number {
    return this.#slab[i * this.#slot + 10] ?? 0;
  }
}

/**
 * Returns whether any descriptor in this thread's event loop is ready, with one system call instead of one per socket.
 * It covers only sockets that were started before the current loop iteration.
 */
export function isAnyDescriptorReady(): boolean {
  return addon.isAnyReady();
}
