/** systemd's side of sd_notify(3): a datagram socket that is named in the environment. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { AF, Inbox, openSocket, SOCK, type NativeSocket } from '../../drivers/linux/socket.js';
import { feedWatchdog, tellService } from '../../src/daemon/service.js';

let folder: string;
let service: NativeSocket;
let inbox: Inbox;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-service-'));
  const path = join(folder, 'notify');
  service = openSocket(AF.unix, SOCK.datagram, 0);
  inbox = new Inbox(service, 8, 128);
  const family = Buffer.from(new Uint16Array([AF.unix]).buffer);
  service.bind(Buffer.concat([family, Buffer.from(`${path}\0`)]));
  vi.stubEnv('NOTIFY_SOCKET', path);
});
afterEach(() => {
  service.close();
  rmSync(folder, { recursive: true });
  vi.unstubAllEnvs();
});

function told(): string[] {
  const count = Math.max(0, service.receive());
  return Array.from({ length: count }, (_, i) => Buffer.from(inbox.bytes(i)).toString());
}

it('hears what it is told', () => {
  tellService('READY=1');
  expect(told()).toEqual(['READY=1']);
});

it('hears that the daemon is well until it ends', async () => {
  vi.stubEnv('WATCHDOG_USEC', '100000');
  const end = feedWatchdog();
  await vi.waitFor(() => expect(told()).toContain('WATCHDOG=1'));
  end();
  told();
  await new Promise((resolve) => setTimeout(resolve, 120));
  expect(told()).toEqual([]);
});

it('is told nothing where it has no watchdog, or one for another process', async () => {
  const ends = [feedWatchdog()];
  vi.stubEnv('WATCHDOG_USEC', '1000');
  vi.stubEnv('WATCHDOG_PID', '1');
  ends.push(feedWatchdog());
  await new Promise((resolve) => setTimeout(resolve, 50));
  for (const end of ends) end();
  expect(told()).toEqual([]);
});
