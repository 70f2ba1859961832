/** Reads the messages and their metadata from the memory that `socket-io.c` receives them into. */

import { IS_LITTLE_ENDIAN, type NativeSocket } from '../native/socket.js';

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

  /** Returns how long a frame had waited in a packet socket, or 0 unless the socket has SO_TIMESTAMPNS set. */
  ageMs(i: number): number {
    return (this.#meta[4 * i + 3] ?? 0) / 1000;
  }

  /** Returns a frame's 802.1Q VLAN ID, 0 if it has no tag, or -1 for another kind of tag. The socket needs PACKET_AUXDATA. */
  vlan(i: number): number {
    return this.#meta[4 * i + 3] ?? 0;
  }

  /** The type of a packet, one of `PACKET_TYPE`. */
  packetType(i: number): number {
    return this.#slab[i * this.#slot + 10] ?? 0;
  }
}
