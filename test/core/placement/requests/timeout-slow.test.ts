/** Tests how long an operator's command waits for a slow node, in a simulated cluster. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { reproduceClusterState } from '../../../../src/simulation/what-if/reproduce-state.js';
import { buildWhatIfScenario } from '../../../../src/simulation/what-if/simulation-run.js';
import { buildLab } from '../../../kit/simulator.js';
import { sampleSituation } from '../../../simulation/what-if/sample.js';

const SLOW_PAIR = `
cluster: edge
key: /etc/baton/cluster.key
timing: { heartbeat: 4s, nodeTimeout: 30s, margin: 5s, renewLateMax: 2s }
nets:
  public: { heartbeat: public }
nodes:
  alpha: { public: { primary: eth0, address: 10.0.1.1/24 } }
  beta: { public: { primary: eth0, address: 10.0.1.2/24 } }
quorum: none
packages:
  web:
    nodes: [alpha, beta]
    resources: [{ address: 10.0.1.100, net: public }]
`;

test.each(['alpha', 'beta'])('with a long node timeout, a command on %s waits for a slow move', async (node) => {
  const situation = sampleSituation(SLOW_PAIR);
  const lab = await buildLab(buildWhatIfScenario(situation, []).scenario);
  for (const name of ['alpha', 'beta']) await lab.startDaemon(name);
  await reproduceClusterState(lab, situation);
  await lab.injectFault(parseFault('kernel-slow beta 1500ms'));
  const startedAt = lab.now();

  const result = await lab.runCommand(node, ['package', 'move', 'web']);

  expect(result).toMatchObject({ code: 0, stderr: '' });
  expect(result.stdout).toContain('web is running on beta');
  expect(lab.now() - startedAt).toBeGreaterThan(9000);
});
