/** Tests that advice fits the host: one on which keepalived runs, and one that is only a tie-breaker. */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { writeNewKeyFile } from '../../../src/config/key.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const CONFIG = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
quorum: none
`;

describe.skipIf(!asRoot)('advice that depends on the host (needs root)', () => {
  const folder = directoryForSuite('advice');
  writeFileSync(join(folder, 'cluster.yaml'), CONFIG, { mode: 0o600 });
  writeNewKeyFile(join(folder, 'cluster.key'));
  writeFileSync(join(folder, 'ssh'), '#!/bin/sh\nexec sh -c "$2"\n', { mode: 0o755 });

  /** Runs the script on a host named alpha that has no network, and whose /etc holds only baton's files. */
  function onHost(script: string): string {
    const prologue = `hostname alpha; mount -t tmpfs none /run; mount -t tmpfs none /etc; mkdir /etc/baton
      cp -p cluster.yaml cluster.key /etc/baton; baton() { "$NODE" "$BATON" "$@"; }`;
    const env = { ...process.env, NODE: process.execPath, BATON: resolve('bin/baton.js'), FORCE_COLOR: '0' };
    const args = ['-mnupf', '--mount-proc', 'sh', '-c', `exec 2>&1; ${prologue}; ${script}`];
    return spawnSync('unshare', args, { encoding: 'utf8', env, cwd: folder }).stdout;
  }

  const JOIN = 'baton join alpha --node beta --ssh ./ssh';
  const SET = 'baton arbiter set 10.77.0.9 --no-check';

  test('without keepalived, join and arbiter set say to start batond', () => {
    expect(onHost(`${JOIN}; ${SET}`)).toMatch(/enable --now batond\n[^]*node: baton join alpha\n.*enable --now batond/);
  });

  test('while keepalived runs, every command points to baton cutover instead', () => {
    // baton recognizes keepalived by the name of its process.
    const keepalived = 'ln -s /bin/sleep /run/keepalived; /run/keepalived 60 &';
    const commands = [JOIN, 'baton status', 'baton doctor | tail -n 1', SET];
    const outputs = onHost(`${keepalived} ${commands.join('; echo ---; ')}`).split('---\n');
    expect(outputs).toHaveLength(commands.length);
    for (const output of outputs) {
      expect(output).toMatch(/do not start batond yourself[^]*"baton cutover"/);
      expect(output).not.toContain('systemctl');
    }
  });

  test('a tie-breaker is never told to copy the configuration file', () => {
    const output = onHost(`baton arbiter credentials --address 10.77.0.9 > /run/credentials; rm /etc/baton/*
      baton join - --tie-breaker < /run/credentials; baton doctor; echo "code $?"; baton check
      chmod 0644 /etc/baton/tie-breaker.key; baton doctor; echo "code $?"`);
    expect(output).toContain('--credentials /etc/baton/tie-breaker.key --state-dir /var/lib/baton-tie-breaker\n');
    expect(output).toMatch(/note +this host is the tie-breaker of cluster shop.*\n.*\ncode 0\n.*on a node\.\n/);
    expect(output).toMatch(/error .*\n.*chmod 0600 \/etc\/baton\/tie-breaker.key\ncode 1\n$/);
    expect(output).not.toContain('copy');
  });
});
