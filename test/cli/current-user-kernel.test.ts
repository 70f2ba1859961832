import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';

/** A user namespace changes the user ID, and keeps the access to the checkout. */
const AS_UNKNOWN_USER = ['--user', '--map-user=61907', '--map-group=61907'];

test.skipIf(!asRoot)(
  'a command works for a user without a passwd entry, a shell or a home (needs root)',
  () => {
    const run = (...command: string[]) =>
      spawnSync('unshare', [...AS_UNKNOWN_USER, ...command], { encoding: 'utf8', env: { PATH: process.env['PATH'] } });
    expect(run('id', '-un')).toMatchObject({ status: 1, stdout: '61907\n' });
    const lock = ['package', 'lock', 'web', '--run-dir', '/nonexistent'];
    const { status, stderr } = run(process.execPath, resolve('bin/baton.js'), ...lock);
    expect(stderr).toContain('cannot connect to batond');
    expect(status).toBe(3);
  },
  60_000,
);
