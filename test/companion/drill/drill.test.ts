/** One drill in the simulator, and what can come between. */
import { describe, expect, test } from 'vitest';
import { Drill, type DrillOrder } from '../../src/practice/drill.js';
import { ADDRESS, network, NODES, WITH_PROGRAM } from './network.js';
import { SimulatedCluster } from './simulated-cluster.js';

const ORDER: DrillOrder = { package: 'web', by: 'ann', withinMs: 1000, noticeMs: 1000, stayMs: 3000 };

async function begin(order: Partial<DrillOrder> = {}, scenario = network(WITH_PROGRAM)) {
  const cluster = await SimulatedCluster.start(scenario);
  const calledOff = new AbortController();
  const site = cluster.site('gamma');
  const result = new Drill(site, { ...ORDER, ...order }).run(calledOff.signal);
  const arrival = async () => {
    await cluster.until(() => cluster.lab.holder(ADDRESS) === 'beta');
    await cluster.pass(600, false);
  };
  return { cluster, site, calledOff, arrival, end: () => cluster.finish(result) };
}

describe('a drill', () => {
  test('gives the time to the step that took it', async () => {
    const { cluster, end } = await begin({ to: 'gamma' });
    await cluster.lab.inflict({ fault: 'program-slow', node: 'gamma', package: 'web', command: 'start', byMs: 300 });
    const { ok, legs } = await end();
    expect(ok).toBe(true);
    expect(legs.map(({ from, to }) => `${from} ${to}`)).toEqual(['alpha gamma', 'gamma alpha']);
    expect(legs[0]!.steps.filter(({ share }) => share > 0.8)).toMatchObject([{ step: 'start' }]);
    expect(legs[0]!.programs).toMatchObject([{ name: 'program', does: 'start' }]);
    expect(cluster.gaps()).toHaveLength(2);
    for (const [i, gap] of cluster.gaps().entries()) expect(Math.abs(legs[i]!.outageMs - gap)).toBeLessThan(10);
  });

  test('moves nothing if something is locked during its notice', async () => {
    const { cluster, end } = await begin();
    await cluster.until(() => cluster.drills().length > 0);
    await cluster.lab.operate('alpha', 'node lock beta --owner bob --reason disks'.split(' '));
    expect(await end()).toMatchObject({ ok: false, text: 'drill of web skipped: node beta is locked by bob' });
    expect(cluster.lab.holders(ADDRESS)).toEqual(['alpha']);
  });

  test('keeps a second one out, and brings the package home when it is called off', async () => {
    const { cluster, site, calledOff, arrival, end } = await begin({ stayMs: 60_000 });
    await arrival();
    const second = new Drill({ ...cluster.site('gamma'), lives: (pid) => pid === site.pid }, ORDER);
    expect((await cluster.finish(second.run(calledOff.signal))).text).toMatch(/another drill of it is under way/);
    calledOff.abort();
    expect((await end()).text).toMatch(/failed: it was called off; .*web is served by alpha$/);
    expect(cluster.drills().map(({ cause }) => cause)).toEqual(['announced', 'failed']);
  });

  test('fails if the standby dies, and says who serves then', async () => {
    const { cluster, arrival, end } = await begin();
    await arrival();
    await cluster.lab.inflict({ fault: 'power-off', node: 'beta' });
    expect((await end()).text).toMatch(/failed: web did not keep running on beta; .*web is served by alpha$/);
  });

  test.each(['1', '2'] as const)('fails if a start on the standby ends with %s, and leaves it served', async (code) => {
    const { cluster, end } = await begin();
    await cluster.lab.inflict({ fault: 'program-fail', node: 'beta', package: 'web', command: 'start', code });
    expect((await end()).text).toMatch(/failed: the move to beta failed: .*web is served by alpha$/);
    expect((await cluster.lab.status('alpha'))!.packages[0]).toMatchObject({ state: 'running', enabled: true });
  });

  test.each(['fails to start it', 'dies'])('starts a manual package at home if the standby %s', async (what) => {
    const { cluster, arrival, end } = await begin({}, network({ ...WITH_PROGRAM, failover: 'manual' }));
    if (what === 'dies') await arrival().then(() => cluster.lab.inflict({ fault: 'power-off', node: 'beta' }));
    else
      await cluster.lab.inflict({ fault: 'program-fail', node: 'beta', package: 'web', command: 'start', code: '2' });
    expect((await end()).text).toMatch(/failed: .*the drill has started web on alpha; web is served by alpha$/);
  });

  test('does not start what an operator has halted meanwhile', async () => {
    const { cluster, arrival, end } = await begin({}, network({ ...WITH_PROGRAM, failover: 'manual' }));
    await arrival();
    await cluster.lab.operate('alpha', ['package', 'halt', 'web']);
    expect((await end()).text).toMatch(/web is NOT served \(halted\)/);
  });

  test.each(['1', '2'] as const)('goes back if what depends on the package ends with %s there', async (code) => {
    const shop = { nodes: NODES, dependsOn: ['web'], exclusive: false, resources: [{ script: '/lab/shop' }] };
    const packages = { web: { nodes: NODES, ...WITH_PROGRAM }, shop };
    const { cluster, end } = await begin({}, network({}, { packages }));
    await cluster.lab.inflict({ fault: 'program-fail', node: 'beta', package: 'shop', command: 'start', code });
    expect((await end()).text).toMatch(/failed: .*web is served by alpha; shop is served by alpha$/);
    expect((await cluster.lab.status('alpha'))!.packages).toMatchObject([{ enabled: true }, { enabled: true }]);
  });

  test('moves nothing unless the files have been copied', async () => {
    const { cluster, site, end } = await begin();
    site.copy = ({ to, dryRun }) => Promise.resolve(dryRun ? null : `${to} is not up to date`);
    expect((await end()).text).toBe('drill of web skipped: beta is not up to date');
    expect(cluster.gaps()).toEqual([]);
  });

  test('is refused with the reason, and a dry run notes nothing', async () => {
    const cluster = await SimulatedCluster.start(network());
    const dryRun = async (order: object = {}) =>
      (await cluster.finish(new Drill(cluster.site('alpha'), { ...ORDER, ...order }).dryRun())).text;
    const operate = (words: string) => cluster.lab.operate('alpha', words.split(' '));
    expect(await dryRun()).toMatch(/^would be done: web goes from alpha to beta and back/);
    expect(await dryRun({ to: 'alpha' })).toMatch(/runs on alpha already/);
    expect(await dryRun({ to: 'delta' })).toMatch(/there is no node delta/);
    for (const node of NODES.slice(1)) await operate(`node halt ${node}`);
    expect(await dryRun()).toMatch(/no standby is ready: .*beta/);
    await operate('node run beta');
    await cluster.lab.inflict({ fault: 'cut', at: { node: 'beta', nic: 'eth1' } });
    await cluster.lab.inflict({ fault: 'power-off', node: 'gamma' });
    await cluster.pass(3000, false);
    expect(await dryRun()).toMatch(/alarm node-lost: gamma .*eth1 of beta is down/);
    await operate('package halt web');
    expect(await dryRun()).toBe('no drill of web: web does not run');
    expect(cluster.drills()).toEqual([]);
  });
});
