/** Tests the status of a pair that has three interfaces on each node, one of them for a direct heartbeat cable. */

import { expect, test } from 'vitest';
import { statusText } from '../../../src/cli/output/status-text.js';
import type { DaemonStatus } from '../../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { noColors } from '../../../src/render/text/colors.js';
import { consoleScenario, numberedPackageConfig } from '../../companion/console/network.js';
import { startLab } from '../../kit/simulator.js';
import { takeSteps } from './outages.js';

const NODES = ['alpha', 'beta'];
const CUT = ['cut alpha.hb0', 'cut beta.hb0'];

async function statusAfter(steps: string[]): Promise<NodeStatus> {
  const lab = await startLab(
    consoleScenario(NODES, { quorum: 'none', packages: { web: numberedPackageConfig(NODES, 0) } }),
  );
  await takeSteps(lab, ['wait 4', ...steps, 'wait 6']);
  return (await lab.status('alpha'))!;
}

test.each([
  [CUT, /^Heartbeat link sync is down\. Heartbeats were rerouted over network public\./],
  [['cut beta.hb0'], /^Interface hb0 on beta is down.* Heartbeats were rerouted/],
  [['beta: node halt beta', 'stop beta', 'wait 2', ...CUT], /an operator took beta out of service/],
  [['power-off beta', ...CUT], /^beta is offline/],
  [[...CUT, 'wait 5', 'power-off beta'], /^beta is offline/],
  [
    ['cut alpha.eth0', 'cut alpha.eth1', ...CUT],
    /eth0, eth1 and hb0 on alpha are down|eth0 and eth1 on alpha are down/,
  ],
])('there is one problem after %j', async (steps, text) => {
  expect(diagnose(await statusAfter(steps)).map((it) => it.text)).toEqual([expect.stringMatching(text)]);
});

test.each([
  ['admin-down alpha.hb0', 'hb0'],
  ['cut alpha.eth1', 'eth1'],
])('an absent peer does not explain %s', async (fault, nic) => {
  const problems = diagnose(await statusAfter(['power-off beta', fault]));
  expect(problems.map(({ title }) => title)).toEqual(['Node beta is offline', `Interface ${nic} on alpha is down`]);
});

test.each([
  [[], /^HEALTHY/],
  [CUT, /^WARNING .* rerouted/],
])('the verdict after %j is visible on a terminal of 80 by 24', async (steps, verdict) => {
  const daemon = {
    version: '1',
    uptimeMs: 0,
    lateness: { p99Ms: 0, maxMs: 0 },
    status: await statusAfter(steps),
  } as DaemonStatus;
  const rowsOn = (height: number): string[] =>
    statusText(daemon, noColors, { width: 80, height }).flatMap((line) => line.match(/.{1,80}/g) ?? ['']);
  expect(rowsOn(100).length).toBeGreaterThan(23);
  expect(rowsOn(100).filter((row) => verdict.test(row))).toHaveLength(1);
  expect(rowsOn(24).slice(-23)).toContainEqual(expect.stringMatching(verdict));
});
