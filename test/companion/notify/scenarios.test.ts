/** All that a cluster tells in rehearsed failures: each event once, and by whom. */
import { expect, test } from 'vitest';
import { toldIn } from './told.js';

const FAILOVER = ['beta: package-failed-over beta', 'beta: node-lost alpha'];

test.each<[string, string[]]>([
  // In node-off the node that dies is the coordinator.
  ['node-off', FAILOVER],
  ['split-two-one', [...FAILOVER, 'alpha: no-quorum', 'alpha: no-quorum over', 'beta: node-lost alpha over']],
  ['holder-restarted', ['alpha: node-crashed alpha']],
  ['holder-stopped', ['beta: package-moved beta', 'beta: node-stopped alpha', 'alpha: node-started alpha']],
  ['heartbeat-cut-one', ['alpha: nic-down alpha', 'alpha: nic-down alpha over']],
  // With quorum: none.
  ['solo-net-back', [...FAILOVER, 'beta: no-quorum', 'beta: no-quorum over']],
  // Without packages, and with a restart of batond while the NIC is down.
  [
    'daemon-restarted',
    ['node-started', 'nic-failed-over', 'node-started', 'nic-down', 'nic-switched']
      .map((event) => `alpha: ${event} alpha`)
      .concat('alpha: nic-down alpha over'),
  ],
])('%s', async (scenario, expected) => {
  const told = (await toldIn(scenario, scenario === 'daemon-restarted' ? 8000 : 3000)).filter(({ at }) => at > 2000);
  const words = told.map(({ sender, event, node, state }) =>
    [`${sender}:`, event, node, state === 'over' && state].filter(Boolean).join(' '),
  );
  expect(words).toEqual(expected);
  expect(new Set(told.map(({ id }) => id)).size).toBe(told.length);
  for (const { ends } of told) if (ends !== undefined) expect(told.map(({ id }) => id)).toContain(ends);
});

test('nodes that are all cut from each other each say so, under one id', async () => {
  const told = (await toldIn('split-all', 0)).filter(({ state }) => state === 'raised');
  expect(told.map(({ sender, event }) => `${sender} ${event}`).sort()).toEqual(
    ['alpha', 'beta', 'gamma'].map((node) => `${node} no-quorum`),
  );
  expect(new Set(told.map(({ id }) => id)).size).toBe(1);
});
