import { expect, test } from 'vitest';
import { isHostRouteOfVirtualIp, metricOfEpoch } from '../../../../src/base/configured/routed.js';
import { IFA_F_NOPREFIXROUTE } from '../../../../src/core/takeover/nic-config/identity.js';
import { FLOATING_V4, FLOATING_V6, FloatingBench } from './floating-bench.js';

function serving(revision: number): FloatingBench {
  const bench = new FloatingBench({ routed: true }).start();
  bench.peers = ['beta'];
  bench.grant({ web: revision });
  return bench;
}

/** Returns the metrics of both virtual IPs, followed by those of all host routes. */
function metrics({ kernel }: FloatingBench): (number | undefined)[] {
  const addresses = kernel.nics['eth0']!.addresses.filter(({ local }) => [FLOATING_V4, FLOATING_V6].includes(local));
  return [...addresses, ...kernel.routes.filter(isHostRouteOfVirtualIp)].map(({ metric }) => metric);
}

const metricsOf = (revision: number): number[] => Array<number>(4).fill(metricOfEpoch({ term: 1, revision }));
const removals = ({ orders }: FloatingBench): string[] => orders.filter((order) => order.startsWith('delete-address'));

test.each([
  ['a later revision', [1, 5], [1, 6]],
  ['a later term', [1, 5], [2, 6]],
  ['a forced start, which resets the revision', [7, 4_000_000], [1007, 1]],
] as const)('%s has a lower metric', (_, first, second) => {
  const [earlier, later] = [first, second].map(([term, revision]) => metricOfEpoch({ term, revision }));
  expect(later).toBeLessThan(earlier!);
});

test('the metric is never 0, which the kernel takes for no metric', () => {
  const around = [1_999_999_999, 2_000_000_000].map((revision) => metricOfEpoch({ term: 0, revision }));
  expect(around).toEqual([1, 2_000_000_000]);
});

test("a virtual IP and its host route have the epoch's metric while the package runs, and nothing is announced", () => {
  const bench = serving(5);
  bench.pass(65_000);
  expect(bench.job().state).toBe('running');
  expect(metrics(bench)).toEqual(metricsOf(5));
  expect([...bench.frames, ...bench.probes, ...bench.sentToPeers, ...Object.keys(bench.state.alarms)]).toEqual([]);
  bench.orders.length = 0;
  bench.halt();
  expect(metrics(bench)).toEqual([]);
  const steps = bench.orders.map((order) => order.split(' ')[0]).filter((does) => does !== 'gate');
  expect(steps).toEqual(['delete-route', 'delete-route', 'delete-address', 'delete-address']);
});

test('a restarted daemon keeps the addresses of the same epoch, and adds them again for a later one', () => {
  const bench = serving(5);
  bench.start().grant({ web: 5 });
  expect(removals(bench)).toEqual([]);
  bench.start().grant({ web: 9 });
  expect(removals(bench)).toHaveLength(2);
  expect(metrics(bench)).toEqual(metricsOf(9));
  expect(bench.job().state).toBe('running');
});

test('a running package that gets a new epoch changes its metrics without removing an address', () => {
  const bench = serving(5);
  bench.grant({ web: 9 });
  bench.pass(1000);
  expect(removals(bench)).toEqual([]);
  expect(metrics(bench)).toEqual(metricsOf(9));
});

test('host routes that another program removes are restored, with an alarm while that fails', () => {
  const bench = serving(5);
  bench.refuses = (step) => step.do === 'replace-route';
  bench.kernel.routes = bench.kernel.routes.filter((route) => !isHostRouteOfVirtualIp(route));
  bench.observe();
  bench.pass(3000);
  expect(bench.orders.length).toBeLessThan(50);
  expect(Object.keys(bench.state.alarms)).toEqual(['host routes']);
  bench.refuses = () => false;
  bench.pass(12_000);
  expect(metrics(bench)).toEqual(metricsOf(5));
  expect(bench.state.alarms).toEqual({});
});

test("a virtual IP from the node's own subnet lacks noprefixroute, which would hide it from FRR 10", () => {
  const flagsOf = ({ kernel }: FloatingBench): number[] =>
    kernel.nics['eth0']!.addresses.filter(({ local }) => [FLOATING_V4, FLOATING_V6].includes(local)).map(
      ({ flags }) => flags & IFA_F_NOPREFIXROUTE,
    );
  expect(flagsOf(serving(5))).toEqual([0, 0]);
});
