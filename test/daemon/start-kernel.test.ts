/** Tests the startup of a real daemon. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Control } from '../../src/client/control.js';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';

/** Starts a daemon and resolves as soon as its control socket accepts connections. */
async function start(nics: number) {
  const folder = createTempDirectory('start');
  const at = (name: string) => join(folder, name);
  const ns = new Namespace('start', 'a');
  const names = Array.from({ length: nics }, (_, i) => `eth${i}`);
  for (const name of names) ns.ip(`link add ${name} type veth peer name far-${name}`);
  writeFileSync(at('key'), `${'0123456789abcdef'.repeat(4)}\n`, { mode: 0o600 });
  const nets = Object.fromEntries(names.map((name) => [name, {}]));
  const alpha = Object.fromEntries(names.map((name) => [name, { primary: name }]));
  writeFileSync(at('cluster.yaml'), JSON.stringify({ cluster: 'shop', key: at('key'), nets, nodes: { alpha } }));
  const places = ['--config', at('cluster.yaml'), '--run-dir', at('run'), '--state-dir', at('state')];
  const command = [process.execPath, resolve('bin/baton.js'), 'daemon', '--node', 'alpha', ...places];
  const child = spawn('ip', ['netns', 'exec', ns.name, ...command], { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
    ns.remove();
    removeDirectory(folder);
  });
  for (; child.exitCode === null; await sleep(1)) {
    const control = await Control.connect(at('run')).catch(() => null);
    if (control !== null) return { control, pid: child.pid };
  }
  throw new Error(`batond ended with ${child.exitCode}`);
}

describe.skipIf(!asRoot)('a daemon that starts (needs root: network namespaces)', () => {
  // The companion process would mistake a `node-started` event after its first status for a restart after a crash.
  test('the daemon logs node-started before it answers a status request', async () => {
    const { control } = await start(1);
    const { inputs } = await control.status();
    const events = [];
    for await (const { event } of control.events({ follow: false })) events.push(event);
    expect(inputs).toBeGreaterThan(0);
    expect(events).toContain('node-started');
  });

  test('the process is named batond, and keeps its command line', async () => {
    const { pid } = await start(1);
    expect(readFileSync(`/proc/${pid}/comm`, 'utf8')).toBe('batond\n');
    expect(readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')).toContain('daemon');
  });

  test('with more NICs than its initial threads can handle, the daemon replaces those threads and leaves no duplicates', async () => {
    const { control, pid } = await start(20);
    expect((await control.status()).status.nics).toHaveLength(20);
    const nameOf = (task: string) => readFileSync(`/proc/${pid}/task/${task}/comm`, 'utf8').trim();
    const netlinkThreads = () => readdirSync(`/proc/${pid}/task`).filter((task) => nameOf(task) === 'baton-hands');
    await waitUntil('the first threads are gone', () => netlinkThreads().length === 1);
  });
});
