/** Tests what a link monitor says about faults that belong to no single interface. */

import { expect, test } from 'vitest';
import { mergeSilentNodes } from '../../../src/cli/output/silent-nodes.js';
import { verdictWithoutProblems } from '../../../src/cli/output/verdict-text.js';
import { computeHealthBanner } from '../../../src/companion/console/view/banner.js';
import { describePathState, pathFigure } from '../../../src/companion/console/view/path-state.js';
import { currentConditions } from '../../../src/companion/notify/conditions.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../src/render/text/colors.js';
import { lossText } from '../../../src/render/text/matrix-text.js';
import { snapshotOf } from '../../companion/console/simulated-page.js';
import { generatedMonitor, startRacks } from '../../core/health/quality/racks.js';

const DEAD_PAIR = ['block h2 h3', 'block h3 h2'];
const kindsOn = (status: NodeStatus): string[] => diagnose(status).map(({ kind }) => kind);
const entriesOn = (status: NodeStatus): string[] => mergeSilentNodes(status, diagnose(status)).map(({ text }) => text);

test('the receiver reports a dead path between two hosts, and a third host does not call it healthy', async () => {
  const { inject, heal, wait, status } = await startRacks(generatedMonitor('aaa'));
  for (const fault of DEAD_PAIR) await inject(fault);
  await wait(40);
  expect(diagnose(await status('h2'))).toMatchObject([{ kind: 'pair-dead', about: { node: 'h2', net: 'public' } }]);
  expect(currentConditions(await status('h2'))).toContainEqual(
    expect.objectContaining({ event: 'path-degraded', isShared: false }),
  );
  expect(verdictWithoutProblems(await status('h1'))).toEqual({
    isHealthy: false,
    text: expect.stringMatching(/no probes get from h[23]\/eth0 to h[23]\/eth0/) as string,
  });

  for (const fault of DEAD_PAIR) await heal(fault);
  await wait(15);
  for (const host of ['h1', 'h2', 'h3']) {
    expect(kindsOn(await status(host))).toEqual([]);
    expect(verdictWithoutProblems(await status(host)).isHealthy).toBe(true);
  }
});

test('a host that is off is no dead pair', async () => {
  const { inject, wait, status } = await startRacks(generatedMonitor('aaa'));
  await inject('power-off h3');
  for (let second = 0; second < 30; second++) {
    await wait(1);
    expect(kindsOn(await status('h2'))).not.toContain('pair-dead');
  }
  expect(kindsOn(await status('h2'))).toEqual(['node-lost']);
});

test('a cluster with packages does not report a dead pair, which its heartbeat alarms cover', async () => {
  const packages = { web: { nodes: ['h1', 'h2'], resources: [{ address: '10.77.0.100', net: 'public' }] } };
  const { inject, wait, status } = await startRacks({ nodes: ['a', 'a', 'a'], settings: { packages, timing: 'calm' } });
  for (const fault of DEAD_PAIR) await inject(fault);
  await wait(15);
  expect(kindsOn(await status('h2'))).toEqual(['node-lost']);
});

test('a full queue is neither healthy nor shown as 0%, and raises no alarm', async () => {
  const { lab, inject, heal, wait, status, quality } = await startRacks(generatedMonitor('aa'));
  const bannerOf = async (): Promise<string> => {
    const snapshot = snapshotOf(lab.clusterOf('h1'), await status());
    return computeHealthBanner({
      ...snapshot,
      daemon: { ...snapshot.daemon, status: { ...(await status()), peers: [] } },
    }).tone;
  };
  await wait(10);
  await inject('saturate out h2.eth0');
  await wait(60);
  const path = (await quality()).paths.find(({ from }) => from === 'h2/eth0')!;
  expect(path.state).toBe('congested');
  expect([lossText(path, noColors), pathFigure(path), describePathState(path)].join()).not.toContain('%');
  expect(kindsOn(await status())).toEqual([]);
  expect(verdictWithoutProblems(await status())).toEqual({
    isHealthy: false,
    text: expect.stringMatching(/^Full queues drop frames on 1 of 2 measured paths/) as string,
  });
  expect(await bannerOf()).toBe('quiet');

  await heal('saturate out h2.eth0');
  await wait(120);
  expect([verdictWithoutProblems(await status()).isHealthy, await bannerOf()]).toEqual([true, 'good']);
});

test('the status has one entry for hosts that fell silent together, and another for one that was off before', async () => {
  const { inject, wait, status } = await startRacks(generatedMonitor('aaabbb'));
  await inject('power-off h2');
  await wait(10);
  await inject('trunk a-b');
  await wait(6);
  expect(entriesOn(await status())).toEqual([
    expect.stringMatching(/^h2 is offline/),
    'h4, h5 and h6 are offline: no heartbeats arrive from them on any network.',
  ]);
  expect(kindsOn(await status())).toEqual(Array(4).fill('node-lost'));

  await inject('restart h3');
  await wait(15);
  expect(entriesOn(await status('h3'))).toEqual([expect.stringMatching(/^No heartbeat .* h2, h4, h5 and h6 since/)]);
});

test.each([
  { why: 'there are only two', isWiringKnown: false, off: ['h2', 'h5'] },
  { why: 'each has a known switch port to check', isWiringKnown: true, off: ['h2', 'h3', 'h5'] },
])('silent hosts keep their own entries if $why', async ({ isWiringKnown, off }) => {
  const { inject, wait, status } = await startRacks({ ...generatedMonitor('aaabbb'), isWiringKnown });
  for (const host of off) await inject(`power-off ${host}`);
  await wait(6);
  expect(entriesOn(await status())).toHaveLength(off.length);
});
