/** Runs a real daemon on a configuration file that every user can write. */

import { appendFileSync, chmodSync, readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { Control } from '../../src/client/control.js';
import { plainNetwork } from '../bench/network.js';
import { waitUntil } from '../kit/wait.js';

const reason = kernelLabUnavailableReason();

test.skipIf(reason)(
  `a writable file raises an alarm, and adds no command at a reload or restart ${reason ?? ''}`,
  async () => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    const web = { nodes: ['alpha'], resources: [{ address: '10.77.0.100', net: 'public' }] };
    await lab.build(plainNetwork(['alpha'], [], { packages: { web } }));
    const path = lab.pathOf('alpha', 'cluster.yaml');
    const servesWithAlarm = () =>
      waitUntil('web is served and the alarm is raised', async () => {
        const alarms = (await lab.status('alpha'))?.alarms ?? [];
        return alarms.some(({ what }) => what === 'file-unsafe') && lab.currentOwner('10.77.0.100') === 'alpha';
      });
    chmodSync(path, 0o666);
    await lab.startDaemon('alpha');
    lab.begin();
    await servesWithAlarm();

    appendFileSync(path, '\nnotify: [{ exec: [/bin/true] }]\n');
    const { code, stderr } = await lab.runCommand('alpha', ['apply', '--reload']);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`chmod go-w ${path}`)]);

    await lab.injectFault({ fault: 'kill', node: 'alpha' });
    await lab.clearFault({ fault: 'kill', node: 'alpha' });
    await servesWithAlarm();
    const control = await Control.connect(lab.pathOf('alpha', 'run'));
    const { text } = await control.clusterFile().finally(() => control.close());
    expect(readFileSync(path, 'utf8')).toContain('/bin/true');
    expect(text).not.toContain('/bin/true');
  },
);
