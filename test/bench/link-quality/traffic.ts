/**
 * Generates the traffic of the `link-quality` benchmark, inside one of the lab's namespaces. The receiving end of the
 * TCP stream prints the number of new bytes ten times a second.
 *
 *   node traffic.js listen|connect ADDRESS send|receive SECONDS
 *   node traffic.js flood ADDRESS MEGABITS SECONDS
 */

import { createSocket } from 'node:dgram';
import { connect, createServer, type Socket } from 'node:net';

const PORT = 5201;
const REPORT_EVERY_MS = 100;
const FLOOD_EVERY_MS = 2;
const DATAGRAM = Buffer.alloc(1472);
const CHUNK = Buffer.alloc(256 * 1024);

function send(socket: Socket): void {
  socket.write(CHUNK, (error) => {
    if (!error) send(socket);
  });
}

function receive(socket: Socket): void {
  let bytes = 0;
  socket.on('data', (data) => (bytes += data.length));
  const timer = setInterval(() => {
    process.stdout.write(`${bytes}\n`);
    bytes = 0;
  }, REPORT_EVERY_MS);
  socket.on('close', () => clearInterval(timer));
}

function flood(address: string, megabits: number): void {
  const socket = createSocket('udp4');
  const [startedAt, perMs] = [performance.now(), (megabits * 1000) / 8 / DATAGRAM.length];
  let sent = 0;
  setInterval(() => {
    for (; sent < (performance.now() - startedAt) * perMs; sent++) socket.send(DATAGRAM, PORT, address);
  }, FLOOD_EVERY_MS);
}

const [role, address, how, seconds] = process.argv.slice(2) as [string, string, string, string];
const transfer = how === 'send' ? send : receive;
setTimeout(() => process.exit(), Number(seconds) * 1000);
if (role === 'flood') {
  flood(address, Number(how));
} else if (role === 'listen') {
  createServer((socket) => transfer(socket.on('error', () => socket.destroy()))).listen(PORT, address, () =>
    process.stdout.write('0\n'),
  );
} else {
  transfer(
    connect(PORT, address)
      .on('error', () => process.exit(1))
      .on('close', () => process.exit(1)),
  );
}
