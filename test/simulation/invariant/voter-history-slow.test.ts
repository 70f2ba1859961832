/** Tests which nodes must recover without an operator after a history of faults and commands. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { buildClusterFromSpec, type StrategyClusterSpec } from '../../../src/simulation/explorer/aim/fixture.js';
import { buildClusterFacts } from '../../kit/simulator.js';

const TIMING = { poll: '1s', heartbeat: '120ms', nodeTimeout: '600ms', margin: '30ms' };
const THREE = { nodes: 3 };
const SURRENDER = { nodes: 2, arbiter: 'etcd' } as const;
const KEEP = { ...SURRENDER, quorum: { onArbiterLoss: 'keep' } };
/** A wait that is long enough for any change of the voters. */
const SETTLE = 6000;
const LOAN = ['power-off gamma', 1000, 'baton node halt beta', 500, 'stop beta', 500];

/** A step is a time to wait, a fault, a fault to heal, or a command on alpha. */
type Step = number | string;

async function mustRecover(spec: StrategyClusterSpec, steps: Step[], survivors: string): Promise<boolean> {
  const { scenario, nodes } = buildClusterFromSpec('history', { ...spec, timing: TIMING });
  const { lab, voterHistory } = await buildClusterFacts(scenario, { seed: 1 });
  for (const name of nodes) await lab.startDaemon(name);
  for (const step of [1000, ...steps]) {
    if (typeof step === 'number') await lab.runUntil(lab.now() + step);
    else if (step.startsWith('baton ')) lab.startCommand('alpha', step.split(' ').slice(1));
    else if (step.startsWith('heal ')) await lab.clearFault(parseFault(step.slice('heal '.length)));
    else await lab.injectFault(parseFault(step));
  }
  const names = survivors.split(' ');
  const hasArbiter = names.includes('arbiter');
  return voterHistory.mustRecover(
    names.filter((name) => name !== 'arbiter'),
    { hasArbiter },
  );
}

test.each<[string, StrategyClusterSpec, Step[], string, boolean]>([
  ['the site has shut down', THREE, ['stop gamma', 1000, 'stop beta', 1000, 'stop alpha', 500], 'beta gamma', true],
  ['it is a minority', THREE, [], 'alpha', false],
  ['a halted node has lent its vote', THREE, LOAN, 'beta gamma', false],
  ['the lender has returned', THREE, [...LOAN, 'heal stop beta', SETTLE], 'beta gamma', true],
  ['the other node was the last', SURRENDER, ['power-off beta', SETTLE], 'beta arbiter', true],
  ['the other node was the last, with `keep`', KEEP, ['power-off beta', SETTLE], 'beta arbiter', false],
  ['it is the last node, with `keep`', KEEP, ['power-off beta', SETTLE, 'kill alpha', 200], 'alpha', true],
  ['it is the last node and has booted', KEEP, ['power-off beta', SETTLE, 'power-off alpha', 200], 'alpha', false],
  ['all nodes lost power at once', KEEP, ['power-off beta', 'power-off alpha', SETTLE], 'beta arbiter', true],
  ['the voters have shrunk', { nodes: 5 }, ['kill delta', 'kill epsilon', SETTLE], 'alpha beta', true],
  [
    'the voters have shrunk to others',
    { nodes: 5 },
    ['kill delta', 'kill epsilon', 2000],
    'gamma delta epsilon',
    false,
  ],
  ['one has lost its state', THREE, ['disk-lost beta', 'kill gamma', 'restart beta', 1000], 'beta gamma', false],
  ['it was forced', THREE, ['power-off beta', 'power-off gamma', 2000, 'baton cluster run --force'], 'alpha', true],
])('L5: whether a set of voters must recover if %s', async (_, spec, steps, survivors, expected) => {
  expect(await mustRecover(spec, steps, survivors)).toBe(expected);
});
