/** Opens connections that stay idle, to a server that the test has started on loopback. */

import { connect, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** Opens the connections one by one, and sends `text` on each. They are closed when the test ends. */
export async function openConnections(port: number, count: number, text = ''): Promise<Socket[]> {
  const sockets: Socket[] = [];
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  while (sockets.length < count) {
    const socket = connect({ host: '127.0.0.1', port });
    sockets.push(socket);
    await new Promise((resolve) => socket.once('connect', resolve).on('error', resolve));
    socket.resume().write(text);
  }
  return sockets;
}

export const countOpen = (sockets: readonly Socket[]): number => sockets.filter(({ closed }) => !closed).length;
