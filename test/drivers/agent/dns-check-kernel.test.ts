/** Runs the `dns` check against a real dnsmasq on the loopback interface. */

import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runCheck } from '../../../drivers/agent/check-runner.js';

const DNSMASQ = '/usr/sbin/dnsmasq';

async function unusedPort(): Promise<number> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const { port } = socket.address();
  await once(socket.close(), 'close');
  return port;
}

test.skipIf(!existsSync(DNSMASQ))('the check follows the answers of dnsmasq (needs dnsmasq)', async () => {
  const port = await unusedPort();
  const isolation = ['--no-daemon', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--bind-interfaces'];
  const zone = ['--local=/lan/', '--host-record=example.lan,192.0.2.1', '--txt-record=text.lan,well'];
  const server = spawn(DNSMASQ, [...isolation, ...zone, '--listen-address=127.0.0.1', `--port=${port}`]);
  onTestFinished(() => void server.kill());
  const ask = (name: string) => {
    const check = { kind: 'dns', name, host: '127.0.0.1', port } as const;
    return runCheck({ kind: 'run-check', id: 1, package: 'dns', check, withinMs: 5000, watch: true });
  };

  await vi.waitFor(async () => expect(await ask('example.lan')).toMatchObject({ result: 'passes' }), 10_000);
  expect(await ask('text.lan')).toMatchObject({ result: 'passes' });
  expect(await ask('missing.lan')).toMatchObject({ result: 'fails', failure: { responseCode: 3 } });
  expect(await ask('no-upstream.test')).toMatchObject({ result: 'fails', failure: { responseCode: 5 } });

  server.kill();
  await once(server, 'exit');
  expect(await ask('example.lan')).toMatchObject({ result: 'fails', failure: { code: 'refused' }, isGone: true });
});
