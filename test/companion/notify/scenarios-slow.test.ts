/** Tests which notifications a cluster sends in simulated failures: each event must be sent once, by the expected node. */

import { expect, test } from 'vitest';
import { notificationsInScenario } from './simulated-delivery.js';

const FAILOVER = ['beta: package-failed-over beta', 'beta: node-lost alpha'];

test.each<[string, string[]]>([
  // In node-off, the node that dies is the coordinator.
  ['node-off', FAILOVER],
  ['split-two-one', [...FAILOVER, 'alpha: no-quorum', 'alpha: no-quorum over', 'beta: node-lost alpha over']],
  ['holder-restarted', ['alpha: node-crashed alpha']],
  [
    'holder-stopped',
    [
      'beta: package-moved beta',
      'beta: node-stopped alpha',
      'alpha: node-started alpha',
      'beta: node-stopped alpha over',
    ],
  ],
  ['heartbeat-cut-one', ['alpha: nic-down alpha', 'alpha: nic-down alpha over']],
  // This scenario uses `quorum: none`.
  [
    'solo-net-back',
    [...FAILOVER, 'beta: nic-down beta', 'beta: no-quorum', 'beta: nic-down beta over', 'beta: no-quorum over'],
  ],
  // This scenario has no packages, and batond restarts while the NIC is down.
  [
    'daemon-restarted',
    ['node-started', 'nic-failed-over', 'node-started', 'nic-down', 'nic-switched']
      .map((event) => `alpha: ${event} alpha`)
      .concat('alpha: nic-down alpha over'),
  ],
])('in scenario %s, each event is notified once by the expected node', async (scenario, expected) => {
  const sent = (await notificationsInScenario(scenario, scenario === 'daemon-restarted' ? 8000 : 3000)).filter(
    ({ at }) => at > 2000,
  );
  const words = sent.map(({ sender, event, node, state }) =>
    [`${sender}:`, event, node, state === 'over' && state].filter(Boolean).join(' '),
  );
  expect(words).toEqual(expected);
  expect(new Set(sent.map(({ id }) => id)).size).toBe(sent.length);
  for (const { ends } of sent) if (ends !== undefined) expect(sent.map(({ id }) => id)).toContain(ends);
});

test('nodes that are all partitioned from each other each report no-quorum under the same ID', async () => {
  const sent = (await notificationsInScenario('split-all', 0)).filter(({ state }) => state === 'raised');
  expect(sent.map(({ sender, event }) => `${sender} ${event}`).sort()).toEqual(
    ['alpha', 'beta', 'gamma'].map((node) => `${node} no-quorum`),
  );
  expect(new Set(sent.map(({ id }) => id)).size).toBe(1);
});

test('a node reports the change of its active port, the failure of the old one, and its repair', async () => {
  const sent = await notificationsInScenario('bond-uplink-lost', 8000);
  const own = sent.filter(({ sender, at }) => sender === 'alpha' && at > 3000);
  expect(own.map(({ event, state }) => (state === 'over' ? `${event} over` : event))).toEqual([
    'port-steered',
    'port-down',
    'port-down over',
  ]);
});
