/** Asks the kernel who is at the other end of a Unix socket (SO_PEERCRED and SO_PEERGROUPS). */

import type { Socket } from 'node:net';
import { nativeAddon } from '../native/addon.js';

/** The identity that the process had when it connected. */
export interface PeerCredentials {
  pid: number;
  uid: number;
  /** The effective group, followed by the supplementary groups. */
  gids: readonly number[];
}

const addon = nativeAddon as { peerCredentials(fd: number): ArrayBuffer };

/** Returns the credentials of the peer. Throws `ErrnoException`. */
export function readPeerCredentials(socket: Socket): PeerCredentials {
  // Node has no public way to get the descriptor of a socket.
  const fd = (socket as { _handle?: { fd?: number } })._handle?.fd ?? -1;
  const [pid, uid, ...gids] = new Uint32Array(addon.peerCredentials(fd));
  return { pid: pid!, uid: uid!, gids };
}
