/** A short-lived netlink session whose system calls are made by a native thread, so that the caller never blocks. */

import { startNetlinkRequestThread } from '../native/request-thread.js';
import { NetlinkError } from './message.js';
import { openNetlinkSocket } from './session.js';

/**
 * Sends a request, and resolves to at most 64 KiB of the reply. An empty request fetches the next part of a dump.
 * Rejects with a `NetlinkError`.
 */
export type AskKernel = (request: Uint8Array) => Promise<Buffer>;

/** Opens a socket and a thread, and closes both when `use` has finished. */
export async function withThreadedSession<T>(protocol: number, use: (ask: AskKernel) => Promise<T>): Promise<T> {
  const socket = openNetlinkSocket(protocol);
  try {
    let deliver: (answer: Buffer | number) => void;
    const thread = startNetlinkRequestThread(socket, 'baton-sockets', (answer) => deliver(answer));
    try {
      return await use(async (request) => {
        const answer = await new Promise<Buffer | number>((resolve) => {
          deliver = resolve;
          thread.ask(request);
        });
        if (typeof answer === 'number') throw NetlinkError.fromErrno(answer);
        if (answer.length === 0) throw new NetlinkError('ENODATA', 'the kernel did not answer a netlink request');
        return answer;
      });
    } finally {
      thread.close();
    }
  } finally {
    socket.close();
  }
}
