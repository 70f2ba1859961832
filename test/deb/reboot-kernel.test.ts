/**
 * Tests plain reboots of two load balancers that have a check but no `drain`, with the shipped units and Debian's HAProxy.
 *
 * In CI, test/daemon/startup/shutdown-order.test.ts covers this feature.
 * @module-tag release
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot } from '../drivers/linux/inside.js';
import { waitUntil } from '../kit/wait.js';
import { LoadBalancerPair } from './load-balancers.js';
import type { DebianMachine } from './machine.js';

const canRun = asRoot && hasSystemd && ['/usr/sbin/haproxy', '/sbin/ifup'].every(existsSync);
const CONFIG = '/etc/baton/cluster.yaml';
const BATOND_FIRST = /Stopped batond.*Stopping haproxy/s;

describe.skipIf(!canRun)('a reboot without a drain (needs root, systemd and haproxy)', { timeout: 180_000 }, () => {
  let pair: LoadBalancerPair;
  let alpha: DebianMachine;
  let beta: DebianMachine;

  /** Returns what systemd logged during the shutdown. */
  async function reboot(node: DebianMachine, whileOff?: () => Promise<unknown>): Promise<string> {
    const since = Date.now() / 1000;
    await pair.shutDown(node);
    const until = Date.now() / 1000;
    await whileOff?.();
    await pair.boot(node);
    return node.runAsync(`journalctl --merge --output cat --since @${since} --until @${until} _PID=1`);
  }

  const betaServes = (): Promise<void> =>
    waitUntil('beta has the virtual IP', async () => (await beta.runAsync('ip address')).includes('10.77.0.100/'));

  beforeAll(async () => {
    pair = new LoadBalancerPair('baton');
    [alpha, beta] = pair.nodes;
    for (const { name } of pair.nodes) {
      const path = join(pair.site.folder, name, 'upper', CONFIG);
      writeFileSync(path, readFileSync(path, 'utf8').replace(/^ +(drain|onDrain):.*\n/gm, ''));
    }
    await Promise.all(pair.nodes.map((node) => pair.boot(node)));
  }, 120_000);

  beforeEach(async () => {
    const prepare = 'baton status --check && baton package move web --to alpha';
    await waitUntil('web runs on alpha', async () => (await alpha.tryAsync(prepare)).ok, { everyMs: 1000 });
  }, 120_000);

  afterAll(() => pair.remove());

  test('HAProxy stops only after batond has handed over', async () => {
    const log = await reboot(alpha, betaServes);
    expect(log).toMatch(BATOND_FIRST);
    expect(log).not.toContain('timed out');
  });

  test('two nodes that shut down together do not wait for each other', async () => {
    const bothAreOff = (): Promise<void> => waitUntil('both are off', () => !alpha.isOn && !beta.isOn);
    let waiting: Promise<void> | undefined;
    for (const log of await Promise.all(pair.nodes.map((node) => reboot(node, () => (waiting ??= bothAreOff()))))) {
      expect(log).toMatch(BATOND_FIRST);
      expect(log).not.toMatch(/timed out|batond.service: Failed/);
    }
  });

  test('a hung batond delays the shutdown only until its own stop timeout', async () => {
    // systemd would undo a SIGSTOP, and thaw the unit's own control group.
    const unit = join(alpha.controlGroup, 'system.slice/batond.service');
    mkdirSync(join(unit, 'hung'));
    for (const pid of readFileSync(join(unit, 'cgroup.procs'), 'utf8').trim().split('\n')) {
      writeFileSync(join(unit, 'hung/cgroup.procs'), pid);
    }
    writeFileSync(join(unit, 'hung/cgroup.freeze'), '1');
    const log = await reboot(alpha, betaServes);
    expect(log).toContain("batond.service: State 'stop-sigterm' timed out");
    expect(log).toMatch(BATOND_FIRST);
  });

  test('a hook that is added to the running cluster can stop a service during the shutdown', async () => {
    const hook = `{ on: [stop], command: [/bin/sh, -c, "systemctl stop haproxy && touch /var/stopped"] }`;
    await alpha.runAsync(`echo '    hooks: [${hook}]' >> ${CONFIG}; baton apply --yes`);
    expect(await reboot(alpha, betaServes)).toMatch(/Stopped haproxy.*Stopped batond/s);
    await alpha.runAsync('test -e /var/stopped');
  });
});
