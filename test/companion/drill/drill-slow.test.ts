/** Tests a single live drill in the simulator, and the events that can interfere with it. */

import { describe, expect, test } from 'vitest';
import { LiveFailoverDrill, type DrillOptions } from '../../../src/companion/drill/drill.js';
import { WEB_ADDRESS, makeDrillScenario, NODES, PACKAGE_WITH_PROGRAM } from './network.js';
import { SimulatedCluster } from './simulated-cluster.js';

const ORDER: DrillOptions = { package: 'web', by: 'ann', withinMs: 1000, noticeMs: 1000, stayMs: 3000 };

async function begin(order: Partial<DrillOptions> = {}, scenario = makeDrillScenario(PACKAGE_WITH_PROGRAM)) {
  const cluster = await SimulatedCluster.start(scenario);
  const calledOff = new AbortController();
  const site = cluster.site('gamma');
  const result = new LiveFailoverDrill(site, { ...ORDER, ...order }).run(calledOff.signal);
  const arrival = async () => {
    await cluster.until(() => cluster.lab.currentOwner(WEB_ADDRESS) === 'beta');
    await cluster.pass(600, false);
  };
  return { cluster, site, calledOff, arrival, end: () => cluster.finish(result) };
}

describe('a live drill', () => {
  test('a failover drill attributes the downtime to the step that caused it', async () => {
    const { cluster, end } = await begin({ to: 'gamma' });
    await cluster.lab.injectFault({
      fault: 'program-slow',
      node: 'gamma',
      package: 'web',
      command: 'start',
      byMs: 300,
    });
    const { ok, legs } = await end();
    expect(ok).toBe(true);
    expect(legs.map(({ from, to }) => `${from} ${to}`)).toEqual(['alpha gamma', 'gamma alpha']);
    expect(legs[0]!.steps.filter(({ share }) => share > 0.8)).toMatchObject([{ step: 'start' }]);
    expect(legs[0]!.programs).toMatchObject([{ name: 'program', does: 'start' }]);
    expect(cluster.gaps()).toHaveLength(2);
    for (const [i, gap] of cluster.gaps().entries()) expect(Math.abs(legs[i]!.outageMs - gap)).toBeLessThan(10);
  });

  test("a failover drill is skipped if an operator locks a node between the drill's announcement and its start", async () => {
    const { cluster, end } = await begin();
    await cluster.until(() => cluster.drills().length > 0);
    await cluster.lab.runCommand('alpha', 'node lock beta --owner bob --reason disks'.split(' '));
    expect(await end()).toMatchObject({ ok: false, text: 'drill of web skipped: node beta is locked by bob' });
    expect(cluster.lab.allOwners(WEB_ADDRESS)).toEqual(['alpha']);
  });

  test('a running failover drill blocks a second one, and moves the package back when it is canceled', async () => {
    const { cluster, site, calledOff, arrival, end } = await begin({ stayMs: 60_000 });
    await arrival();
    const second = new LiveFailoverDrill({ ...cluster.site('gamma'), lives: (pid) => pid === site.pid }, ORDER);
    expect((await cluster.finish(second.run(calledOff.signal))).text).toMatch(
      /another drill of this package is in progress/,
    );
    calledOff.abort();
    expect((await end()).text).toMatch(/failed: the drill was canceled; .*web is running on alpha$/);
    expect(cluster.drills().map(({ cause }) => cause)).toEqual(['announced', 'failed']);
  });

  test('a drill fails if the standby dies, and reports which node serves the package afterwards', async () => {
    const { cluster, arrival, end } = await begin();
    await arrival();
    await cluster.lab.injectFault({ fault: 'power-off', node: 'beta' });
    expect((await end()).text).toMatch(/failed: web did not keep running on beta; .*web is running on alpha$/);
  });

  test.each(['1', '2'] as const)(
    'a drill fails but leaves the package running if the start command on the standby exits with %s',
    async (code) => {
      const { cluster, end } = await begin();
      await cluster.lab.injectFault({ fault: 'program-fail', node: 'beta', package: 'web', command: 'start', code });
      expect((await end()).text).toMatch(/failed: the move to beta failed: .*web is running on alpha$/);
      expect((await cluster.lab.status('alpha'))!.packages[0]).toMatchObject({ state: 'running', enabled: true });
    },
  );

  test.each(['fails to start it', 'dies'])(
    'a drill restarts a manual-failover package on its original node if the standby %s',
    async (what) => {
      const { cluster, arrival, end } = await begin(
        {},
        makeDrillScenario({ ...PACKAGE_WITH_PROGRAM, failover: 'manual' }),
      );
      if (what === 'dies') {
        await arrival().then(() => cluster.lab.injectFault({ fault: 'power-off', node: 'beta' }));
      } else {
        await cluster.lab.injectFault({
          fault: 'program-fail',
          node: 'beta',
          package: 'web',
          command: 'start',
          code: '2',
        });
      }
      expect((await end()).text).toMatch(/failed: .*the drill started web on alpha; web is running on alpha$/);
    },
  );

  test('a drill does not start a package that an operator stopped in the meantime', async () => {
    const { cluster, arrival, end } = await begin(
      {},
      makeDrillScenario({ ...PACKAGE_WITH_PROGRAM, failover: 'manual' }),
    );
    await arrival();
    await cluster.lab.runCommand('alpha', ['package', 'halt', 'web']);
    expect((await end()).text).toMatch(/web is DOWN \(halted\)/);
  });

  test.each(['1', '2'] as const)(
    'a drill moves the package back if a dependent package exits with %s when it starts on the standby',
    async (code) => {
      const shop = { nodes: NODES, dependsOn: ['web'], exclusive: false, resources: [{ script: '/lab/shop' }] };
      const packages = { web: { nodes: NODES, ...PACKAGE_WITH_PROGRAM }, shop };
      const { cluster, end } = await begin({}, makeDrillScenario({}, { packages }));
      await cluster.lab.injectFault({ fault: 'program-fail', node: 'beta', package: 'shop', command: 'start', code });
      expect((await end()).text).toMatch(/failed: .*web is running on alpha; shop is running on alpha$/);
      expect((await cluster.lab.status('alpha'))!.packages).toMatchObject([{ enabled: true }, { enabled: true }]);
    },
  );

  test('a drill is skipped if the files of the package have not been copied to the standby', async () => {
    const { cluster, site, end } = await begin();
    site.copy = ({ to, dryRun }) => Promise.resolve(dryRun ? null : `${to} is not up to date`);
    expect((await end()).text).toBe('drill of web skipped: beta is not up to date');
    expect(cluster.gaps()).toEqual([]);
  });

  test('a dry run explains why a drill would be refused, and writes nothing to the event log', async () => {
    const cluster = await SimulatedCluster.start(makeDrillScenario());
    const dryRun = async (order: object = {}) =>
      (await cluster.finish(new LiveFailoverDrill(cluster.site('alpha'), { ...ORDER, ...order }).dryRun())).text;
    const operate = (words: string) => cluster.lab.runCommand('alpha', words.split(' '));
    expect(await dryRun()).toMatch(/^dry run: web would move from alpha to beta and back/);
    expect(await dryRun({ to: 'alpha' })).toMatch(/is already running on alpha/);
    expect(await dryRun({ to: 'delta' })).toMatch(/there is no node named delta/);
    for (const node of NODES.slice(1)) await operate(`node halt ${node}`);
    expect(await dryRun()).toMatch(/no standby is ready: .*beta/);
    await operate('node run beta');
    await cluster.lab.injectFault({ fault: 'cut', at: { node: 'beta', nic: 'eth1' } });
    await cluster.lab.injectFault({ fault: 'power-off', node: 'gamma' });
    await cluster.pass(3000, false);
    expect(await dryRun()).toMatch(/alarm "node-lost" is active: .*gamma .*interface eth1 on beta is down/);
    await operate('package halt web');
    expect(await dryRun()).toBe('a drill of web would be skipped: web is not running');
    expect(cluster.drills()).toEqual([]);
  });
});
