/** Tests the `nodeTimeout` that `baton doctor` recommends, and the heartbeat gaps from which it does so. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { diagnoseNodeTimeout } from '../../../src/cli/doctor/node-timeout.js';
import { parseCluster } from '../../../src/config/parse.js';
import { DAY_MS } from '../../../src/config/values/duration.js';
import type { DaemonStatus } from '../../../src/core/reporting/daemon-status.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { startLab } from '../../kit/simulator.js';
import { healthyEvidence } from '../healthy-host.js';

const FILE = `cluster: shop
key: /k
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum: none
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`;

test.each([
  { timeout: '1s', gapMs: 210, delayMs: 5, days: 30, advice: [] },
  { timeout: '3100ms, heartbeat: 400ms', gapMs: 410, delayMs: 5, days: 7, advice: ['node-timeout-generous 1s'] },
  { timeout: '1s', gapMs: 660, delayMs: 5, days: 0, advice: [] },
  { timeout: '1s', gapMs: 800, delayMs: 5, days: 0, advice: ['node-timeout 1.2s'] },
  { timeout: '1s', gapMs: 2200, delayMs: 5, days: 0, advice: ['node-timeout 3.3s'] },
  { timeout: '1s', gapMs: 210, delayMs: 1800, days: 0, advice: ['node-timeout 3s'] },
  { timeout: '1s', gapMs: 210, delayMs: 60_000, days: 0, advice: [] },
  { timeout: '3.7s', gapMs: 210, delayMs: 5, days: 6, advice: [] },
  { timeout: '3.7s', gapMs: 210, delayMs: 5, days: 7, advice: ['node-timeout-generous 1s'] },
  { timeout: '3.7s', gapMs: 2200, delayMs: 5, days: 7, advice: [] },
])('nodeTimeout $timeout, a gap of $gapMs ms and a delay of $delayMs ms in $days days', (given) => {
  const cluster = parseCluster(`${FILE}timing: { nodeTimeout: ${given.timeout} }`);
  const daemon = {
    uptimeMs: given.days * DAY_MS,
    lateness: { p99Ms: 1, maxMs: given.delayMs },
    status: { peers: [{ node: 'beta', health: 'alive', since: 0, longestGapMs: given.gapMs }] },
  } as DaemonStatus;
  const found = diagnoseNodeTimeout({ ...healthyEvidence, cluster, daemon });
  expect(found.map(({ what, fix }) => `${what} ${/nodeTimeout to (\S+)/.exec(fix)?.[1]}`)).toEqual(given.advice);
});

test.each([
  ['freeze alpha', 2000, true],
  ['kill alpha', 2000, false],
  ['freeze alpha', 11_000, false],
])('%s for %d ms counts as a pause: %s', async (text, forMs, isPause) => {
  const scenario = structuredClone(loadScenario('newcomer-yields'));
  scenario.topology.clients['client']!.probes = [];
  const lab = await startLab(scenario);
  await lab.runUntil(2000);
  await lab.injectFault(parseFault(text));
  await lab.runUntil(2000 + forMs);
  await lab.clearFault(parseFault(text));
  await lab.runUntil(4000 + forMs);
  const { health, longestGapMs } = (await lab.status('beta'))!.peers[0]!;
  expect([health, Math.floor(longestGapMs! / 1000)]).toEqual(['alive', isPause ? 2 : 0]);
});
