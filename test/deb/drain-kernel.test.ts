/**
 * Tests a drain under a real systemd, with the shipped units and with Debian's own units for HAProxy and ifupdown.
 *
 * In CI, test/daemon/relayed-move-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { waitUntil } from '../kit/wait.js';
import { LoadBalancerPair, VIRTUAL_IPS } from './load-balancers.js';

const hasServers = ['/usr/sbin/haproxy', '/sbin/ifup'].every(existsSync);
const REQUEST = 'GET / HTTP/1.1\r\nHost: shop\r\n\r\n';
/** Connects its standard input and output to one TCP connection. */
const CLIENT = `process.stdin.pipe(require('net').connect(80, '${VIRTUAL_IPS.ipv4}')).pipe(process.stdout)`;

test.skipIf(!asRoot || !hasSystemd || !hasServers)(
  'a reboot keeps HAProxy and the network up until the last connection has ended (needs root, systemd and haproxy)',
  { timeout: 180_000 },
  async () => {
    const pair = new LoadBalancerPair('baton');
    onTestFinished(() => pair.remove());
    const { alpha, beta, lan } = pair.site;
    await Promise.all(pair.nodes.map((node) => pair.boot(node)));
    await waitUntil('web runs on alpha, and beta is ready', async () => {
      return (await alpha.tryAsync('baton status --check && baton package move web --to alpha')).ok;
    });
    const client = spawn('ip', ['netns', 'exec', lan.name, process.execPath, '-e', CLIENT]);
    onTestFinished(() => void client.kill('SIGKILL'));
    const request = async (): Promise<string> => {
      client.stdin.write(REQUEST);
      return String((await once(client.stdout, 'data', { signal: AbortSignal.timeout(10_000) }))[0]);
    };
    expect(await request()).not.toContain('connection: close');

    const shutdown = pair.shutDown(alpha);
    await waitUntil('beta shows the drain', async () =>
      (await beta.runAsync('baton status')).includes('web is draining: 1 connection remains on alpha'),
    );
    await waitUntil('onDrain has reloaded HAProxy', async () =>
      (await alpha.runAsync('journalctl --unit haproxy')).includes('Proxy web stopped'),
    );
    // Only the old worker process on alpha closes a connection after its response.
    expect(await request()).toMatch(/^HTTP\/1.1 200 OK.*connection: close/s);
    await shutdown;
  },
);
