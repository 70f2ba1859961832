/** Runs the clients that each IPC message lists, until the process ends. */

import { createSocket } from 'node:dgram';
import { connect, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { ServicePort } from '../../../../src/core/io/probe-io.js';

export interface Client extends ServicePort {
  from: string;
  /** `repeat` makes a new attempt several times a second, `stay` uses one connection as often, and `once` sends one SYN or datagram. */
  habit: 'repeat' | 'stay' | 'once';
}

const INTERVAL_MS = 250;
const ignore = (): void => undefined;

const open = ({ address, port, from }: Client): Socket =>
  connect({ host: address, port, localAddress: from }).on('error', ignore).resume();

function attempt(client: Client): void {
  if (client.protocol === 'tcp') {
    const socket = open(client).end('x');
    return void setTimeout(() => socket.destroy(), 2 * INTERVAL_MS);
  }
  const socket = createSocket(client.address.includes(':') ? 'udp6' : 'udp4').bind(0, client.from);
  socket.send('x', client.port, client.address, ignore);
  setTimeout(() => socket.close(), 2 * INTERVAL_MS);
}

async function start(client: Client): Promise<void> {
  if (client.habit === 'once' && client.protocol === 'udp') return attempt(client);
  if (client.habit === 'once') {
    const socket = open(client);
    await setImmediate();
    return void socket.destroy();
  }
  const socket = client.habit === 'stay' ? open(client) : null;
  setInterval(() => (socket ? socket.write('x') : attempt(client)), INTERVAL_MS);
}

async function startAll(clients: Client[]): Promise<void> {
  for (const client of clients) await start(client);
  process.send!('started');
}

process.on('disconnect', () => process.exit(0));
process.on('message', (clients: Client[]) => void startAll(clients));
