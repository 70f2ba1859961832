/** The TypeScript interface of `timer.c`: a timerfd that libuv polls, and that can watch files for changes. */

import type { Ms } from '../../../src/base/time.js';
import { nativeAddon } from './addon.js';

export interface NativeTimer {
  /** Starts calling `callback` from the event loop with the number of expirations. */
  start(callback: (expirations: number) => void): void;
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
  close(): void;
}

const addon = nativeAddon as { Socket: new () => NativeTimer };

/** Opens a timer on CLOCK_MONOTONIC, which is the clock of `process.hrtime` and the same for every process. */
export const openTimer = (): NativeTimer => new addon.Socket();
