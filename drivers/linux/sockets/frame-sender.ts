/** Sends Ethernet frames in batches, on any NIC, through one packet socket that receives nothing. */

import { writeHostDelay } from '../../../src/core/wire/link-probe.js';
import type { NicRegistry } from '../interfaces/nics.js';
import { AF, ERRNO, IS_LITTLE_ENDIAN, openSocket, PACKET_ADDRESS_LENGTH, SOCK } from '../native/socket.js';
import type { NativeSocket } from '../native/socket.js';
import { setSocketBufferSize } from './socket-buffer.js';

const BATCH = 64;
/** The maximum frame size: the largest MTU that NICs support, plus the Ethernet header. */
const FRAME_BYTES = 9280;
/**
 * Frames in a hung NIC's queue and ring stay charged to the socket, at several kilobytes each. With the default limit,
 * one hung NIC would soon block sending on all others. This size is a limit and reserves no memory.
 */
const SEND_BUFFER_BYTES = 1 << 29;

export class FrameSender {
  readonly #nics: NicRegistry;
  readonly #drop: (reason: string) => void;
  readonly #socket: NativeSocket;
  readonly #sendBuffer = new Uint8Array(BATCH * FRAME_BYTES);
  readonly #spans = new Int32Array(2 * BATCH);
  readonly #addresses = new Uint8Array(BATCH * PACKET_ADDRESS_LENGTH);
  readonly #view = new DataView(this.#addresses.buffer);
  readonly #deadlines = new Float64Array(BATCH);
  readonly #timed: { frame: Uint8Array; timedAt: number }[] = [];
  readonly #now: () => number;
  #waiting = 0;
  /** The earliest deadline of the queued frames. */
  #earliestDeadline = Infinity;
  #closed = false;

  /** `now` reads the clock that the `until` deadlines refer to. */
  constructor(nics: NicRegistry, drop: (reason: string) => void, now: () => number = () => 0) {
    this.#nics = nics;
    this.#now = now;
    this.#drop = drop;
    this.#socket = openSocket(AF.packet, SOCK.raw, 0);
    setSocketBufferSize(this.#socket, 'send', SEND_BUFFER_BYTES);
    for (let i = 0; i < BATCH; i++) this.#view.setUint16(i * PACKET_ADDRESS_LENGTH, AF.packet, IS_LITTLE_ENDIAN);
  }

  /**
   * Queues a copy of the frame, which is sent by `flush` or as soon as the batch is full. The frame is dropped if it is
   * not sent before `until`. A link probe gets the time from `timedAt` to its departure.
   */
  add(nic: string, bytes: Uint8Array, until = Infinity, timedAt = NaN): void {
    this.addByIfindex(this.#nics.ifindexOf(nic), bytes, until, timedAt);
  }

  /** Works like `add`, but also for a device that is not in the configuration file. */
  addByIfindex(ifindex: number, bytes: Uint8Array, until = Infinity, timedAt = NaN): void {
    if (ifindex === 0) return this.#drop('send-nic-missing');
    if (bytes.length < 14 || bytes.length > FRAME_BYTES) return this.#drop('send-frame-length');
    if (this.#waiting === BATCH) this.flush();
    const i = this.#waiting++;
    this.#sendBuffer.set(bytes, i * FRAME_BYTES);
    this.#spans[2 * i] = i * FRAME_BYTES;
    this.#spans[2 * i + 1] = bytes.length;
    this.#deadlines[i] = until;
    if (!Number.isNaN(timedAt)) this.#timed.push({ frame: this.#sendBuffer.subarray(i * FRAME_BYTES), timedAt });
    this.#earliestDeadline = Math.min(this.#earliestDeadline, until);
    const address = i * PACKET_ADDRESS_LENGTH;
    // `sll_protocol` is the frame's own EtherType, which is already in network byte order.
    this.#addresses.set(bytes.subarray(12, 14), address + 2);
    this.#view.setInt32(address + 4, ifindex, IS_LITTLE_ENDIAN);
  }

  /**
   * Sends the queued frames. A frame that cannot be sent is counted by reason and not retried, because the next poll
   * frame replaces it.
   */
  flush(): void {
    while (this.#timed.length > 0) {
      const { frame, timedAt } = this.#timed.pop()!;
      writeHostDelay(frame, this.#now() - timedAt);
    }
    if (this.#earliestDeadline !== Infinity && this.#now() >= this.#earliestDeadline) this.#dropExpired();
    this.#earliestDeadline = Infinity;
    let first = 0;
    while (first < this.#waiting && !this.#closed) {
      const sent = this.#socket.sendBatch(
        this.#sendBuffer,
        this.#spans.subarray(2 * first),
        this.#waiting - first,
        this.#addresses.subarray(first * PACKET_ADDRESS_LENGTH),
        PACKET_ADDRESS_LENGTH,
      );
      if (sent < 0) this.#drop(SEND_ERRORS[-sent] ?? 'send-error');
      first += Math.max(sent, 1);
    }
    this.#waiting = 0;
  }

  /** Removes the frames whose deadline has passed, and keeps the order of the others. */
  #dropExpired(): void {
    const now = this.#now();
    let kept = 0;
    for (let i = 0; i < this.#waiting; i++) {
      if ((this.#deadlines[i] ?? Infinity) <= now) {
        this.#drop('send-too-late');
        continue;
      }
      this.#spans.copyWithin(2 * kept, 2 * i, 2 * i + 2);
      this.#addresses.copyWithin(
        kept * PACKET_ADDRESS_LENGTH,
        i * PACKET_ADDRESS_LENGTH,
        (i + 1) * PACKET_ADDRESS_LENGTH,
      );
      kept++;
    }
    this.#waiting = kept;
  }

  close(): void {
    this.#closed = true;
    this.#socket.close();
  }
}

const SEND_ERRORS: Readonly<Record<number, string>> = {
  [ERRNO.ENOBUFS]: 'send-enobufs',
  [ERRNO.ENETDOWN]: 'send-enetdown',
  [ERRNO.ENXIO]: 'send-nic-missing',
  [ERRNO.ENODEV]: 'send-nic-missing',
  [ERRNO.EAGAIN]: 'send-eagain',
  [ERRNO.EMSGSIZE]: 'send-emsgsize',
};
