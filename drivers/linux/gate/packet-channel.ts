/**
 * Sends the frames of `packet-rules.ts`, and reads back what they did. Neither takes the lock of nftables transactions,
 * so these calls never block.
 */

import type { Ms } from '../../../src/base/time.js';
import { AF, openSocket, packetAddress, SO, SOCK, SOL } from '../native/socket.js';
import { decodeMessages, encodeMessage, NetlinkError, NLM_F_REQUEST } from '../netlink/message.js';
import {
  decodeElements,
  elementParts,
  encodeFamilyDump,
  NETLINK_NETFILTER,
  NFT_MSG_GETSETELEM,
  NFT_MSG_NEWSETELEM,
  type NftTable,
} from '../netlink/nftables.js';
import { asBuffer, openNetlinkSocket } from '../netlink/session.js';
import { ReceiveBatch } from '../sockets/receive-batch.js';
import { etherTypeOf, LOOPBACK_IFINDEX } from './packet-rules.js';

const REPLY_BYTES = 512;

export class PacketChannel {
  readonly #frames = openSocket(AF.packet, SOCK.raw, 0);
  readonly #netlink = openNetlinkSocket(NETLINK_NETFILTER);
  readonly #reply = new ReceiveBatch(this.#netlink, 1, REPLY_BYTES);

  /** Throws if a socket cannot be opened, or the mark cannot be set. */
  constructor(mark: number) {
    this.#frames.setOption(SOL.socket, SO.mark, mark);
  }

  /** Throws if the kernel refuses a frame. Otherwise the frames may still wait in a queue, or be lost. */
  send(frames: readonly Buffer[]): void {
    for (const frame of frames) {
      const sent = this.#frames.send(frame, packetAddress(LOOPBACK_IFINDEX, etherTypeOf(frame)));
      if (sent < 0) throw new Error(`sending a frame failed (${NetlinkError.fromErrno(sent).message})`);
    }
  }

  /** Returns the remaining lifetime of a set element, or 0 if it does not exist or cannot be read. */
  leftMs(table: NftTable, set: string, key: Buffer): Ms {
    const parts = [...encodeFamilyDump(table), ...elementParts(table, set, [{ key }])];
    this.#netlink.send(encodeMessage(NFT_MSG_GETSETELEM, NLM_F_REQUEST, 0, parts), null);
    if (this.#netlink.receive() !== 1 || this.#reply.portId(0) !== 0) return 0;
    const [reply] = decodeMessages(asBuffer(this.#reply.bytes(0)));
    const [element] = reply?.type === NFT_MSG_NEWSETELEM ? decodeElements(reply.payload) : [];
    return element?.key.equals(key) ? (element.leftMs ?? 0) : 0;
  }

  close(): void {
    this.#frames.close();
    this.#netlink.close();
  }
}
