/**
 * Performs `receive-path-tests`. A packet socket gets a frame whatever the host's firewall and reverse path filter do
 * with it afterward. The sockets exist only during a test, because the kernel runs their filters on all IP traffic.
 */

import type { Ms } from '../../../src/base/time.js';
import { ETHERNET_HEADER_LENGTH } from '../../../src/core/wire/ethernet.js';
import { PATH_TEST_HEAD_BYTES, PATH_TEST_IP } from '../../../src/core/wire/path-test.js';
import type { NicRegistry } from '../interfaces/nics.js';
import type { BpfInstruction } from '../native/socket.js';
import { PacketSocket } from './packet-socket.js';

const BPF = { loadWord: 0x20, jumpIfEqual: 0x15, return: 0x06 };

export class PathTestReceiver {
  readonly #nics: NicRegistry;
  readonly #onFrame: (nic: string, bytes: Uint8Array) => void;
  readonly #drop: (reason: string) => void;
  readonly #open = new Map<4 | 6, { socket: PacketSocket; timer: NodeJS.Timeout }>();
  #batch = { enter: (): void => undefined, leave: (): void => undefined };

  constructor(nics: NicRegistry, onFrame: (nic: string, bytes: Uint8Array) => void, drop: (reason: string) => void) {
    this.#nics = nics;
    this.#onFrame = onFrame;
    this.#drop = drop;
  }

  /** `enter` is called before each batch of frames is delivered, and `leave` afterward. */
  start(enter: () => void, leave: () => void): void {
    this.#batch = { enter, leave };
  }

  /** Receives the test frames of the family from now until `forMs` have passed. */
  listen(family: 4 | 6, forMs: Ms): void {
    const known = this.#open.get(family);
    clearTimeout(known?.timer);
    const socket = known?.socket ?? this.#openSocket(family);
    if (socket !== null) this.#open.set(family, { socket, timer: setTimeout(() => this.#close(family), forMs) });
  }

  close(): void {
    for (const family of this.#open.keys()) this.#close(family);
  }

  #close(family: 4 | 6): void {
    const { socket, timer } = this.#open.get(family)!;
    this.#open.delete(family);
    clearTimeout(timer);
    socket.close();
  }

  #openSocket(family: 4 | 6): PacketSocket | null {
    const { etherType } = PATH_TEST_IP[family];
    const options = { etherType, filter: sourceFilter(family), frameBytes: PATH_TEST_HEAD_BYTES };
    try {
      const socket = new PacketSocket(options, (ifindex, bytes) => this.#handleFrame(ifindex, bytes), this.#drop);
      socket.start(this.#batch.enter, this.#batch.leave);
      return socket;
    } catch {
      this.#drop('path-tests-unwatched');
      return null;
    }
  }

  #handleFrame(ifindex: number, bytes: Uint8Array): void {
    const nic = this.#nics.nameOf(ifindex);
    if (nic !== undefined) this.#onFrame(nic, bytes.slice());
  }
}

/** Returns a filter that accepts the beginning of the frames that have the test's source address. */
function sourceFilter(family: 4 | 6): BpfInstruction[] {
  const { source, sourceAt } = PATH_TEST_IP[family];
  const words = new DataView(source.buffer, source.byteOffset);
  const program: BpfInstruction[] = [];
  for (let at = 0; at < source.length; at += 4) {
    program.push(
      [BPF.loadWord, 0, 0, ETHERNET_HEADER_LENGTH + sourceAt + at],
      [BPF.jumpIfEqual, 1, 0, words.getUint32(at)],
      [BPF.return, 0, 0, 0],
    );
  }
  return [...program, [BPF.return, 0, 0, PATH_TEST_HEAD_BYTES]];
}
