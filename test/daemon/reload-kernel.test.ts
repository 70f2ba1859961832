/**
 * Changes the configuration of a cluster on the kernel as an operator would: with commands, and by editing and
 * reloading.
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { readCachedConfig } from '../../src/daemon/startup/config-cache.js';
import { plainNetwork } from '../bench/network.js';
import { waitUntil } from '../kit/wait.js';
import { processName } from './systemd.js';

const NODES = ['alpha', 'beta', 'gamma'];
const at = (last: number) => `10.77.0.${last}`;
const packagesWith = (...lasts: number[]) => ({
  web: { nodes: NODES, resources: lasts.map((last) => ({ address: at(last), net: 'public' })) },
});
const reason = kernelLabUnavailableReason();

describe.skipIf(reason)(`changing the configuration ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const baton = (node: string, words: string) => lab.runCommand(node, words.split(' '));
  const fileOn = (node: string) => readFileSync(lab.pathOf(node, 'cluster.yaml'), 'utf8');
  const write = (node: string, name: string, keys: object) => {
    writeFileSync(lab.pathOf(node, name), stringify({ ...parse(fileOn(node)), ...keys }));
    return lab.pathOf(node, name);
  };
  const allRun = (number: number) =>
    waitUntil(`all have revision ${number}`, async () => {
      const all = await Promise.all(NODES.map((node) => lab.status(node)));
      return all.every((it) => it?.file?.number === number && it.file.state === 'settled');
    });

  beforeAll(async () => {
    await lab.build(plainNetwork(NODES, [], { packages: packagesWith(100) }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    lab.begin();
    await waitUntil('web is served', () => lab.currentOwner(at(100)) === 'alpha');
  });
  afterAll(() => lab.destroy());

  test('baton plan shows the effect of a new configuration on each address', async () => {
    const { code, stdout } = await baton(
      'beta',
      `plan ${write('beta', 'next.yaml', { packages: packagesWith(100, 101) })}`,
    );
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /10\.77\.0\.101 +- +web on alpha +starts answering\n+1 address is unchanged: no interruption/,
    );
  });

  test('baton apply is rejected if one node lacks a NIC that the new configuration needs', async () => {
    const { nodes } = parse(fileOn('alpha')) as { nodes: { gamma: { public: { standby?: string[] } } } };
    nodes.gamma.public.standby = ['eth7'];
    const { code, stderr } = await baton('alpha', `apply ${write('alpha', 'next.yaml', { nodes })}`);
    expect(code).toBe(1);
    expect(stderr).toMatch(/gamma: .*eth7[^]*nothing was changed/);
  });

  test('a file edited on all nodes is reported as unapplied, and becomes one revision when all reload at once', async () => {
    for (const node of NODES) write(node, 'cluster.yaml', { packages: packagesWith(100, 101) });
    const { stdout } = await baton('beta', 'status');
    expect(stdout).toContain('The configuration file on this node was edited, and the changes have not been applied');
    expect((await baton('beta', 'file diff')).stdout).toMatch(/^\+.*10\.77\.0\.101/m);
    const results = await Promise.all(NODES.map((node) => baton(node, 'apply --reload')));
    expect(results.map(({ code }) => code)).toEqual([0, 0, 0]);
    await allRun(2);
  });

  test(
    'applying an earlier revision by number rewrites the file on every node that has no local edit',
    { tags: 'release' },
    async () => {
      write('gamma', 'cluster.yaml', { packages: packagesWith(100, 102) });
      // A directory in the place of the temporary file keeps alpha from writing its own file, until the next test removes it.
      mkdirSync(lab.pathOf('alpha', 'cluster.yaml.new'));
      expect(await baton('alpha', 'apply --revision 1 --no-rehearsal')).toMatchObject({ code: 0 });
      await allRun(3);
      await waitUntil('beta has written it', () => !fileOn('beta').includes(at(101)));
      const [runDir, config] = [lab.pathOf('beta', 'run'), lab.pathOf('beta', 'cluster.yaml')];
      await waitUntil('a restart of beta need not read it', () => readCachedConfig(runDir, config) !== null);
      expect(fileOn('gamma')).toContain(at(102));
      expect((await baton('gamma', 'apply --reload')).stderr).toMatch(/revision 3 arrived from alpha after/);
      const log: unknown = JSON.parse((await baton('beta', 'file log --json')).stdout);
      expect(log).toMatchObject({ revisions: [{ number: 3, by: 'alpha' }, { number: 2 }, { number: 1 }] });
      expect((await baton('beta', 'file show 2')).stdout).toContain(at(101));
      expect(lab.overlaps()).toEqual([]);
    },
  );

  test(
    'a reload fails while the active configuration cannot be saved, and succeeds once the cause is fixed',
    { tags: 'release' },
    async () => {
      const { code, stderr } = await baton('alpha', 'apply --reload');
      expect([code, stderr]).toEqual([1, expect.stringMatching(/revision 3 is active, but could not be saved/)]);
      rmdirSync(lab.pathOf('alpha', 'cluster.yaml.new'));
      expect(await baton('alpha', 'apply --reload')).toMatchObject({ code: 0 });
      expect(fileOn('alpha')).not.toContain(at(101));
    },
  );

  test('baton rollback restores the previous configuration', { tags: 'release' }, async () => {
    expect((await baton('beta', 'rollback --dry-run --no-rehearsal')).stdout).toMatch(
      /revision 3 to revision 2:\n.*10\.77\.0\.101/,
    );
    expect(await baton('beta', 'rollback --no-rehearsal')).toMatchObject({ code: 0 });
    await allRun(4);
    await waitUntil('beta has written it', () => fileOn('beta').includes(at(101)));
    const { stdout } = await baton('beta', 'events --since 10m --package web --last 1');
    expect(stdout).toMatch(/^.*web.*\n$/);
  });

  test(
    'enabling the web console starts a separate process, which is restarted after a crash and exits with batond',
    { tags: 'release' },
    async () => {
      const pidsOfBeta = () => execFileSync('ip', ['netns', 'pids', lab.namespaceOf('beta')], { encoding: 'utf8' });
      const companion = () =>
        pidsOfBeta()
          .split('\n')
          .find((pid) => processName(pid) === 'baton-companion');
      const alarms = async () => (await lab.status('beta'))?.alarms.map(({ what }) => what);
      expect(companion()).toBeUndefined();
      const next = write('beta', 'next.yaml', { console: { listen: '127.0.0.1:7780' } });
      expect(await baton('beta', `apply ${next} --no-rehearsal`)).toMatchObject({ code: 0 });
      await waitUntil('beta has written it', () => fileOn('beta').includes('7780'));
      await waitUntil('the companion has started', companion);
      process.kill(Number(companion()), 'SIGKILL');
      await waitUntil('the alarm', async () => (await alarms())?.includes('companion'));

      const headers = { authorization: `Bearer ${(await baton('beta', 'console --token')).stdout.trim()}` };
      const scrape = `fetch('http://127.0.0.1:7780/metrics', ${JSON.stringify({ headers })}).then((it) => it.text()).then(console.log, () => {})`;
      const inBeta = ['netns', 'exec', lab.namespaceOf('beta'), process.execPath, '-e', scrape];
      await waitUntil('it serves metrics', () =>
        /^baton_up.* 1$/m.test(execFileSync('ip', inBeta, { encoding: 'utf8' })),
      );

      await lab.injectFault({ fault: 'kill', node: 'beta' });
      await waitUntil('it ends', () => companion() === undefined);
    },
  );
});
