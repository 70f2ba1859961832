/**
 * Usage: `packet-sender.js ADDRESS PORT`. For each IPC message, which is a number, it exchanges that many TCP segments with
 * itself on a local address, and answers with the CPU time per segment in nanoseconds.
 */

import { once } from 'node:events';
import { readSync, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';

const host = process.argv[2]!;
const port = Number(process.argv[3]);
const server = createServer({ noDelay: true });
await once(server.listen(port, host), 'listening');
const client = connect({ host, port, localAddress: host, noDelay: true });
const [accepted] = (await once(server, 'connection')) as [Socket];
// The event loop would cost several times as much as the kernel, which delivers a local segment during the write.
const ends = [client, accepted].map((socket) => (socket as unknown as { _handle: { fd: number } })._handle.fd);
const byte = Buffer.alloc(1);

function receive(fd: number): void {
  for (;;) {
    try {
      return void readSync(fd, byte);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
    }
  }
}

process.on('disconnect', () => process.exit(0));
process.on('message', (segments: number) => {
  const before = process.cpuUsage();
  // The direction alternates, so that each segment also acknowledges the previous one.
  for (let i = 0; i < segments; i++) {
    writeSync(ends[i % 2]!, byte);
    receive(ends[1 - (i % 2)]!);
  }
  const { user, system } = process.cpuUsage(before);
  process.send!((1000 * (user + system)) / segments);
});
process.send!('ready');
