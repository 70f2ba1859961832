/** The test plays systemd's side of sd_notify(3): a datagram socket whose path is in the environment. */

import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { AF, openSocket, SOCK, type NativeSocket } from '../../../drivers/linux/native/socket.js';
import { ReceiveBatch } from '../../../drivers/linux/sockets/receive-batch.js';
import { startSystemdWatchdog, notifySystemd } from '../../../src/daemon/startup/systemd-notify.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

let folder: string;
let service: NativeSocket;
let inbox: ReceiveBatch;

beforeEach(() => {
  folder = createTempDirectory('service');
  const path = join(folder, 'notify');
  service = openSocket(AF.unix, SOCK.datagram, 0);
  inbox = new ReceiveBatch(service, 8, 128);
  const family = Buffer.from(new Uint16Array([AF.unix]).buffer);
  service.bind(Buffer.concat([family, Buffer.from(`${path}\0`)]));
  vi.stubEnv('NOTIFY_SOCKET', path);
});
afterEach(() => {
  service.close();
  removeDirectory(folder);
  vi.unstubAllEnvs();
});

function receivedMessages(): string[] {
  const count = Math.max(0, service.receive());
  return Array.from({ length: count }, (_, i) => Buffer.from(inbox.bytes(i)).toString());
}

it("systemd receives the daemon's sd_notify messages", () => {
  notifySystemd('READY=1');
  expect(receivedMessages()).toEqual(['READY=1']);
});

it('the daemon sends systemd watchdog pings until it stops', async () => {
  vi.stubEnv('WATCHDOG_USEC', '100000');
  const end = startSystemdWatchdog();
  await vi.waitFor(() => expect(receivedMessages()).toContain('WATCHDOG=1'));
  end();
  receivedMessages();
  await new Promise((resolve) => setTimeout(resolve, 120));
  expect(receivedMessages()).toEqual([]);
});

it('the daemon sends no watchdog pings if the watchdog is disabled or meant for another process', async () => {
  const ends = [startSystemdWatchdog()];
  vi.stubEnv('WATCHDOG_USEC', '1000');
  vi.stubEnv('WATCHDOG_PID', '1');
  ends.push(startSystemdWatchdog());
  await new Promise((resolve) => setTimeout(resolve, 50));
  for (const end of ends) end();
  expect(receivedMessages()).toEqual([]);
});
