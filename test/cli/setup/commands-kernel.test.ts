/**
 * Tests `discover`, `join` and `import` on real NICs, going from two unconfigured hosts to the same configuration file
 * on both.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const BOTH_NETS = ['--interface', 'eth0', '--interface', 'hb0'];

describe.skipIf(!asRoot)('creating the first configuration file (needs root)', () => {
  const folder = createTempDirectory('first');
  const spaces: Record<string, Namespace> = {};
  const fileOf = (node: string, name = 'cluster.yaml') => join(folder, node, name);
  const textOf = (node: string, name?: string) => readFileSync(fileOf(node, name), 'utf8');

  /** Bind-mounts each host's own directory at the same path. */
  const on = (node: string) => `mount --bind ${folder}/${node} ${folder}/etc && exec "$@"`;
  function baton(node: string, ...words: string[]) {
    const inside = ['netns', 'exec', spaces[node]!.name, 'sh', '-c', on(node), 'sh'];
    const env = { ...process.env, BATON_CONFIG: fileOf('etc'), FORCE_COLOR: '0' };
    const named = words[0] === 'keygen' ? words : [...words, '--node', node];
    return spawnSync('ip', [...inside, process.execPath, 'bin/baton.js', ...named], { encoding: 'utf8', env });
  }
  const joinAlpha = (...words: string[]) => baton('beta', 'join', 'alpha', '--ssh', join(folder, 'ssh'), ...words);

  beforeAll(() => {
    for (const name of ['alpha', 'beta', 'etc']) mkdirSync(join(folder, name));
    writeFileSync(join(folder, 'ssh'), `#!/bin/sh\nexec unshare -m sh -c '${on('alpha')}' sh sh -c "$2"\n`, {
      mode: 0o755,
    });
    const wires = (spaces['wires'] = new Namespace('first', 'wires'));
    for (const name of ['lan', 'heart']) wires.ip(`link add name ${name} up type bridge`);
    wires.ip('address add 10.77.0.254/24 dev lan');
    for (const [i, node] of ['alpha', 'beta'].entries()) {
      const host = (spaces[node] = new Namespace('first', node));
      for (const [nic, wire] of Object.entries({ eth0: 'lan', eth1: 'lan', hb0: 'heart' })) {
        host.ip(`link add ${nic} up type veth peer name ${node}-${nic} netns ${wires.name}`);
        wires.ip(`link set ${node}-${nic} master ${wire} up`);
      }
      host.ip(`address add 10.77.0.${i + 1}/24 dev eth${i}`);
      host.ip(`address add 10.78.0.${i + 1}/24 dev hb0`);
      host.ip('route add default via 10.77.0.254');
    }
  });
  afterAll(() => {
    for (const space of Object.values(spaces)) space.remove();
    removeDirectory(folder);
  });

  /** Runs the baton command that an output suggests. */
  function follow(output: string, command: string) {
    const words = new RegExp(`(?:run|running): baton (${command}.*)`).exec(output)![1]!.split(' ');
    return baton('alpha', ...words.filter((word) => word !== '--node' && word !== 'alpha'));
  }

  test('following the advice of `baton discover` adds a standby NIC that was down', () => {
    spaces['alpha']!.ip('link set eth1 down');
    const first = follow(baton('alpha', 'discover', '--cluster', 'shop', ...BOTH_NETS).stderr, 'discover');
    expect([first.status, textOf('alpha').includes('standby')]).toEqual([0, false]);
    spaces['alpha']!.ip(/run: ip (.*)/.exec(first.stderr)![1]!);
    expect(follow(first.stderr, 'discover').status).toBe(0);
    expect(parseCluster(textOf('alpha'))).toMatchObject({
      name: 'shop',
      nodes: [{ nets: [{ standby: ['eth1'] }, {}] }],
    });
    expect(textOf('alpha', 'cluster.yaml.before')).not.toContain('standby');
    expect([follow(first.stdout, 'keygen').status, follow(first.stdout, 'check').status]).toEqual([0, 0]);
    expect(first.stdout).toContain('baton join 10.77.0.1 --config ');
    for (const name of ['cluster.yaml', 'cluster.key']) rmSync(fileOf('alpha', name));
  }, 30_000);

  test('`baton discover` makes the gateway a ping target only if it answers', () => {
    expect(parseCluster(baton('alpha', 'discover').stdout).nets[0]!.targets).toMatchObject([
      { address: '10.77.0.254' },
    ]);
    spaces['alpha']!.ip('route replace default via 10.77.0.253');
    const { stdout, stderr } = baton('alpha', 'discover');
    spaces['alpha']!.ip('route replace default via 10.77.0.254');
    expect(parseCluster(stdout).nets[0]).toMatchObject({ name: 'public', targets: [] });
    expect(stderr).toContain('hb0 (10.78.0.1/24) was left out');
    expect(stderr).toContain('the gateway 10.77.0.253 does not answer pings on eth0');
  }, 30_000);

  test('`baton discover --write` creates the configuration file and does not overwrite it later', () => {
    expect(baton('alpha', 'discover', '--cluster', 'shop', ...BOTH_NETS, '--write').status).toBe(0);
    expect(baton('alpha', 'discover', '--write').stderr).toContain('already exists and was not changed');
    expect(textOf('alpha')).toContain('targets: [ 10.77.0.254 ]');
  });

  test('`baton join` writes nothing if the cluster key is missing or --dry-run is given', () => {
    const before = textOf('alpha');
    expect(joinAlpha().stderr).toMatch(/cluster.key does not exist yet\. Run on that host: baton keygen\n$/);
    expect(baton('alpha', 'keygen').status).toBe(0);
    expect(joinAlpha('--dry-run').stdout).toContain('beta:');
    expect([textOf('alpha'), existsSync(fileOf('beta'))]).toEqual([before, false]);
  });

  test('after `baton join`, both hosts have the same configuration file and key', () => {
    expect(joinAlpha().status).toBe(0);
    expect([textOf('beta'), textOf('beta', 'cluster.key')]).toEqual([textOf('alpha'), textOf('alpha', 'cluster.key')]);
    expect(statSync(fileOf('beta', 'cluster.key')).mode & 0o777).toBe(0o600);
    expect(
      parseCluster(textOf('beta')).nodes.map(({ nets }) => nets.map((it) => [it.primary, ...it.standby]).join(' ')),
    ).toEqual(['eth0,eth1 hb0', 'eth1,eth0 hb0']);
  });

  test('`baton import` adds a package from keepalived.conf, and the other host then fetches a file that passes its host check', () => {
    writeFileSync(join(folder, 'k.conf'), 'vrrp_instance web { interface eth0\n virtual_ipaddress { 10.77.0.100 } }');
    const before = textOf('alpha');
    expect(baton('alpha', 'import', join(folder, 'k.conf'), '--write').status).toBe(0);
    expect(textOf('alpha', 'cluster.yaml.before')).toBe(before);
    expect([before, textOf('alpha')].map((text) => text.includes('# packages:'))).toEqual([true, false]);
    expect(joinAlpha().status).toBe(0);
    const { status, stdout } = baton('beta', 'check', '--host');
    expect([status, stdout]).toEqual([0, expect.stringContaining('2 networks, 2 nodes, 1 package')]);
  });
});
