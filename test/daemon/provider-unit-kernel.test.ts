/**
 * Tests a shipped provider command and its host checks under the shipped unit, for a package without resources.
 *
 * In CI, test/daemon/provider-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { batonExecutablePath } from '../../src/config/version.js';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { FakeHetznerApi, UNKNOWN_SERVER } from '../drivers/provider/hetzner-api.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { hasSystemd, IsolatedSystemd } from './systemd.js';

test.skipIf(!asRoot || !hasSystemd || !existsSync('/usr/bin/hcloud'))(
  'hcloud reaches its API under batond.service, and check --host tests it (needs root, systemd and hcloud-cli)',
  { timeout: 180_000 },
  async () => {
    const folder = createTempDirectory('provider', '/var/lib');
    const namespace = new Namespace('provunit', 'a');
    const api = new FakeHetznerApi(['203.0.113.10']);
    onTestFinished(async () => {
      await api.close();
      namespace.remove();
      removeDirectory(folder);
    });
    await api.listen(namespace.name, '127.0.0.1', folder);
    mkdirSync(`${folder}/state`, { mode: 0o700 });
    execFileSync(process.execPath, [batonExecutablePath(), 'keygen', '--out', `${folder}/key`]);
    writeFileSync(
      `${folder}/cluster.yaml`,
      `cluster: lone
key: ${folder}/key
nets: { public: { heartbeat: public, routed: true } }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  web:
    nodes: [alpha]
    providerAddresses:
      - { address: 203.0.113.10, provider: hetzner-floating-ip, ids: { alpha: 4711 }, environmentFile: ${folder}/hetzner.env }
`,
    );
    const baton = (args: string): string =>
      `${process.execPath} ${batonExecutablePath()} ${args} --config ${folder}/cluster.yaml`;
    const machine = new IsolatedSystemd({
      daemon: baton(`daemon --node alpha --state-dir ${folder}/state`),
      log: `${folder}/log`,
      namespace: namespace.name,
      prepare: `ip link add eth0 type veth peer name port0; ip link set eth0 up; ip link set port0 up
ip address add 10.77.0.1/24 dev eth0`,
    });
    onTestFinished(() => machine.end());
    const run = async (args: string): Promise<string> => (await machine.exec(...baton(args).split(' '))).output;
    await machine.booted();
    await vi.waitFor(() => expect(readFileSync(`${folder}/log`, 'utf8')).toContain('"confirmed"'), 90_000);
    expect(api.servers).toEqual({ '203.0.113.10': 4711 });
    expect(await run('why web')).toContain('203.0.113.10 is confirmed; it led to alpha');

    expect(await run('check --host --node alpha')).not.toContain('provider of');
    const file = `${folder}/cluster.yaml`;
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('4711', `${UNKNOWN_SERVER}`));
    expect(await run('check --host --node alpha')).toMatch(/baton: the provider of 203.0.113.10 .*the ID 999/);
    writeFileSync(file, text);
    api.failure = 'server_error';
    expect(await run('check --host --node alpha')).toMatch(/warning the provider of 203.0.113.10 .*server_error/);
    renameSync(`${folder}/hetzner.env`, `${folder}/elsewhere`);
    for (const command of ['check --host', 'doctor']) {
      expect(await run(`${command} --node alpha`)).toContain('hetzner.env does not exist');
    }
  },
);
