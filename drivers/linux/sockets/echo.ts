/**
 * Sends ICMP and ICMPv6 echo requests (RFC 792, RFC 4443 section 4) to ping targets. A request through a given NIC
 * accepts its reply only on that NIC. A request from a given address is routed, and accepts its reply on any NIC.
 *
 * It uses baton's own socket, because the npm package raw-socket always polls on the main thread's event loop, and so
 * crashes the process at the first reply when it is used from the engine thread.
 */

import { ipBytes, parseIp } from '../../../src/base/ip.js';
import { checksum } from '../../../src/core/wire/checksum.js';
import type { NicRegistry } from '../interfaces/nics.js';
import { AF, assembleBpf, internetAddress, openSocket, SO, SOCK, SOL, type NativeSocket } from '../native/socket.js';
import { ReceiveBatch } from './receive-batch.js';

interface Protocol {
  domain: number;
  protocol: number;
  request: number;
  reply: number;
  ipHeaderLength: number;
  /**
   * The setsockopt level for the ICMP type filter (option 1 in both protocols), which admits only echo replies. A set
   * bit in `filter` blocks that type.
   */
  filterLevel: number;
  filter: Uint8Array;
}

const ICMP: Protocol = {
  domain: AF.inet,
  protocol: 1,
  request: 8,
  reply: 0,
  ipHeaderLength: 20,
  filterLevel: 255,
  filter: blockAllTypesExcept(4, 0),
};
const ICMPV6: Protocol = {
  domain: AF.inet6,
  protocol: 58,
  request: 128,
  reply: 129,
  ipHeaderLength: 40,
  filterLevel: 58,
  filter: blockAllTypesExcept(32, 129),
};
const FILTER_OPTION = 1;

/**
 * The length of an echo request: an 8-byte ICMP header, an 8-byte cookie, a 4-byte sequence number, and padding to
 * resemble a normal ping.
 */
const ECHO_LENGTH = 32;
const COOKIE_OFFSET = 8;
const NUMBER_OFFSET = 16;
/** This byte is 1 in a routed request, so that each socket's filter can select its own replies. */
const ROUTED_OFFSET = 20;
/** The name under which the sockets for routed requests are kept. */
const ANY_NIC = '';
/** The number of requests that are remembered. A reply to an older request is ignored. */
const PENDING_MAX = 4096;
/** This limit prevents a flood of replies from keeping the engine in one drain loop forever. */
const DRAIN_BATCHES_MAX = 64;

interface Pending {
  number: number;
  nic: string;
  target: string;
  source?: string;
  /** The caller's number for the request. */
  id?: number | undefined;
}

interface EchoSocket {
  nic: string;
  protocol: Protocol;
  socket: NativeSocket;
  inbox: ReceiveBatch;
  ifindex: number;
}

export class IcmpEcho {
  readonly #nics: NicRegistry;
  readonly #onReply: (nic: string, target: string, source?: string, id?: number) => void;
  readonly #drop: (reason: string) => void;
  readonly #enter: () => void;
  readonly #opened = new Map<string, EchoSocket>();
  readonly #pending: (Pending | undefined)[] = [];
  readonly #cookie: Uint8Array;
  #number = 0;

  /**
   * `cookie` is 8 random bytes that identify replies to this process's requests. `enter` is called before each batch of
   * replies is delivered.
   */
  constructor(
    nics: NicRegistry,
    cookie: Uint8Array,
    onReply: (nic: string, target: string, source?: string, id?: number) => void,
    drop: (reason: string) => void,
    enter: () => void,
  ) {
    this.#nics = nics;
    this.#cookie = cookie;
    this.#onReply = onReply;
    this.#drop = drop;
    this.#enter = enter;
    nics.watch({ appeared: () => undefined, vanished: (nic) => this.#closeSockets(nic) });
  }

  /** `length` is that of the whole IP packet. */
  send(nic: string, target: string, id?: number, length = 0): void {
    const bytes = parseIp(target);
    if (bytes === null) return this.#drop('echo-target');
    const protocol = bytes.length === 4 ? ICMP : ICMPV6;
    const opened = this.#open(nic, protocol);
    if (opened === null) return this.#drop('echo-nic-missing');
    const number = ++this.#number;
    this.#pending[number % PENDING_MAX] = { number, nic, target, id };
    const request = this.#buildRequest(protocol, number, false, length - protocol.ipHeaderLength);
    const sent = opened.socket.send(request, socketAddress(bytes, opened.ifindex));
    if (sent < 0) this.#drop('echo-unsent');
  }

  /** `nic` only gives a link-local address its scope. */
  sendFrom(source: string, nic: string, target: string): void {
    const [from, to] = [ipBytes(source), ipBytes(target)];
    const protocol = to.length === 4 ? ICMP : ICMPV6;
    const ifindex = this.#nics.ifindexOf(nic);
    const number = ++this.#number;
    this.#pending[number % PENDING_MAX] = { number, nic: ANY_NIC, target, source };
    this.#open(ANY_NIC, protocol);
    // A bound socket receives only for its own address, so the receiving socket cannot send the request.
    let sender: NativeSocket | undefined;
    try {
      sender = openSocket(protocol.domain, SOCK.raw, protocol.protocol);
      sender.bind(socketAddress(from, ifindex));
      if (sender.send(this.#buildRequest(protocol, number, true), socketAddress(to, ifindex)) < 0) {
        this.#drop('echo-unsent');
      }
    } catch {
      // The address has just left this host.
      this.#drop('echo-unsent');
    } finally {
      sender?.close();
    }
  }

  drain(): void {
    for (const opened of this.#opened.values()) {
      for (let i = 0; i < DRAIN_BATCHES_MAX; i++) {
        const count = opened.socket.receive();
        if (count < 0) break;
        this.#deliver(opened, count);
      }
    }
  }

  close(): void {
    for (const { socket } of this.#opened.values()) socket.close();
    this.#opened.clear();
  }

  #buildRequest(protocol: Protocol, number: number, isRouted: boolean, length = 0): Uint8Array {
    const bytes = new Uint8Array(Math.max(ECHO_LENGTH, length));
    const view = new DataView(bytes.buffer);
    bytes[0] = protocol.request;
    bytes.set(this.#cookie.subarray(0, 2), 4);
    view.setUint16(6, number & 0xffff);
    bytes.set(this.#cookie, COOKIE_OFFSET);
    view.setUint32(NUMBER_OFFSET, number);
    bytes[ROUTED_OFFSET] = Number(isRouted);
    // The kernel itself fills in the checksum of ICMPv6 (RFC 3542 section 3.1).
    if (protocol === ICMP) view.setUint16(2, checksum(bytes));
    return bytes;
  }

  #open(nic: string, protocol: Protocol): EchoSocket | null {
    const key = `${nic} ${protocol.domain}`;
    const known = this.#opened.get(key);
    if (known !== undefined) return known;
    const ifindex = this.#nics.ifindexOf(nic);
    if (ifindex === 0 && nic !== ANY_NIC) return null;
    let socket: NativeSocket | undefined;
    try {
      socket = openSocket(protocol.domain, SOCK.raw, protocol.protocol);
      socket.setOption(protocol.filterLevel, FILTER_OPTION, protocol.filter);
      socket.setFilter(replyFilter(protocol, nic === ANY_NIC));
      if (nic !== ANY_NIC) socket.setOption(SOL.socket, SO.bindToDevice, new TextEncoder().encode(nic));
    } catch {
      // The NIC has just been deleted or renamed, or the host has no IPv6.
      socket?.close();
      return null;
    }
    const opened = { nic, protocol, socket, inbox: new ReceiveBatch(socket, 16, 256), ifindex };
    this.#opened.set(key, opened);
    socket.start((n) => {
      this.#enter();
      this.#deliver(opened, n);
    });
    return opened;
  }

  #deliver(opened: EchoSocket, count: number): void {
    const { inbox, protocol } = opened;
    for (let i = 0; i < count; i++) {
      const bytes = inbox.bytes(i);
      // Raw IPv4 sockets deliver the IP header as well.
      const start = protocol === ICMP ? ((bytes[0] ?? 0) & 0x0f) * 4 : 0;
      const source = protocol === ICMP ? inbox.address(i).subarray(4, 8) : inbox.address(i).subarray(8, 24);
      this.#handleReply(opened, bytes.subarray(start), source);
    }
  }

  #handleReply(opened: EchoSocket, bytes: Uint8Array, source: Uint8Array): void {
    if (bytes.length < ECHO_LENGTH || bytes[0] !== opened.protocol.reply) return this.#drop('echo-not-a-reply');
    if (!bytesEqual(bytes.subarray(COOKIE_OFFSET, NUMBER_OFFSET), this.#cookie)) return this.#drop('echo-of-another');
    const number = new DataView(bytes.buffer, bytes.byteOffset).getUint32(NUMBER_OFFSET);
    const pending = this.#pending[number % PENDING_MAX];
    if (pending?.number !== number) return this.#drop('echo-unexpected');
    const target = parseIp(pending.target);
    if (target === null || !bytesEqual(target, source) || pending.nic !== opened.nic) {
      return this.#drop('echo-from-elsewhere');
    }
    this.#pending[number % PENDING_MAX] = undefined;
    this.#onReply(pending.nic, pending.target, pending.source, pending.id);
  }

  #closeSockets(nic: string): void {
    for (const { domain } of [ICMP, ICMPV6]) {
      this.#opened.get(`${nic} ${domain}`)?.socket.close();
      this.#opened.delete(`${nic} ${domain}`);
    }
  }
}

/** Returns an ICMP filter of `length` bytes (32-bit integers in host byte order) that blocks every type except `type`. */
function blockAllTypesExcept(length: number, type: number): Uint8Array {
  const words = new Uint32Array(length / 4).fill(0xffffffff);
  words[type >> 5] = ~(1 << (type & 31)) >>> 0;
  return new Uint8Array(words.buffer);
}

const bytesEqual = (first: Uint8Array, second: Uint8Array): boolean =>
  first.length === second.length && first.every((byte, i) => byte === second[i]);

/** Builds a struct sockaddr_in or sockaddr_in6. For a link-local target, the scope ID selects the link. */
function socketAddress(ip: Uint8Array, ifindex: number): Uint8Array {
  return internetAddress(ip, 0, ip[0] === 0xfe && (ip[1]! & 0xc0) === 0x80 ? ifindex : 0);
}

/** Returns a classic BPF program that admits the replies to routed requests, or all other replies. */
function replyFilter(protocol: Protocol, isRouted: boolean): Uint8Array {
  const [loadIpv4HeaderLength, loadIndex, loadByteAtIndex, jumpIfEqual, accept] = [0xb1, 0x01, 0x50, 0x15, 0x06];
  return assembleBpf([
    [protocol === ICMP ? loadIpv4HeaderLength : loadIndex, 0, 0, 0],
    [loadByteAtIndex, 0, 0, ROUTED_OFFSET],
    [jumpIfEqual, Number(!isRouted), Number(isRouted), 1],
    [accept, 0, 0, 0xffff],
    [accept, 0, 0, 0],
  ]);
}
