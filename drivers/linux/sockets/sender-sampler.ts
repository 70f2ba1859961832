/**
 * Performs `sample-senders`. A socket exists only while the requests continue. Its buffer holds a few dozen frames and
 * is read only with the counters, so heavy traffic costs the daemon no more than light traffic.
 */

import { readSenderAddress, SENDER_HEAD_BYTES } from '../../../src/core/wire/sender-address.js';
import type { NicRegistry } from '../interfaces/nics.js';
import { PACKET_TYPE, type BpfInstruction } from '../native/socket.js';
import type { FrameReceiver } from './frame-receiver.js';
import { ETH_P_ALL, PacketSocket } from './packet-socket.js';

const SKF_AD_PKTTYPE = 0xfffff004;
const BPF = { loadWord: 0x20, jumpIfGreater: 0x25, return: 0x06 };
const INCOMING_HEADS: readonly BpfInstruction[] = [
  [BPF.loadWord, 0, 0, SKF_AD_PKTTYPE],
  [BPF.jumpIfGreater, 1, 0, PACKET_TYPE.otherHost],
  [BPF.return, 0, 0, SENDER_HEAD_BYTES],
  [BPF.return, 0, 0, 0],
];
const SOCKET_OPTIONS = {
  etherType: ETH_P_ALL,
  filter: INCOMING_HEADS,
  frameBytes: SENDER_HEAD_BYTES,
  receiveBufferBytes: 1 << 14,
  acceptsOtherHosts: true,
} as const;

export class SenderSampler {
  readonly #nics: NicRegistry;
  readonly #frames: FrameReceiver;
  readonly #drop: (reason: string) => void;
  readonly #sockets = new Map<string, PacketSocket>();
  readonly #requested = new Map<string, Set<string>>();

  constructor(nics: NicRegistry, frames: FrameReceiver, drop: (reason: string) => void) {
    this.#nics = nics;
    this.#frames = frames;
    this.#drop = drop;
    nics.watch({ appeared: () => undefined, vanished: (nic) => this.#close(nic) });
  }

  request(nic: string): void {
    this.#requested.set(nic, new Set());
    const ifindex = this.#nics.ifindexOf(nic);
    if (this.#sockets.has(nic) || ifindex <= 0) return;
    const onFrame = (_ifindex: number, bytes: Uint8Array): void => {
      const sender = readSenderAddress(bytes);
      if (sender !== null && !this.#frames.isFromOwnSwitch(nic, bytes)) this.#requested.get(nic)?.add(sender);
    };
    try {
      this.#sockets.set(nic, new PacketSocket({ ...SOCKET_OPTIONS, ifindex }, onFrame, this.#drop));
    } catch {
      this.#drop('senders-unsampled');
    }
  }

  /** Returns the requested samples by NIC, and closes the sockets of the other NICs. */
  take(): Record<string, string[]> | undefined {
    if (this.#sockets.size === 0) return undefined;
    for (const [nic, socket] of this.#sockets) {
      if (this.#requested.has(nic)) socket.drain(1);
      else this.#close(nic);
    }
    const samples = Object.fromEntries([...this.#requested].map(([nic, senders]) => [nic, [...senders]]));
    this.#requested.clear();
    return samples;
  }

  close(): void {
    for (const nic of this.#sockets.keys()) this.#close(nic);
  }

  #close(nic: string): void {
    this.#sockets.get(nic)?.close();
    this.#sockets.delete(nic);
  }
}
