/** Runs batond as PID 1 of a PID namespace, as a container runtime does. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { SOCKET_NAME } from '../../src/client/protocol.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

const PATIENCE = { timeout: 30_000, interval: 50 };
const CONFIG = `cluster: lone
nets: { public: { heartbeat: public } }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
`;
const NETWORK = 'ip link set lo up; ip link add eth0 up type veth peer name eth1; ip link set eth1 up';

const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

function startContainer(config: string): { runtime: number; socket: string; exited: Promise<unknown> } {
  const folder = createTempDirectory('container', '/var/lib');
  writeFileSync(join(folder, 'key'), 'ab'.repeat(32), { mode: 0o600 });
  writeFileSync(join(folder, 'cluster.yaml'), `key: ${folder}/key\n${config}`);
  const paths = `--config ${folder}/cluster.yaml --run-dir ${folder}/run --state-dir ${folder}/state`;
  const script = `${NETWORK}; exec "$0" "$1" daemon --node alpha ${paths}`;
  const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const runtime = spawn('unshare', [...namespaces, 'sh', '-c', script, process.execPath, resolve('bin/baton.js')], {
    stdio: 'ignore',
  });
  const exited = once(runtime, 'exit').then(([code]) => code as unknown);
  onTestFinished(async () => {
    runtime.kill('SIGKILL');
    await exited;
    removeDirectory(folder);
  });
  return { runtime: runtime.pid!, socket: join(folder, 'run', SOCKET_NAME), exited };
}

async function startAndWait(): Promise<{ init: number; socket: string; exited: Promise<unknown> }> {
  const { runtime, socket, exited } = startContainer(CONFIG);
  await vi.waitFor(() => expect(existsSync(socket)).toBe(true), PATIENCE);
  return { init: childrenOf(runtime)[0]!, socket, exited };
}

describe.skipIf(!asRoot)('batond as PID 1 (needs root)', { timeout: 90_000 }, () => {
  test('orphans are reaped, and SIGTERM stops batond cleanly', async () => {
    const { init, socket, exited } = await startAndWait();
    const orphanTen = 'for i in 0 1 2 3 4 5 6 7 8 9; do sleep 600 >&- 2>&- & done';
    const before = childrenOf(init);
    execFileSync('nsenter', ['--target', String(init), '--pid', 'sh', '-c', orphanTen], { stdio: 'ignore' });
    const orphans = childrenOf(init).filter((pid) => !before.includes(pid));
    expect(orphans).toHaveLength(10);
    for (const pid of orphans) process.kill(pid, 'SIGKILL');
    await vi.waitFor(() => expect(orphans.filter((pid) => existsSync(`/proc/${pid}`))).toEqual([]), PATIENCE);
    process.kill(init, 'SIGTERM');
    expect(await exited).toBe(0);
    expect(existsSync(socket)).toBe(false);
  });

  test('the container exits with 137 if batond is killed', async () => {
    const { init, exited } = await startAndWait();
    process.kill(childrenOf(init)[0]!, 'SIGKILL');
    expect(await exited).toBe(137);
  });

  test('the container exits with 2 if the configuration file is invalid', async () => {
    expect(await startContainer('unknown: key').exited).toBe(2);
  });
});
