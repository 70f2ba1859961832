/** Tests how `baton check --host` tries the gate's rules on the running kernel. */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findingsOfGateTrial } from '../../../src/host/network/gate-readiness.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

describe.skipIf(!asRoot)("the trial of the gate's rules (needs root)", () => {
  test.each([
    ['accepts them', [], []],
    ['refuses them', ['--bounding-set=-net_admin'], [{ what: 'gate-refused', severity: 'error' }]],
    ['allows no namespace', ['--bounding-set=-sys_admin'], [{ what: 'gate-untried', severity: 'note' }]],
  ])("reports a kernel that %s, and leaves the host's rules alone", (_, limits, findings) => {
    const folder = createTempDirectory('gate-trial');
    const host = new Namespace('trial', 'host');
    onTestFinished(() => {
      host.remove();
      removeDirectory(folder);
    });
    const [file, key] = [join(folder, 'cluster.yaml'), join(folder, 'key')];
    const node = (n: number): object => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } });
    const cluster = {
      cluster: 'shop',
      key,
      quorum: 'none',
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] } },
      nodes: { alpha: node(1), beta: node(2) },
      packages: { web: { nodes: ['alpha', 'beta'], resources: [{ address: '10.77.0.100', net: 'public' }] } },
    };
    writeFileSync(key, 'ba'.repeat(32), { mode: 0o600 });
    writeFileSync(file, JSON.stringify(cluster));
    const check = [process.execPath, 'bin/baton.js', 'check', file, '--host', '--node', 'alpha', '--json'];
    const { stdout } = spawnSync('ip', ['netns', 'exec', host.name, 'setpriv', ...limits, ...check]);
    expect(JSON.parse(String(stdout))).toMatchObject({ gate: findings });
    expect(host.run('nft', 'list', 'tables')).toBe('');
  });

  test.each([
    ['none', false, /^install the kernel modules .*netdev$/],
    ['user-namespace', false, /^install the kernel modules .* on the container's host$/],
    ['user-namespace', true, /^this kernel forbids them in an unprivileged container/],
  ] as const)('only warns about a kernel that cannot relay (%s, forbidden: %s)', (where, areRelaysForbidden, fix) => {
    expect(findingsOfGateTrial({ gate: null, relays: 'refused', areRelaysForbidden }, where)).toMatchObject([
      { severity: 'warning', fix: expect.stringMatching(fix) as string },
    ]);
  });
});
