/** Restarts real daemons with configuration files that were never applied (rules F8 and F9). */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { Control } from '../../../src/client/control.js';
import { readAcceptedConfig } from '../../../src/daemon/revisions/accepted-config.js';
import { plainNetwork } from '../../bench/network.js';
import { waitUpToAMinute } from '../systemd.js';

const reason = kernelLabUnavailableReason();
const NODES = ['alpha', 'beta'];
const DRAFT = '\nport: 5999\n';

async function startCluster() {
  const lab = new NamespacesLab();
  onTestFinished(() => lab.destroy());
  const web = { nodes: NODES, resources: [{ address: '10.77.0.100', net: 'public' }] };
  await lab.build(plainNetwork(NODES, [], { quorum: 'none', packages: { web } }));
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  const isMember = (node: string, hasAlarm: boolean): Promise<unknown> =>
    waitUpToAMinute(`${node} is a member, ${hasAlarm ? 'with' : 'without'} the alarm`, async () => {
      const status = await lab.status(node).catch(() => null);
      if (status?.peers[0]?.health !== 'alive' || lab.currentOwner('10.77.0.100') === null) return false;
      return status.alarms.some(({ what }) => what === 'file-not-applied') === hasAlarm;
    });
  for (const node of NODES) {
    await isMember(node, false);
    // A daemon that is killed before it has stored this would start with the edited file.
    await waitUpToAMinute(`${node} has stored that its peer runs the same configuration`, async () => {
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
    for (const node of NODES) await waitUpToAMinute(`${node} runs the draft`, () => runsDraft(node).catch(() => false));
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
    await waitUpToAMinute('alpha runs the draft', () => runsDraft('alpha').catch(() => false));
  },
);
