/** The probe listener on loopback, with clients that misbehave. */

import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { CONNECTIONS_MAX, ProbeListener } from '../../../src/daemon/probe/probe-listener.js';

async function openListener(): Promise<{ listener: ProbeListener; port: number }> {
  const finder = createServer().listen(0, '127.0.0.1');
  await once(finder, 'listening');
  const { port } = finder.address() as AddressInfo;
  await once(finder.close(), 'close');
  const listener = await new Promise<ProbeListener>((resolve) => {
    const opening: ProbeListener = new ProbeListener(port, () => resolve(opening));
  });
  onTestFinished(() => listener.close());
  return { listener, port };
}

async function idleClient(port: number): Promise<{ socket: Socket; closed: Promise<unknown> }> {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  const closed = new Promise((resolve) => socket.resume().on('close', resolve));
  await once(socket, 'connect');
  return { socket, closed };
}

test('idle clients do not lock out an HTTP probe, because the oldest connection is closed', async () => {
  const { port } = await openListener();
  const oldest = await idleClient(port);
  for (let i = 1; i < CONNECTIONS_MAX; i++) await idleClient(port);
  expect((await fetch(`http://127.0.0.1:${port}/any/path`)).status).toBe(200);
  await oldest.closed;
});

test('a connection that was accepted before the port closed gets no answer', async () => {
  const { listener, port } = await openListener();
  const { socket, closed } = await idleClient(port);
  listener.close();
  socket.write('GET / HTTP/1.0\r\n\r\n');
  await closed;
  expect(socket.bytesRead).toBe(0);
  await expect(idleClient(port)).rejects.toThrow('ECONNREFUSED');
});
