/** Restarts real daemons with configuration files that were never applied (rules F8, F9 and F15). */

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { Control } from '../../../src/client/control.js';
import { readAcceptedConfig } from '../../../src/daemon/revisions/accepted-config.js';
import { plainNetwork } from '../../bench/network.js';
import { waitUntil } from '../../kit/wait.js';

const reason = kernelLabUnavailableReason();
const NODES = ['alpha', 'beta'];
const DRAFT = '\nport: 5999\n';

async function startCluster(quorum: unknown = 'none') {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  const web = { nodes: NODES, resources: [{ address: '10.77.0.100', net: 'public' }] };
  await lab.build(plainNetwork(NODES, [], { quorum, packages: { web } }));
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  const isMember = (node: string, hasAlarm: boolean): Promise<unknown> =>
    waitUntil(`${node} is a member, ${hasAlarm ? 'with' : 'without'} the alarm`, async () => {
      const status = await lab.status(node).catch(() => null);
      if (status?.peers[0]?.health !== 'alive' || lab.currentOwner('10.77.0.100') === null) return false;
      return status.alarms.some(({ what }) => what === 'file-not-applied') === hasAlarm;
    });
  for (const node of NODES) {
    await isMember(node, false);
    // A daemon that is killed before it has stored this would start with the edited file.
    await waitUntil(`${node} has stored that its peer runs the same configuration`, async () => {
      const accepted = await readAcceptedConfig(lab.pathOf(node, 'state'));
      return accepted !== null && !accepted.isUntested;
    });
  }
  return {
    lab,
    isMember,
    path: (node: string) => lab.pathOf(node, 'cluster.yaml'),
    restart: async (node: string) => {
      await lab.injectFault({ fault: 'kill', node });
      await lab.clearFault({ fault: 'kill', node });
    },
    runsDraft: async (node: string) => {
      const control = await Control.connect(lab.pathOf(node, 'run'));
      return (await control.clusterFile().finally(() => control.close())).text.includes('5999');
    },
  };
}

test.skipIf(reason)(
  `F8, F9: a draft waits for the restart of both nodes, and a typo only raises an alarm ${reason ?? ''}`,
  async () => {
    const { path, restart, isMember, runsDraft } = await startCluster();
    appendFileSync(path('beta'), DRAFT);
    await restart('beta');
    await isMember('beta', true);
    expect(await runsDraft('beta')).toBe(false);

    appendFileSync(path('alpha'), DRAFT);
    await restart('alpha');
    for (const node of NODES) await waitUntil(`${node} runs the draft`, () => runsDraft(node).catch(() => false));
    await isMember('beta', false);

    const valid = readFileSync(path('beta'), 'utf8');
    appendFileSync(path('beta'), 'prot: 1\n');
    await restart('beta');
    await isMember('beta', true);
    expect(await runsDraft('beta')).toBe(true);
    writeFileSync(path('beta'), valid);
    await isMember('beta', false);
  },
);

test.skipIf(reason)(
  `F8, F9: a missing file is restored, a withdrawn draft does not count, and --local overrides the rule ${reason ?? ''}`,
  { tags: 'release' },
  async () => {
    const { lab, path, restart, isMember, runsDraft } = await startCluster();
    rmSync(path('beta'));
    await restart('beta');
    await isMember('beta', true);
    expect(await lab.runCommand('beta', ['doctor'])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('baton file show') as string,
    });
    const { stdout: active } = await lab.runCommand('beta', ['file', 'show']);
    writeFileSync(path('beta'), active + DRAFT, { mode: 0o600 });
    await restart('beta');
    await isMember('beta', true);
    writeFileSync(path('beta'), active);
    await isMember('beta', false);

    appendFileSync(path('alpha'), DRAFT);
    await restart('alpha');
    await isMember('alpha', true);
    expect((await lab.runCommand('alpha', ['status', '--check'])).code).not.toBe(0);
    expect([await runsDraft('alpha'), await runsDraft('beta')]).toEqual([false, false]);
    await lab.injectFault({ fault: 'kill', node: 'beta' });
    expect(await lab.runCommand('alpha', ['apply', '--local'])).toMatchObject({ code: 0 });
    await waitUntil('alpha runs the draft', () => runsDraft('alpha').catch(() => false));
  },
);

test.skipIf(reason)(
  `F9: restarts apply files that differ in their comments, and try a file that fails only once ${reason ?? ''}`,
  { tags: 'release', timeout: 240_000 },
  async () => {
    const { lab, path, restart, isMember } = await startCluster();
    const original = parse(readFileSync(path('alpha'), 'utf8')) as object;
    const deploy = async (resource: object, settings = {}): Promise<void> => {
      const web = { nodes: NODES, ...settings, resources: [{ address: '10.77.0.100', net: 'public' }, resource] };
      for (const node of NODES) {
        const { key } = parse(readFileSync(path(node), 'utf8')) as { key: string };
        writeFileSync(path(node), `${stringify({ ...original, key, packages: { web } })}# Written for ${node}.\n`);
        await restart(node);
      }
    };
    const settlesAt = async (number: number): Promise<void> => {
      for (const node of NODES) {
        await waitUntil(`${node} has settled at revision ${number}`, async () => {
          const file = (await lab.status(node).catch(() => null))?.file;
          return file?.number === number && file.state === 'settled';
        });
      }
    };
    await deploy({ address: '10.77.0.101', net: 'public' });
    await settlesAt(2);
    for (const node of NODES) {
      await isMember(node, false);
      await restart(node);
      await isMember(node, false);
      expect((await lab.runCommand(node, ['status', '--json'])).stdout).not.toContain('diskFile');
      expect(readFileSync(path(node), 'utf8')).toContain(`Written for ${node}.`);
    }

    await deploy({ service: ['/bin/false'] }, { exclusive: false });
    await settlesAt(4);
    await deploy({ service: ['/bin/false'] }, { exclusive: false });
    for (const node of NODES) await isMember(node, true);
    // A second attempt would begin as soon as the nodes have checked the file.
    await sleep(8000);
    await settlesAt(4);
    for (const node of NODES) {
      expect(JSON.stringify((await lab.status(node))?.alarms)).toMatch(/as revision 3 and rolled back \([^"]*web/);
    }

    expect(await lab.runCommand('alpha', ['apply', '--local'])).toMatchObject({ code: 0 });
    await waitUntil(
      'alpha runs its own file',
      async () => (await readAcceptedConfig(lab.pathOf('alpha', 'state')))?.text.includes('/bin/false') === true,
    );
  },
);

const ABSENT_ARBITER = "quorum: { arbiter: { etcd: { endpoints: ['http://10.77.0.254:2379'] } } }";

function waitForAlarm(lab: NamespacesLab, node: string, alarm: string, isRaised = true): Promise<unknown> {
  return waitUntil(`${node} ${isRaised ? 'raises' : 'clears'} ${alarm}`, async () => {
    const status = await lab.status(node).catch(() => null);
    return status?.alarms.some(({ what }) => what === alarm) === isRaised;
  });
}

test.skipIf(reason)(
  `F8, F9: restarts do not activate a file whose arbiter does not answer, even if it has a single node ${reason ?? ''}`,
  { tags: 'release' },
  async () => {
    const { lab, path, restart, isMember, runsDraft } = await startCluster();
    const active = readFileSync(path('alpha'), 'utf8');
    for (const node of NODES) {
      writeFileSync(path(node), active.replace('quorum: none', ABSENT_ARBITER) + DRAFT);
      await restart(node);
      await waitForAlarm(lab, node, 'file-rejected');
    }
    expect([await runsDraft('alpha'), await runsDraft('beta')]).toEqual([false, false]);

    const restartAlone = (standby: string[]): Promise<void> => {
      const nodes = { alpha: { public: { primary: 'eth0', standby, address: '10.77.0.1/24' } } };
      const packages = { web: { nodes: ['alpha'], resources: [{ address: '10.77.0.100', net: 'public' }] } };
      writeFileSync(path('alpha'), stringify({ ...parse(active), quorum: undefined, nodes, packages }) + DRAFT);
      return restart('alpha');
    };
    await restartAlone(['eth7']);
    await waitForAlarm(lab, 'alpha', 'file-rejected');
    await isMember('alpha', true);
    expect(await runsDraft('alpha')).toBe(false);
    await restartAlone([]);
    await waitUntil('alpha runs the file', () => runsDraft('alpha').catch(() => false));
  },
);

test.skipIf(reason)(
  `F15: a node with an older file refuses a reload, and --local makes that file the next revision ${reason ?? ''}`,
  { tags: 'release' },
  async () => {
    const { lab, path } = await startCluster({ arbiter: { disk: '/dev/shared' }, startWait: '200ms' });
    await waitUntil('the arbiter votes', async () => (await lab.status('alpha'))?.membership?.voters.length === 3);
    await lab.injectFault({ fault: 'power-off', node: 'beta' });
    await waitForAlarm(lab, 'alpha', 'node-lost');
    writeFileSync(path('alpha'), readFileSync(path('alpha'), 'utf8').replace('10.77.0.100', '10.77.0.101'));
    expect(await lab.runCommand('alpha', ['apply', '--no-rehearsal'])).toMatchObject({ code: 0 });
    await lab.injectFault({ fault: 'power-off', node: 'alpha' });
    await lab.clearFault({ fault: 'power-off', node: 'beta' });
    await waitForAlarm(lab, 'beta', 'file-outdated');
    expect(await lab.runCommand('beta', ['apply', '--reload'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('lacks revision 2') as string,
    });
    expect(await lab.runCommand('beta', ['apply', '--local'])).toMatchObject({ code: 0 });
    await waitUntil('beta runs revision 3', async () => {
      const file = (await lab.status('beta').catch(() => null))?.file;
      return file?.number === 3 && file.state === 'settled';
    });
    await waitForAlarm(lab, 'beta', 'file-outdated', false);
  },
);
