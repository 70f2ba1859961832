/** Sets the size of a socket's send or receive buffer. */

import { SO, SOL, type NativeSocket } from '../native/socket.js';

const OPTIONS = {
  receive: { forced: SO.receiveBufferForce, plain: SO.receiveBuffer },
  send: { forced: SO.sendBufferForce, plain: SO.sendBuffer },
} as const;

/**
 * Sets the buffer size, and returns whether the full size was granted. Only the host's real root may exceed
 * net.core.rmem_max and wmem_max, so in an unprivileged container the size is capped at those limits.
 */
export function setSocketBufferSize(socket: NativeSocket, which: keyof typeof OPTIONS, bytes: number): boolean {
  const { forced, plain } = OPTIONS[which];
  try {
    socket.setOption(SOL.socket, forced, bytes);
    return true;
  } catch {
    socket.setOption(SOL.socket, plain, bytes);
    return false;
  }
}
