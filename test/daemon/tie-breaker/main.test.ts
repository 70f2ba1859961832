/** Starts `baton arbiter serve` as the service does. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { serializeCredentials } from '../../../src/config/tie-breaker-credentials.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const BATON = fileURLToPath(new URL('../../../bin/baton.js', import.meta.url));
const HOST = '127.0.0.1';

it('the tie-breaker explains a port in use, locks its code, never lowers its priority, and stops on SIGTERM', async () => {
  const folder = directoryForTest('serve');
  const other = createServer();
  await once(other.listen(0, HOST), 'listening');
  const { port } = other.address() as AddressInfo;
  const key = join(folder, 'key');
  writeFileSync(key, serializeCredentials({ cluster: 'shop', host: HOST, port, keys: ['a'.repeat(64)] }), {
    mode: 0o600,
  });
  const args = [BATON, 'arbiter', 'serve', '--credentials', key, '--state-dir', folder, '--listen', HOST];
  const refused = spawnSync(process.execPath, args, { encoding: 'utf8' });
  await once(other.close(), 'close');
  expect(refused).toMatchObject({ status: 1, stderr: expect.stringContaining('is in use') as unknown });

  const child = spawn(process.execPath, args);
  onTestFinished(() => void child.kill('SIGKILL'));
  expect(String(await once(child.stdout, 'data'))).toContain(`is listening on TCP port ${port}`);
  expect(readFileSync(`/proc/${child.pid}/smaps_rollup`, 'utf8')).toMatch(/^Locked: +[1-9]/m);
  expect(getPriority(child.pid)).toBeLessThanOrEqual(getPriority());
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([0, null]);
}, 60_000);
