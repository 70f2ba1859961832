/** Detects that the kernel has dropped messages because a socket's receive buffer was full. */

import { SO, SOL, type NativeSocket } from '../native/socket.js';

/** The position of the drop counter in the result of SO_MEMINFO (SK_MEMINFO_DROPS in linux/sock_diag.h). */
const DROPS_INDEX = 8;
/** Even the smallest full buffer holds this many jumbo frames, so a smaller batch proves that there was room. */
const BACKLOG_MIN = 8;

export class OverflowDetector {
  readonly #socket: NativeSocket;
  readonly #onOverflow: () => void;
  readonly #memoryInfo = new Uint32Array(DROPS_INDEX + 1);

  constructor(socket: NativeSocket, onOverflow: () => void) {
    this.#socket = socket;
    this.#onOverflow = onOverflow;
  }

  /**
   * Call this between receiving a batch of `count` messages and delivering it, so that an overflow is reported before
   * any message that follows the gap. A socket that keeps up costs no system call.
   */
  check(count: number): void {
    if (count < BACKLOG_MIN) return;
    const before = this.#memoryInfo[DROPS_INDEX];
    this.#socket.getOption(SOL.socket, SO.memoryInfo, new Uint8Array(this.#memoryInfo.buffer));
    if (this.#memoryInfo[DROPS_INDEX] !== before) this.#onOverflow();
  }
}
