/** Checks that the uptime report, drills and the status count no outage for a relayed move, unless the relay fails. */

import { expect, test } from 'vitest';
import { LiveFailoverDrill } from '../../src/companion/drill/drill.js';
import { serviceStates } from '../../src/render/alarm/service-state.js';
import { makeDrillScenario, NODES, PACKAGE_WITH_PROGRAM, WEB_ADDRESS } from '../companion/drill/network.js';
import { SimulatedCluster } from '../companion/drill/simulated-cluster.js';

/** Starts a cluster whose client keeps three connections open, so that a drain lasts until its deadline. */
function startCluster(web: object): Promise<SimulatedCluster> {
  const scenario = makeDrillScenario(web);
  scenario.topology.clients['client']!.sessions = [{ to: WEB_ADDRESS, count: 3, every: 100 }];
  return SimulatedCluster.start(scenario);
}

const SLOW_START = { fault: 'program-slow', node: 'beta', package: 'web', command: 'start', byMs: 1000 } as const;

test.each([
  ['only an address', {}],
  ['a drain', { drain: '2s' }],
])('a drill of a package with %s measures no downtime, and no node reports an outage', async (_, web) => {
  const cluster = await startCluster(web);
  const options = { package: 'web', to: 'beta', by: 'ann', withinMs: 1000, noticeMs: 0, stayMs: 500 };
  const drill = new LiveFailoverDrill(cluster.site('gamma'), options).run(new AbortController().signal);
  expect(await cluster.finish(drill)).toMatchObject({ verdict: 'passed', legs: [{ outageMs: 0 }, { outageMs: 0 }] });
  await cluster.pass(2500, false);
  expect(cluster.gaps()).toEqual([]);
  for (const node of NODES) {
    expect(cluster.report(node).packages[0]).toMatchObject({
      outages: [],
      moves: [
        { from: 'alpha', to: 'beta' },
        { from: 'beta', to: 'alpha' },
      ],
    });
  }
});

test('a drained package counts as up while its programs start on the destination node', async () => {
  const cluster = await startCluster({ ...PACKAGE_WITH_PROGRAM, drain: '1s' });
  await cluster.lab.injectFault(SLOW_START);
  cluster.lab.startCommand('alpha', 'package move web --to beta'.split(' '));
  await cluster.pass(600, false);
  expect(cluster.lab.currentOwner(WEB_ADDRESS)).toBe('alpha');
  for (const node of NODES) expect(serviceStates((await cluster.lab.status(node))!)).toMatchObject([{ state: 'up' }]);
  await cluster.pass(2500, false);
  for (const node of NODES) {
    expect(cluster.report(node).packages[0]).toMatchObject({ outages: [], moves: [{ to: 'beta' }] });
  }
});

test('an outage is reported if the source node dies before the destination node is ready', async () => {
  const cluster = await startCluster({ ...PACKAGE_WITH_PROGRAM, drain: '1s' });
  await cluster.lab.injectFault(SLOW_START);
  cluster.lab.startCommand('beta', 'package move web --to beta'.split(' '));
  await cluster.pass(300, false);
  await cluster.lab.injectFault({ fault: 'power-off', node: 'alpha' });
  await cluster.pass(4000, false);
  expect(cluster.gaps()).toHaveLength(1);
  expect(cluster.report('gamma').packages[0]!.outMs).toBeGreaterThan(cluster.gaps()[0]! - 30);
});
