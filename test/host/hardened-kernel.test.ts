/** Checks a configuration against real noexec and hidepid mounts. test/deb/hardened.ts tests them with the shipped unit. */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { asRoot } from '../drivers/linux/inside.js';
import { directoryForTest } from '../kit/scoped-directory.js';

const CONFIG = `
cluster: shop
key: /mnt/key
quorum: none
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
notify: [{ exec: [/mnt/app/notify] }]
packages:
  web:
    nodes: [alpha]
    exclusive: false
    resources: [{ script: /mnt/app/program }]
    hooks: [{ 'on': active, command: [/mnt/app/hook] }]
    checks:
      - { process: ledgerd }
      - { command: [/mnt/link] }
      - { command: [/mnt/app/as-user], user: nobody }
      - { command: [/bin/sh, /mnt/app/interpreted] }
      - { command: [/mnt/app/inner/check] }
`;

/** Returns the output of `baton check --host`. Like batond, the command may not trace other processes. */
function checkHost(appOptions: string, procOptions: string): string {
  const config = join(directoryForTest('hardened'), 'cluster.yaml');
  writeFileSync(config, CONFIG);
  const script = `
    mount -t tmpfs -o mode=755 tmpfs /mnt
    mount --mkdir -t tmpfs -o mode=755,${appOptions} tmpfs /mnt/app
    mount --mkdir -t tmpfs -o mode=755 tmpfs /mnt/app/inner
    for name in notify program hook check as-user interpreted inner/check; do install /bin/true /mnt/app/$name; done
    ln -s app/check /mnt/link
    "$0" bin/baton.js keygen --out /mnt/key
    mount -t proc -o ${procOptions} proc /proc
    setpriv --bounding-set -sys_ptrace --inh-caps -all "$0" bin/baton.js check --host --node alpha "$1" 2>&1 || true`;
  const args = ['--mount', '--net', '--pid', '--kill-child', 'sh', '-ec', script, process.execPath, config];
  const { stdout, stderr } = spawnSync('unshare', args, { encoding: 'utf8' });
  expect(stdout + stderr).toContain('interface eth0 does not exist');
  return stdout;
}

describe.skipIf(!asRoot)('the host check', () => {
  test('names the noexec mount of each command that cannot run, and the group that hidepid exempts', () => {
    const output = checkHost('noexec', 'hidepid=1,gid=1500');
    const refused = output.match(/\w[\w-]*(?= is on \/mnt\/app, which is mounted with noexec)/g);
    expect(refused?.sort()).toEqual(['as-user', 'hook', 'link', 'notify', 'program']);
    expect(output).toContain('SupplementaryGroups=1500');
  });

  test('accepts an ordinary mount, and plain hidepid=2', () => {
    expect(checkHost('exec', 'hidepid=2')).not.toMatch(/noexec|hidepid|cannot be run/);
  });
});
