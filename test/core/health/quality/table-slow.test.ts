/** Tests the table of paths, and what the status, the matrix, the metrics and the notifications make of it. */

import { expect, test } from 'vitest';
import type { Cluster } from '../../../../src/base/cluster.js';
import { LINK_METRICS } from '../../../../src/companion/metrics/link-metrics.js';
import { currentConditions } from '../../../../src/companion/notify/conditions.js';
import type { DaemonStatus } from '../../../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../../../src/core/status.js';
import { diagnose } from '../../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../../src/render/text/colors.js';
import { connectivityByNetwork } from '../../../../src/render/text/connectivity.js';
import { connectivityMatrixText } from '../../../../src/render/text/matrix-text.js';
import { startRacks } from './racks.js';

const TWO_RACKS = { nodes: ['a', 'a', 'b', 'b'] };
const asDaemon = (status: NodeStatus): DaemonStatus => ({ status }) as DaemonStatus;
const problems = (status: NodeStatus) =>
  diagnose(status).map(({ kind, related }) => [kind, ...new Set(related.map((it) => it.kind).sort())].join(' '));

test('a cut trunk is one problem, and the paths behind it are unknown', async () => {
  const { inject, heal, wait, status, quality } = await startRacks(TWO_RACKS);
  const pathOf = async () => (await quality()).paths.find(({ from, to }) => from === 'h3/eth0' && to === 'h2/eth0')!;
  const { sent } = await pathOf();
  await inject('trunk a-b');
  await wait(3);
  const cut = await status();
  expect(sent).toBeGreaterThan(0);
  expect(await pathOf()).toMatchObject({ state: 'dead', lossRatio: 1 });
  expect((await pathOf()).sent).toBeGreaterThanOrEqual(sent);
  expect(problems(cut)).toEqual(['paths-dead node-lost']);
  const advice =
    'baton cannot tell whether the fault is in the trunk between a and b, switch b, or h3 and h4 themselves';
  expect(currentConditions(cut).map(({ event, action }) => [event, action?.startsWith(advice)])).toEqual([
    ['path-degraded', true],
    ['node-lost', true],
    ['node-lost', true],
  ]);
  const [matrix] = connectivityByNetwork(asDaemon(cut));
  expect(matrix!.suspicions).toMatchObject([{ what: 'trunk' }]);
  expect(
    connectivityMatrixText(matrix!, noColors)
      .slice(2, 7)
      .map((line) => line.split(/ {2,}/)),
  ).toEqual([
    ['sender ↓ receiver →', 'h1/eth0', 'h2/eth0', 'h3/eth0', 'h4/eth0', '10.77.0.254'],
    ['h1/eth0', '-', '0%', '.', '.', '0%'],
    ['h2/eth0', '0%', '-', '.', '.', '.'],
    ['h3/eth0', 'lost', 'lost', '-', '.', '.'],
    ['h4/eth0', 'lost', 'lost', '.', '-', '.'],
  ]);
  const metric = LINK_METRICS.find(({ name }) => name === 'baton_link_fault_info')!;
  expect(metric.samples(asDaemon(cut), {} as Cluster).map(([labels]) => Object.values(labels).join(' '))).toEqual([
    'public dead trunk a - b false',
    'public dead switch b false',
    'public dead node h3,h4 false',
  ]);
  await heal('trunk a-b');
  await wait(3);
  expect([(await quality()).faults, problems(await status())]).toEqual([[], []]);
});

test('a node and the ping target that fall silent together have a common cause, even on unknown switches', async () => {
  const { inject, wait, status, quality } = await startRacks({ nodes: ['a', 'b', 'b'], isWiringKnown: false });
  await inject('trunk a-b');
  await wait(8);
  expect((await quality('h2')).faults).toMatchObject([{ kind: 'trunk', alternatives: [{ nodes: ['h1'] }] }]);
  expect(diagnose(await status('h2'))).toMatchObject([
    { kind: 'node-lost', action: expect.stringMatching(/^h1 and a ping target fell silent together/) as string },
  ]);
});

test('a trunk that is dead in one direction is not taken for a firewall', async () => {
  const { inject, wait, status, quality } = await startRacks(TWO_RACKS);
  await inject('drop-trunk a-b');
  await wait(45);
  expect((await quality()).faults).toMatchObject([{ kind: 'trunk', failsFrom: 0 }]);
  expect(problems(await status())).toEqual(['paths-dead node-lost']);
});

test('the ping target is not blamed for the loss that it saw through a cable that has been repaired', async () => {
  const { inject, heal, wait, quality } = await startRacks({ nodes: ['a', 'a', 'a'] });
  await inject('loss 20% h1.eth0');
  await wait(12);
  await heal('loss 20% h1.eth0');
  const seen = new Set<string>();
  for (let i = 0; i < 40; i++) {
    const { faults, targetPaths = [] } = await quality();
    seen.add(`${targetPaths[0]?.state}: ${faults.map(({ kind }) => kind).join()}`);
    await wait(0.5);
  }
  expect(seen).toContain('lossy: ');
  expect([...seen].filter((it) => it.includes('target'))).toEqual([]);
});

test.each(['stop h4', 'close-port h4', 'freeze-for h1 3s', 'loss 100% h4.eth0 for 500ms'])(
  '%s leaves no path dead',
  async (fault) => {
    const { inject, wait, status } = await startRacks({ nodes: ['ab', 'a', 'a', 'ab'] });
    await inject(fault);
    await wait(fault.startsWith('freeze') ? 3.05 : 0);
    for (let i = 0; i < 12; i++) {
      const { paths } = (await status()).nets[0]!.quality;
      expect(paths.length).toBeGreaterThan(0);
      expect(paths.filter(({ state }) => state === 'dead')).toEqual([]);
      await wait(1);
    }
  },
);
