/** The cases of `sock-diag-kernel.test.ts`, which run inside a network namespace. */

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { destroyTcpConnections, listTcpConnections } from '../../../../drivers/linux/netlink/sock-diag.js';
import { poll } from '../../../kit/wait.js';

async function listen(host: string, port: number): Promise<Socket[]> {
  const accepted: Socket[] = [];
  const server = createServer({ pauseOnConnect: true }, (socket) => accepted.push(socket.on('error', () => {})));
  await once(server.listen({ host, port, backlog: 1024 }), 'listening');
  return accepted;
}

async function open(host: string, port: number, localPort?: number): Promise<Socket> {
  const localAddress = host.includes(':') ? '::1' : '127.0.0.1';
  const socket = connect({ host, port, localAddress, ...(localPort && { localPort }) }).on('error', () => {});
  await once(socket, 'connect');
  return socket;
}

/** Opens connections of every kind, and describes those of 10.9.0.1 and fd09::1. */
export async function listKinds(): Promise<string[]> {
  const accepted = await listen('0.0.0.0', 81);
  await listen('::', 82);
  (await open('10.9.0.1', 81, 5001)).write('abc');
  await open('10.9.0.1', 82, 5002);
  await open('fd09::1', 82, 5003);
  await open('10.9.0.2', 81, 5004);
  await open('fd09::2', 82, 5005);
  // The server closes this connection first, so its socket ends in TIME_WAIT.
  (await open('10.9.0.1', 81, 5006)).resume();
  // The namespace's firewall drops the ACK that would complete this handshake.
  await open('10.9.0.1', 81, 5007);
  await sleep(50);
  accepted.find((socket) => socket.remotePort === 5006)!.destroy();
  await sleep(100);
  const unused = Array.from({ length: 2500 }, (_, i) => `fd08::${(i + 1).toString(16)}`);
  return (await listTcpConnections(['10.9.0.1', ...unused, 'fd09::1']))
    .map(
      (it) =>
        `${it.remoteAddress} ${it.remotePort} to ${it.localAddress} ${it.localPort} ${it.state}, ` +
        `${it.receiveQueueBytes} unread, ${it.inode === 0 ? 'no owner' : 'owned'}`,
    )
    .sort();
}

/** Opens 900 connections to two addresses and one to a third, and destroys the 900 twice. */
export async function destroyMany(): Promise<Record<string, number>> {
  await listen('0.0.0.0', 83);
  await listen('::', 84);
  let resets = 0;
  for (let i = 0; i < 300; i++) {
    for (const socket of [await open('10.9.0.3', 83), await open('10.9.0.3', 84), await open('fd09::3', 84)]) {
      socket.on('error', () => resets++).resume();
    }
  }
  await open('10.9.0.4', 83);
  const listed = await listTcpConnections(['10.9.0.3', 'fd09::3']);
  const destroyed = await destroyTcpConnections(listed);
  const destroyedAgain = await destroyTcpConnections(listed);
  await poll(() => resets >= destroyed, { withinMs: 5000, everyMs: 10 });
  const left = (await listTcpConnections(['10.9.0.3', 'fd09::3', '10.9.0.4'])).length;
  return { cookies: new Set(listed.map((it) => it.cookie)).size, destroyed, destroyedAgain, resets, left };
}
