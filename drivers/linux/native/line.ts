/** The TypeScript interface of `line.c`: serial lines and watched descriptors. */

import { nativeAddon } from './addon.js';

/** An opaque handle for a watched file descriptor, which only the native addon can create or use. */
export type DescriptorWatch = object;

const addon = nativeAddon as {
  /**
   * Sets a serial line to raw mode with eight data bits, no flow control and `baud` in both directions, and discards
   * buffered data. Throws EINVAL for an unsupported rate, and ENOTTY if `fd` is not a terminal.
   */
  configureSerialLine: (fd: number, baud: number) => void;
  /** Claims exclusive use of a serial line. Throws EAGAIN if another program has locked it. */
  lockSerialLine: (fd: number) => void;
  /** Discards data that was written to a serial line but has not been sent yet. */
  discardSerialOutput: (fd: number) => void;
  /** Calls `callback` from the event loop whenever the descriptor is readable or hung up. */
  watchSerialLine: (fd: number, callback: () => void) => DescriptorWatch;
  /** Stops a watch, and must be called before the descriptor is closed. Further calls do nothing. */
  unwatchSerialLine: (watch: DescriptorWatch) => void;
};

export const { configureSerialLine, lockSerialLine, discardSerialOutput, watchSerialLine, unwatchSerialLine } = addon;
