import { expect, test } from 'vitest';
import { pingTargetsOf } from '../../../src/base/configured/routed.js';
import { addNodeToConfig } from '../../../src/cli/setup/draft.js';
import { draftMonitor } from '../../../src/cli/setup/init-draft.js';
import { forMonitor } from '../../../src/cli/setup/monitor-nets.js';
import { addRoutedNodeToConfig, adviseOnRoutedJoin, assertMayJoinRouted } from '../../../src/cli/setup/routed-join.js';
import type { HostNetworkSurvey } from '../../../src/cli/setup/survey.js';
import { parseCluster } from '../../../src/config/parse.js';

/** The first address is on the interface with the default route. */
function host(addresses: string[], standby: string[] = []): HostNetworkSurvey {
  const nets = addresses.map((address, i) => ({
    primary: `eth${i}`,
    standby: i === 0 ? standby : [],
    addresses: [{ family: 4 as const, address, prefixLength: 24 }],
    ...(i === 0 && { isUplink: true, gateway: address.replace(/\d+$/, '254') }),
    notes: [],
  }));
  return forMonitor({ nets, notes: [] }, true);
}

const monitorOn = (survey: HostNetworkSurvey): string =>
  draftMonitor({ cluster: 'rack', key: '/k', node: 'alpha', pauseCause: null }, survey.nets);

const ALPHA = monitorOn(host(['10.77.0.1', '10.81.0.1']));

const joinRouted = (text: string, survey: HostNetworkSurvey, net: string): string =>
  addRoutedNodeToConfig(text, parseCluster(text), 'beta', survey, new Map(), net)!.text;

test.each([
  { why: 'one data subnet is new', beta: ['10.77.0.2', '10.82.0.2'], net: 'net2', nic: 'eth1', routed: ['net2'] },
  { why: 'the uplink joins the uplinks', beta: ['10.78.0.2', '10.82.0.2'], net: 'net1', nic: 'eth0', routed: ['net1'] },
  {
    why: 'the data interface joins the data network',
    beta: ['10.78.0.2', '10.82.0.2'],
    net: 'net2',
    nic: 'eth1',
    routed: ['net2'],
  },
  {
    why: 'a needless flag does not adopt another interface',
    beta: ['10.77.0.2', '10.82.0.2'],
    net: 'net1',
    nic: 'eth0',
    routed: [],
  },
])('--routed $net: $why', ({ beta, net, nic, routed }) => {
  const { nets, nodes } = parseCluster(joinRouted(ALPHA, host(beta), net));
  expect(nets.filter((it) => it.routed).map(({ name }) => name)).toEqual(routed);
  expect(nodes[1]!.nets.find((it) => it.net === net)?.primary).toBe(nic);
});

test('each host pings its own router, and a second host of a subnet needs no flag and gets no standby', () => {
  const text = joinRouted(ALPHA, host(['10.78.0.2']), 'net1');
  const cluster = parseCluster(addNodeToConfig(text, parseCluster(text), 'gamma', host(['10.78.0.3'], ['eth9']))!.text);
  const targets = cluster.nodes.map(({ name }) => pingTargetsOf(cluster, name, 'net1').map(({ address }) => address));
  expect(targets).toEqual([['10.77.0.254'], ['10.78.0.254'], ['10.78.0.254']]);
  expect(cluster.nodes[2]!.nets).toMatchObject([{ net: 'net1', standby: [] }]);
  expect(addNodeToConfig(text, parseCluster(text), 'delta', host(['10.79.0.4']))).toBeNull();
});

test('the refusal names the cost only while the network is not routed', () => {
  expect(adviseOnRoutedJoin(parseCluster(ALPHA))).toMatch(/--routed net1.*net2 \(10\.81\.0\.0\/24\)[^]*baton test$/);
  expect(adviseOnRoutedJoin(parseCluster(joinRouted(ALPHA, host(['10.78.0.2']), 'net1')))).not.toContain('MTU');
});

test('--routed refuses what it cannot do', () => {
  const withStandby = monitorOn(host(['10.77.0.1'], ['eth9']));
  expect(() => joinRouted(withStandby, host(['10.78.0.2']), 'net1')).toThrow('Remove those of alpha');
  expect(() => joinRouted(ALPHA, host(['10.77.0.2', '10.82.0.2', '10.83.0.2']), 'net2')).toThrow('--interface');
  const cluster = parseCluster(joinRouted(ALPHA, host(['10.78.0.2']), 'net1'));
  expect(() => assertMayJoinRouted(cluster, 'gamma', 'net7')).toThrow('no network net7');
  expect(() => assertMayJoinRouted(cluster, 'beta', 'net2')).toThrow('already joined');
  expect(() => assertMayJoinRouted(cluster, 'beta', 'net1')).not.toThrow();
});
