/** Tests docs/batond.service under a private systemd that runs as PID 1 in separate namespaces. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { hasSystemd, IsolatedSystemd } from './systemd.js';

const baton = resolve('bin/baton.js');
const PATIENCE = { timeout: 60_000, interval: 200 };

const FILE = (key: string): string => `cluster: lone
key: ${key}
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
`;

const NETWORK = `
ip link set lo up; ip link add eth0 type veth peer name port0; ip link set eth0 up; ip link set port0 up
ip address add 10.77.0.1/24 dev eth0`;

describe.skipIf(!asRoot || !hasSystemd)('the unit (needs root and systemd)', () => {
  let folder: string;
  let machine: IsolatedSystemd;

  beforeEach(async () => {
    folder = createTempDirectory('unit');
    mkdirSync(join(folder, 'state'), { mode: 0o700 });
    execFileSync(process.execPath, [baton, 'keygen', '--out', join(folder, 'key')]);
  });
  afterEach(async () => {
    await machine.end();
    removeDirectory(folder);
  });

  async function boot(file: string): Promise<void> {
    writeFileSync(join(folder, 'cluster.yaml'), file);
    const daemon = `${process.execPath} ${baton} daemon --node alpha --config ${folder}/cluster.yaml --state-dir ${folder}/state`;
    machine = new IsolatedSystemd({ daemon, log: `${folder}/log`, prepare: NETWORK });
    await machine.booted();
  }

  const systemctl = (...words: string[]): string => machine.run('systemctl', ...words);
  const show = (name: string): string => systemctl('show', 'batond', '--value', '-p', name);
  const log = (): string => readFileSync(join(folder, 'log'), 'utf8');

  it(
    'systemd does not restart batond after a configuration error, but restarts it immediately after a crash',
    { timeout: 240_000 },
    async () => {
      await boot('cluster: [');
      await vi.waitFor(() => expect(show('ActiveState')).toBe('failed'), PATIENCE);
      await new Promise((done) => setTimeout(done, 1000));
      expect([show('NRestarts'), show('ExecMainStatus')]).toEqual(['0', '2']);
      expect(log()).toMatch(/^baton: .*cluster.yaml.* not valid YAML: .*\n$/);

      writeFileSync(join(folder, 'cluster.yaml'), FILE(join(folder, 'key')));
      systemctl('restart', 'batond');
      await vi.waitFor(() => expect(show('ActiveState')).toBe('active'), PATIENCE);
      const before = show('MainPID');
      systemctl('kill', '--signal=KILL', 'batond');
      await vi.waitFor(() => expect([show('ActiveState'), show('NRestarts')]).toEqual(['active', '1']), PATIENCE);
      expect(show('MainPID')).not.toBe(before);
    },
  );

  it(
    'systemd retries batond after a delay if it fails to start for a temporary reason',
    { timeout: 120_000 },
    async () => {
      await boot(FILE(join(folder, 'key')).replace('eth0', 'late0'));
      await vi.waitFor(() => expect(show('StatusText')).toContain('late0 does not exist'), PATIENCE);
      await vi.waitFor(() => expect(show('NRestarts')).toBe('1'), PATIENCE);
      expect(log().match(/late0 does not exist/g)).toHaveLength(1);
    },
  );
});
