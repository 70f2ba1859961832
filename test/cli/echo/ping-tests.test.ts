import { describe, expect, test } from 'vitest';
import { planPingTests, type PingTestResult, type PingTestOptions } from '../../../src/cli/echo/ping-tests.js';
import { pingTestText } from '../../../src/cli/output/ping-test-text.js';
import { parseCluster } from '../../../src/config/parse.js';
import { parseHostNics } from '../../../src/host/host.js';
import { noColors } from '../../../src/render/text/colors.js';

const cluster = parseCluster(`
cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { targets: [10.77.0.254] }
  private1: { heartbeat: private }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: 10.77.0.1/24 }, private1: { primary: hb0, address: 10.78.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }, private1: { primary: hb0, address: 10.78.0.2/24 } }
quorum: none
`);
const alpha = cluster.nodes[0]!;

const nic = (ifname: string, ifindex: number, mtu: number, local?: string): object => ({
  ifname,
  ifindex,
  mtu,
  addr_info: local === undefined ? [] : [{ family: 'inet', local, prefixlen: 24, scope: 'global' }],
});
const host = parseHostNics([nic('eth0', 2, 1500, '10.77.0.1'), nic('eth1', 3, 1500), nic('hb0', 4, 9000, '10.78.0.1')]);

const plan = (wanted: Partial<PingTestOptions> = {}, on = host, carriers = {}): string[] =>
  planPingTests(cluster, alpha, on, carriers, { count: 3, ...wanted }).map(
    (it) => `${it.net} ${it.nic} ${it.to} ${it.kind} ${it.largeBytes}`,
  );

describe('the probe plan of baton test', () => {
  test('baton test pings the targets and the other nodes with packets that fill the MTU', () => {
    expect(plan()).toEqual([
      'public eth0 10.77.0.254 target 1500',
      'public eth0 10.77.0.2 node 1500',
      'private1 hb0 10.78.0.2 node 9000',
    ]);
    expect(plan({ nic: 'hb0', size: 4000 })).toEqual(['private1 hb0 10.78.0.2 node 4000']);
    expect(plan({ net: 'private1' }, [])).toEqual(['private1 hb0 10.78.0.2 node 1500']);
  });

  test('baton test pings from the active NIC, as reported by the daemon or else found on the host', () => {
    expect(plan({ net: 'public' }, host, { public: 'eth1' })[0]).toBe('public eth1 10.77.0.254 target 1500');
    const switched = parseHostNics([nic('eth0', 2, 1500), nic('eth1', 3, 1500, '10.77.0.1')]);
    expect(plan({ nic: 'eth1' }, switched)[0]).toBe('public eth1 10.77.0.254 target 1500');
  });

  test.each<[Partial<PingTestOptions>, RegExp]>([
    [{ nic: 'eth7' }, /^unknown interface of alpha "eth7"/],
    [
      { nic: 'eth1' },
      /^eth1 has no address to ping from, because network public is using eth0.* baton link switch --net public --to eth1$/,
    ],
    [{ size: 9000 }, /^--size 9000 exceeds the MTU of eth0 \(network public\), which is 1500 bytes/],
  ])('baton test rejects the options %j', (wanted, why) => {
    expect(() => plan(wanted)).toThrow(why);
  });
});

test('a path that passes only small packets is marked in the table and explained below it', () => {
  const tried = (more: Partial<PingTestResult>): PingTestResult => ({
    net: 'public',
    nic: 'eth0',
    to: '10.77.0.2',
    kind: 'node',
    count: 3,
    largeBytes: 1500,
    answers: true,
    largeAnswers: true,
    received: 3,
    meanMs: 0.25,
    ...more,
  });
  const silent = { answers: false, largeAnswers: false, received: 0, meanMs: null };
  const untried = { ...silent, answers: null, largeAnswers: null };
  const rows = [{}, { received: 2 }, { largeAnswers: false }, silent, untried].map(tried);
  const lines = pingTestText(rows, noColors);
  expect(lines.slice(1, 6).map((line) => line.slice(line.indexOf('node') + 4).trim())).toEqual([
    expect.stringMatching(/^answers +0\.25 ms$/),
    expect.stringMatching(/^answers 2 of 3 +0\.25 ms$/),
    expect.stringMatching(/^small packets only +0\.25 ms$/),
    'no reply',
    'not tried',
  ]);
  expect(lines.slice(6)).toEqual([expect.stringMatching(/^Packets of 1500 bytes sent from eth0 get no reply/)]);
  expect(pingTestText(rows.slice(0, 2), noColors)).toHaveLength(3);
});
