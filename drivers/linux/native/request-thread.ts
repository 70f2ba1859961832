/** The TypeScript interface of `request-thread.c`. */

import { nativeAddon } from './addon.js';
import type { NativeSocket } from './socket.js';

/**
 * A native thread that sends a netlink socket's requests to the kernel. It keeps the event loop alive while a request
 * is in progress.
 */
export interface NetlinkRequestThread {
  /**
   * Sends the request, unless it is empty, and reads the kernel's reply. Throws EBUSY if the previous request has not
   * been answered yet.
   */
  ask(request: Uint8Array): void;
  /** Stops the thread, waiting for any request that is still in the kernel. Further calls do nothing. */
  close(): void;
}

/** `name` is the thread name that ps shows. `answered` receives at most 64 KiB of complete messages, or -errno. */
type Arguments = [socket: NativeSocket, name: string, answered: (answer: Buffer | number) => void];

const addon = nativeAddon as { RequestThread: new (...args: Arguments) => NetlinkRequestThread };

export const startNetlinkRequestThread = (...args: Arguments): NetlinkRequestThread => new addon.RequestThread(...args);
