import { expect, test } from 'vitest';
import { addNodeToConfig } from '../../../src/cli/setup/draft.js';
import { draftMonitor } from '../../../src/cli/setup/init-draft.js';
import { notesOnMonitorNode } from '../../../src/cli/setup/monitor-advice.js';
import { forMonitor } from '../../../src/cli/setup/monitor-nets.js';
import type { HostNetworkSurvey } from '../../../src/cli/setup/survey.js';
import { parseCluster } from '../../../src/config/parse.js';

const OPTIONS = { cluster: 'rack', key: '/etc/baton/cluster.key', node: 'host1', pauseCause: null };

const surveyOf = (...addresses: string[]): HostNetworkSurvey => ({
  nets: addresses.map((address, i) => ({
    primary: `eth${i}`,
    standby: [],
    addresses: [{ family: 4, address, prefixLength: 24 }],
    notes: [],
  })),
  notes: [],
});

/** Returns the monitor after each of the hosts has joined, with the notes of the last one. */
function monitorOf(first: HostNetworkSurvey, ...others: HostNetworkSurvey[]) {
  let text = draftMonitor(OPTIONS, forMonitor(first, false).nets);
  for (const [i, survey] of others.entries()) {
    ({ text } = addNodeToConfig(text, parseCluster(text), `host${i + 2}`, forMonitor(survey, false))!);
  }
  const cluster = parseCluster(text);
  const last = { node: `host${others.length + 1}`, survey: others.at(-1) ?? first };
  return { cluster, notes: notesOnMonitorNode({ cluster, ...last, wantsStandby: false, pauseCause: null }) };
}

test('two interfaces in one subnet are both watched on every host', () => {
  const { cluster } = monitorOf(surveyOf('10.77.0.1', '10.77.0.11'), surveyOf('10.77.0.2', '10.77.0.12'));
  expect(cluster.nets).toMatchObject([{ name: 'net1' }, { name: 'net2', heartbeat: 'public' }]);
  expect(cluster.nodes[1]!.nets).toMatchObject([{ net: 'net1' }, { net: 'net2', primary: 'eth1' }]);
});

test('a monitor does not steer a bond', () => {
  const survey = surveyOf('10.77.0.1');
  Object.assign(survey.nets[0]!, { gateway: '10.77.0.254', steering: { bond: 'eth0' } });
  expect(draftMonitor(OPTIONS, survey.nets)).toContain('bondPorts');
  expect(draftMonitor(OPTIONS, forMonitor(survey, true).nets)).not.toContain('bondPorts');
});

test.each([
  { hosts: 1, notes: [] },
  { hosts: 2, notes: [/cannot tell which one has failed/] },
  { hosts: 5, notes: [] },
  { hosts: 6, notes: [/timing: calm/] },
  { hosts: 24, notes: [/timing: calm/] },
  { hosts: 25, notes: [/more than the 24 that baton supports/, /timing: calm/] },
])('host number $hosts gets the notes $notes', ({ hosts, notes }) => {
  const [first, ...others] = Array.from({ length: hosts }, (_, i) => surveyOf(`10.77.0.${i + 1}`));
  expect(monitorOf(first!, ...others).notes).toEqual(notes.map((it): unknown => expect.stringMatching(it)));
});
