/** Runs `baton daemon --shadow` with the file from `baton import` on two hosts where a real keepalived is serving. */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';

const KEEPALIVED = '/usr/sbin/keepalived';

const keepalivedConf = (state: string, priority: number): string => `vrrp_instance web {
  state ${state}
  interface eth0
  version 3
  virtual_router_id 51
  priority ${priority}
  advert_int 0.3
  virtual_ipaddress {
    10.77.0.100/24
  }
}
`;

const NODES = `cluster: shop
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
`;

/** Prints everything that batond would change, and the number of frames that the standby interface has sent. */
const HOST_STATE = `ip -o address; ip route; nft list ruleset; grep -r . /proc/sys/net/ipv4/conf
cat /sys/class/net/eth1/statistics/tx_packets`;

describe.skipIf(!asRoot || !existsSync(KEEPALIVED))('shadow mode beside keepalived (needs root and keepalived)', () => {
  const spaces: Record<string, Namespace> = {};
  const children: ChildProcess[] = [];
  const logs: Record<string, string> = {};
  let folder: string;
  const at = (name: string): string => join(folder, name);
  const baton = (...words: string[]): string[] => ['bin/baton.js', ...words, '--config', at('cluster.yaml')];
  const stateOf = (node: string): string => spaces[node]!.run('sh', '-c', HOST_STATE);

  function start(node: string, what: string, ...command: string[]): void {
    const child = spawn('ip', ['netns', 'exec', spaces[node]!.name, ...command]);
    logs[`${node} ${what}`] = '';
    for (const output of [child.stdout, child.stderr]) {
      output.on('data', (chunk) => (logs[`${node} ${what}`] += String(chunk)));
    }
    children.push(child);
  }

  beforeAll(async () => {
    folder = createTempDirectory('shadow');
    const lan = (spaces['lan'] = new Namespace('shadow', 'lan'));
    lan.ip('link add lan up type bridge');
    for (const [i, node] of ['alpha', 'beta'].entries()) {
      const host = (spaces[node] = new Namespace('shadow', node));
      // With IPv6 the kernel sends frames of its own.
      host.run('sysctl', 'net.ipv6.conf.default.disable_ipv6=1');
      for (const nic of ['eth0', 'eth1']) {
        host.ip(`link add ${nic} up type veth peer name ${node}-${nic} netns ${lan.name}`);
        lan.ip(`link set ${node}-${nic} master lan up`);
      }
      host.ip(`address add 10.77.0.${i + 1}/24 dev eth0`);
      writeFileSync(at(`${node}.conf`), i === 0 ? keepalivedConf('MASTER', 150) : keepalivedConf('BACKUP', 100));
      const files = ['-f', at(`${node}.conf`), '-p', at(`${node}.pid`), '-r', at(`${node}-vrrp.pid`)];
      start(node, 'keepalived', KEEPALIVED, '--dont-fork', '--log-console', '--vrrp', ...files);
    }
    writeFileSync(at('cluster.yaml'), `${NODES}key: ${at('key')}\n`);
    for (const words of [['keygen'], ['import', at('alpha.conf'), '--node', 'alpha', '--write']]) {
      execFileSync(process.execPath, baton(...words), { stdio: 'pipe' });
    }
    await waitUntil('alpha is master', () => stateOf('alpha').includes('10.77.0.100/24'));
  });

  afterAll(async () => {
    await Promise.all(children.filter((child) => child.kill()).map((child) => once(child, 'exit')));
    for (const space of Object.values(spaces)) space.remove();
    removeDirectory(folder);
  });

  test('a daemon in observe-only (shadow) mode changes and sends nothing, and keepalived is unaffected', async () => {
    const snapshot = (): unknown => ['alpha', 'beta'].map((node) => [stateOf(node), logs[`${node} keepalived`]]);
    await waitUntil('keepalived has said so', () => logs['alpha keepalived']!.includes('Entering MASTER'));
    const before = snapshot();
    for (const node of ['alpha', 'beta']) {
      const places = ['--run-dir', at(`${node}-run`), '--state-dir', at(`${node}-state`)];
      start(node, 'shadow', process.execPath, ...baton('daemon', '--shadow', '--node', node, ...places));
    }
    await waitUntil('both watch', () =>
      ['alpha', 'beta'].every((node) => logs[`${node} shadow`]!.includes('nic-health')),
    );
    // By then a normal batond would have polled, changed sysctls and removed the virtual IP.
    await sleep(1500);
    expect(snapshot()).toEqual(before);
  });

  test(
    "when the master's NIC fails, baton in observe-only (shadow) mode only logs its interface failover, and keepalived fails over as usual",
    { tags: 'release' },
    async () => {
      spaces['lan']!.ip('link set alpha-eth0 down');
      await waitUntil('the shadow on beta sees the address come', () => logs['beta shadow']!.includes('put-by-other'));
      expect(logs['alpha shadow']).toMatch(/"switch-started".*"from":"eth0","to":"eth1"/);
      expect(logs['alpha shadow']).toMatch(/"held-back".*add-address 10.77.0.1\/24 eth1/);
      expect(logs['alpha shadow']).not.toMatch(/shadow: nothing|delete-address 10.77.0.100/);
      expect(stateOf('alpha')).not.toMatch(/eth1 +inet/);
      expect(stateOf('beta')).toContain('10.77.0.100/24');
    },
  );

  test(
    'on the node that receives the address, observe-only (shadow) mode predicts what baton would do for each likely fault',
    { tags: 'release' },
    async () => {
      await waitUntil('both are rehearsed', () => logs['beta shadow']!.includes('cut alpha.eth0'));
      expect(logs['beta shadow']).toMatch(
        /"power-off alpha","baton":"would move the package to beta, with \d+ ms of downtime"/,
      );
      expect(logs['beta shadow']).toMatch(
        /"cut alpha.eth0","baton":"would keep the package on alpha, with \d+ ms of downtime"/,
      );
      expect(logs['alpha shadow']).not.toContain('rehearsed');
    },
  );
});
