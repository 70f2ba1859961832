/**
 * Receives the kernel's rtnetlink notifications about links, addresses, routes, neighbors, multicast groups and some
 * sysctls.
 */

import { AF, ERRNO, netlinkAddress, openSocket, SOCK, SOL, type NativeSocket } from '../native/socket.js';
import { ReceiveBatch } from '../sockets/receive-batch.js';
import { setSocketBufferSize } from '../sockets/socket-buffer.js';
import { decodeMessages, type NetlinkMessage } from './message.js';
import { asBuffer } from './session.js';

const NETLINK_ROUTE = 0;
const NETLINK_ADD_MEMBERSHIP = 1;
/**
 * The RTNLGRP_* groups to subscribe to (include/uapi/linux/rtnetlink.h): link, neighbor, IPv4 address and route, IPv6
 * address and route, and netconf for both families.
 */
const GROUPS = [1, 3, 5, 7, 9, 11, 24, 25];
/** The groups RTNLGRP_IPV4_MCADDR (Linux 6.14) and RTNLGRP_IPV6_MCADDR. */
const MULTICAST_GROUPS = [37, 38];
const DATAGRAM_BYTES = 16 * 1024;
const DATAGRAMS = 16;
/** This buffer holds the notifications for several thousand links that disappear at once. */
const RECEIVE_BUFFER_BYTES = 8 * 1024 * 1024;

export interface NetlinkMonitorListener {
  /** Receives one notification. Its payload is valid only during the call. */
  heard(message: NetlinkMessage): void;
  /** Called when notifications were lost, so that all cached state must be read again. */
  lost(): void;
  /** Called after each batch of `heard` and `lost` calls. */
  settled(): void;
}

export class NetlinkMonitor {
  readonly #socket: NativeSocket;
  readonly #inbox: ReceiveBatch;
  readonly #listener: NetlinkMonitorListener;
  /** Whether the kernel sends notifications when a multicast group is joined or left. */
  readonly reportsMulticastGroups: boolean;

  /**
   * Starts listening immediately. The kernel may adjust `receiveBufferBytes` to its own limits. Throws if the socket
   * cannot be opened.
   */
  constructor(listener: NetlinkMonitorListener, receiveBufferBytes = RECEIVE_BUFFER_BYTES) {
    this.#listener = listener;
    this.#socket = openSocket(AF.netlink, SOCK.raw, NETLINK_ROUTE);
    setSocketBufferSize(this.#socket, 'receive', receiveBufferBytes);
    this.#socket.bind(netlinkAddress());
    for (const group of GROUPS) this.#socket.setOption(SOL.netlink, NETLINK_ADD_MEMBERSHIP, group);
    this.reportsMulticastGroups = MULTICAST_GROUPS.every((group) => this.#join(group));
    this.#inbox = new ReceiveBatch(this.#socket, DATAGRAMS, DATAGRAM_BYTES);
    this.#socket.start((result) => {
      this.#handleBatch(result);
      this.drain();
    });
  }

  #join(group: number): boolean {
    try {
      this.#socket.setOption(SOL.netlink, NETLINK_ADD_MEMBERSHIP, group);
      return true;
    } catch {
      return false;
    }
  }

  /** Makes the kernel drop the notifications that a classic BPF program rejects. */
  setFilter(program: Uint8Array): void {
    this.#socket.setFilter(program);
  }

  /** Delivers all pending notifications now, without returning to the event loop. */
  drain(): void {
    for (;;) {
      const result = this.#socket.receive();
      if (result <= 0 && result !== -ERRNO.ENOBUFS) break;
      this.#handleBatch(result);
    }
    this.#listener.settled();
  }

  #handleBatch(result: number): void {
    if (result === -ERRNO.ENOBUFS) this.#listener.lost();
    for (let i = 0; i < result; i++) {
      // Any process can send to this socket, so only messages from the kernel (port ID 0) are accepted.
      if (this.#inbox.portId(i) !== 0) continue;
      if (this.#inbox.isTruncated(i)) this.#listener.lost();
      else for (const message of decodeMessages(asBuffer(this.#inbox.bytes(i)))) this.#listener.heard(message);
    }
  }

  close(): void {
    this.#socket.close();
  }
}
