/**
 * Runs docs/samples/drbd.yaml and its files with real DRBD and ext4, on the two nodes of guest/drbd-lab. Only the fence
 * agent and the paths of the block devices are replaced.
 *
 * Proves: docs/recipes/drbd.md, docs/samples/drbd.yaml, docs/samples/drbd/baton-drbd, docs/samples/drbd/data.res
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { deriveTransportKey, serializeCredentials } from '../../src/config/tie-breaker-credentials.js';
import { packageRoot } from '../../src/config/version.js';
import type { VmCase } from './case.js';
import type { Image } from './image.js';
import { fetchDebianPackages, hostProgram, type GuestKernel } from './kernel.js';
import type { VirtualMachine } from './machine.js';

const KEY = 'ba'.repeat(32);
const NODES = ['alpha', 'beta'];
/** The line that a node logs when its own check fails. */
const CHECK_FAILED = /no current copy|no answer within|timed out after/;

const read = (path: string): string => readFileSync(new URL(path, packageRoot()), 'utf8');

function addSample(image: Image): void {
  const sample = parse(read('docs/samples/drbd.yaml')) as { cluster: string };
  const fenceAgents = [{ command: ['/bin/drbd-lab', 'fence'], action: 'reboot', cuts: 'power' }];
  const keys = [deriveTransportKey(Buffer.from(KEY, 'hex')).toString('hex')];
  const credentials = serializeCredentials({ cluster: sample.cluster, host: '10.77.0.254', port: 7788, keys });
  image.text('etc/baton/cluster.yaml', JSON.stringify({ ...sample, fenceAgents }));
  image.text('etc/baton/cluster.key', KEY, 0o600);
  image.text('etc/baton/tie-breaker.key', credentials, 0o600);
  image.text('usr/local/sbin/baton-drbd', read('docs/samples/drbd/baton-drbd'), 0o755);
  image.text('lab/data.res', read('docs/samples/drbd/data.res'));
  image.text('etc/drbd.d/data.res', '');
}

function extendImage(image: Image, kernel: GuestKernel): void {
  const utils = fetchDebianPackages(['drbd-utils']);
  const script = (path: string, command: string): void => image.text(path, `#!/bin/sh\nexec ${command} "$@"\n`, 0o755);
  image.modules(kernel, ['drbd', 'loop']);
  image.tree('etc/drbd.d', join(utils, 'etc/drbd.d'));
  image.file('etc/drbd.conf', join(utils, 'etc/drbd.conf'));
  for (const name of ['drbdadm', 'drbdmeta', 'drbdsetup']) image.program(name, join(utils, 'sbin', name), utils);
  image.file('lib/drbd/drbdadm-84', join(utils, 'lib/drbd/drbdadm-84'));
  image.program('drbdsetup-84.real', join(utils, 'lib/drbd/drbdsetup-84'), utils);
  for (const name of ['sh', 'mountpoint', 'mkfs.ext4']) image.program(name, hostProgram(name), utils);
  image.text('bin/drbd-lab', read('test/vm/guest/drbd-lab'), 0o755);
  script('lib/drbd/drbdsetup-84', '/bin/drbd-lab drbdsetup');
  script('lab/usermode_helper', '/bin/drbd-lab usermode_helper');
  script('bin/baton', '/bin/node /baton/bin/baton.js');
  for (const folder of ['srv/data', 'var/lock', 'var/lib/drbd']) image.folder(folder);
  addSample(image);
}

/** Returns each set of primaries in turn, from the output of `drbdsetup events2`. */
function primariesOverTime(events: string): string[] {
  const primaries = new Set<string>();
  const history: string[] = [];
  for (const [, node, role] of events.matchAll(/^\w+ resource name:data-(\w+) role:(\w+)/gm)) {
    if (role === 'Primary') primaries.add(node!);
    else primaries.delete(node!);
    const now = [...primaries].join(' and ');
    if (now !== '' && now !== history.at(-1)) history.push(now);
  }
  return history;
}

async function runRecipe(machine: VirtualMachine, report: (what: string) => void): Promise<void> {
  const lab = async (...commands: string[]): Promise<string> =>
    (await machine.runOrThrow(commands.map((command) => `drbd-lab ${command}`).join(' && '))).trim();
  const assertServes = async (node: string, lines: string[]): Promise<void> =>
    assert.deepEqual((await lab(`await is_serving ${node}`, `on ${node} cat /srv/data/file`)).split('\n'), lines);
  const assertCheckNeverFailed = async (node: string): Promise<void> =>
    assert.doesNotMatch(await machine.runOrThrow(`cat /lab/${node}/log`), CHECK_FAILED);
  const boot = (node: string): Promise<string> =>
    lab('restore_replication', `power_on ${node}`, `start_drbd ${node}`, `start_batond ${node}`, 'await is_in_sync');

  await lab('set_up');
  for (const node of NODES) await lab(`power_on ${node}`, `on ${node} drbdadm create-md data`, `start_drbd ${node}`);
  await lab('on alpha drbdadm wait-connect data', 'on alpha drbdadm primary --force data');
  await lab('on alpha mkfs.ext4 -q /dev/drbd0', 'on alpha drbdadm secondary data', 'await is_in_sync');
  await lab('start_batond alpha', 'start_batond beta', 'await is_serving alpha');

  await lab('append alpha move', 'on alpha baton package move data --to beta');
  await assertServes('beta', ['move']);
  report('a planned move keeps the data');

  await lab('append beta failover', 'isolate beta');
  await assertServes('alpha', ['move', 'failover']);
  await lab('is_off beta', 'append alpha alone');
  await assertCheckNeverFailed('beta');
  await boot('beta');
  await lab('on alpha baton node run beta');
  report('a failover keeps the data, and the fenced node catches up');

  await lab('cut_replication', 'append alpha unreplicated');
  assert.match(await lab('on beta drbdadm dstate data'), /^UpToDate\//, 'DRBD alone would promote the stale replica');
  assert.notEqual((await machine.run('drbd-lab on beta drbdadm primary data')).code, 0, 'beta was promoted by hand');
  await lab('isolate alpha', 'await is_off alpha');
  assert.match(await machine.runOrThrow('sleep 5; drbd-lab on beta baton status'), /beta.*out of service/);
  assert.match(await lab('on beta drbdadm role data'), /^Secondary\//);
  await boot('alpha');
  await assertServes('alpha', ['move', 'failover', 'alone', 'unreplicated']);
  await lab('on alpha baton node run beta');
  report('after the replication link broke, the package waits for the node with the current data');

  await lab('on beta drbdadm disconnect data', 'append alpha outdated');
  assert.match(await lab('on beta drbdadm dstate data'), /^Outdated\//);
  await lab('await status_says beta "printed on beta: This node has no current copy"');
  assert.match(await machine.runOrThrow('cat /lab/beta/log'), CHECK_FAILED);
  await lab('await status_says alpha "baton-drbd fails on beta"');
  assert.notEqual((await machine.run('drbd-lab on alpha baton package move data --to beta')).code, 0);
  assert.notEqual((await machine.run('drbd-lab on beta /usr/local/sbin/baton-drbd start data')).code, 0);
  const written = ['move', 'failover', 'alone', 'unreplicated', 'outdated'];
  await assertServes('alpha', written);
  report('an outdated replica is neither ready nor promoted');

  await lab('power_off beta', 'power_off alpha', 'restore_replication', 'power_on alpha', 'start_drbd alpha');
  await lab('start_batond alpha');
  await assertServes('alpha', written);
  await assertCheckNeverFailed('alpha');
  report('the check never fails on the node with the current data, and does not block its boot');

  assert.deepEqual(primariesOverTime(await machine.runOrThrow('cat /lab/events')), ['alpha', 'beta', 'alpha']);
}

export const DRBD_CASE: VmCase = {
  name: 'drbd',
  title: 'the DRBD recipe loses no completed write, and never has two primaries',
  extendImage,
  run: async (fixture) => {
    const machine = await fixture.boot('guest');
    try {
      await runRecipe(machine, (what) => fixture.report(what));
    } catch (error) {
      const { text } = await machine.run('drbd-lab diagnose');
      throw new Error(`${(error as Error).message}\n${text}`, { cause: error });
    }
  },
};
