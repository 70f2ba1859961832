/** Tests `whenMoved` listeners in a simulated cluster, where `web` runs on alpha and `cache` depends on it. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import { plainNetwork } from '../../../bench/network.js';
import { buildLab } from '../../../kit/simulator.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESSES = { web: '10.77.0.100', cache: '10.77.0.101' };
type Name = keyof typeof ADDRESSES;

const PROGRAM = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: '/srv' }, every: '500ms' } };
const WITH_PROGRAM = { resources: [PROGRAM, { address: ADDRESSES.cache, net: 'public' }] };

async function startCluster({ web, cache }: Partial<Record<Name, object>> = {}, seed = 1) {
  const of = (name: Name) => ({ nodes: ['alpha', 'beta'], resources: [{ address: ADDRESSES[name], net: 'public' }] });
  const packages = { web: { ...of('web'), ...web }, cache: { ...of('cache'), dependsOn: ['web'], ...cache } };
  const takesMs = new Map<string, number>();
  const told: string[] = [];
  const daemon = (node: string) => lab.network.daemons.get(node)!;
  const pass = (ms: number) => lab.runUntil(lab.now() + ms);
  const lab: SimulatorLab = await buildLab(plainNetwork(NODES, [], { packages }), {
    seed,
    stepped(node, _input, actions) {
      for (const action of actions) {
        if (action.kind !== 'tell-listeners') continue;
        const { news } = action;
        const record = (what: string) =>
          told.push(
            `${node}: ${action.package} ${what}, held by ${lab.currentOwner(ADDRESSES[action.package as Name])}`,
          );
        if (news.is === 'over') {
          record(news.done ? `is on ${news.to}` : 'stays');
        } else {
          record(`${news.order} to ${news.to}`);
          const ms = takesMs.get(`${node} ${action.package}`) ?? 0;
          if (ms === Infinity) continue;
          lab.network.sim.clock.after(ms, () => {
            record('ready');
            daemon(node).handleMainThreadInput({ kind: 'listeners-ready', warning: news.warning, lateMs: null });
          });
        }
      }
    },
  });
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  await pass(4000);
  return {
    lab,
    told,
    pass,
    holders: () => Object.values(ADDRESSES).map((address) => lab.currentOwner(address)),
    strike: (fault: string) => lab.injectFault(parseFault(fault)),
    coordinator: async () => (await lab.status('gamma'))!.membership!.coordinator!,
    listen: async (node: string, name: Name, ms: number, withinMs = 30_000) => {
      takesMs.set(`${node} ${name}`, ms);
      daemon(node).handleMainThreadInput({ kind: 'listeners-changed', packages: { [name]: withinMs } });
      await pass(10);
    },
  };
}

const expectedNotices = (node: string, name: Name, order: string, from = 'alpha', to = 'beta') => [
  `${node}: ${name} ${order} to ${to}, held by ${from}`,
  `${node}: ${name} ready, held by ${from}`,
  `${node}: ${name} is on ${to}, held by ${to}`,
];

test.each([
  ['alpha', 'gamma', 'package move web', 'package-move'],
  ['beta', 'gamma', 'package move web', 'package-move'],
  ['gamma', 'gamma', 'package move web', 'package-move'],
  ['alpha', 'beta', 'takeover alpha', 'takeover'],
  ['beta', 'alpha', 'surrender', 'surrender'],
  ['gamma', 'beta', 'node halt alpha', 'node-halt'],
])(
  'a planned move waits for an application on %s that subscribed to move notices when %s receives the command "%s"',
  async (listener, asked, command, order) => {
    const { lab, told, pass, listen, holders } = await startCluster();
    await listen(listener, 'web', 700);
    expect((await lab.runCommand(asked, command.split(' '))).code).toBe(0);
    await pass(3000);
    expect([told, holders()]).toEqual([expectedNotices(listener, 'web', order), ['beta', 'beta']]);
  },
);

test('a dependency group waits for the slowest listener of any of its packages before it moves', async () => {
  const { lab, told, pass, listen, holders } = await startCluster();
  await listen('gamma', 'web', 900);
  await listen('beta', 'cache', 100);
  lab.startCommand('alpha', ['package', 'move', 'web']);
  await pass(850);
  expect(holders()).toEqual(['alpha', 'alpha']);
  await pass(3000);
  expect(told.filter((line) => line.includes('cache'))).toEqual(expectedNotices('beta', 'cache', 'package-move'));
});

test(
  'a failback waits for applications that subscribed to move notices, but a failover does not',
  { tags: 'release' },
  async () => {
    const { lab, told, pass, listen, strike, holders } = await startCluster({ web: { failback: 'automatic' } });
    await listen('gamma', 'web', 700);
    await strike('power-off alpha');
    await pass(4000);
    expect([told, holders()]).toEqual([[], ['beta', 'beta']]);
    await lab.clearFault(parseFault('power-off alpha'));
    await pass(20_000);
    expect(told).toEqual(expectedNotices('gamma', 'web', 'failback', 'beta', 'alpha'));
  },
);

test('a coordinator that has just restarted still gives subscribed applications advance notice of a move', async () => {
  const { lab, told, pass, listen, strike, coordinator } = await startCluster();
  const restarted = await coordinator();
  const listener = NODES.find((node) => node !== restarted)!;
  await listen(listener, 'web', 100);
  await strike(`restart ${restarted}`);
  await pass(800);
  expect((await lab.runCommand(listener, ['package', 'move', 'web'])).stderr).toBe('');
  await pass(500);
  expect(told).toEqual(expectedNotices(listener, 'web', 'package-move'));
});

test('stopping the daemon waits at most 3 s for applications that subscribed to move notices', async () => {
  const { told, pass, listen, strike, holders } = await startCluster();
  await listen('gamma', 'web', Infinity);
  await strike('stop alpha');
  await pass(2900);
  expect([told, holders()]).toEqual([expectedNotices('gamma', 'web', 'stop').slice(0, 1), ['alpha', 'alpha']]);
  await pass(1000);
  expect([told.at(-1), holders()[0]]).toEqual(['gamma: web is on beta, held by beta', 'beta']);
});

test('a listener may take longer than the command timeout, and the output names a listener that was not ready in time', async () => {
  const { lab, listen } = await startCluster();
  await listen('gamma', 'web', Infinity, 12_000);
  const { stdout } = await lab.runCommand('beta', ['package', 'move', 'web']);
  expect(stdout).toMatch(
    /^web is running on beta.*\na program that uses web on gamma was notified of the planned move, but did not confirm within 12000 ms that it was ready\nThe move was not relayed .*\(dependsOn\)\n$/,
  );
});

test.each([
  ['the active node', 'power-off alpha'],
  ['the node of the listener', 'power-off gamma'],
  ['the daemon of the listener', 'restart gamma'],
])('a planned move stops waiting for a subscribed application when %s is gone', async (_, fault) => {
  const { lab, pass, listen, strike, holders } = await startCluster();
  await listen('gamma', 'web', Infinity);
  lab.startCommand('beta', ['package', 'move', 'web']);
  await pass(300);
  await strike(fault);
  await pass(5000);
  expect([holders(), lab.overlaps()]).toEqual([['beta', 'beta'], []]);
});

test('an application that got advance notice of a move is notified when the move is abandoned', async () => {
  const { lab, told, pass, listen, strike } = await startCluster();
  await listen('gamma', 'web', Infinity);
  lab.startCommand('alpha', ['package', 'move', 'web']);
  await pass(300);
  await strike('power-off beta');
  await pass(5000);
  expect(told.at(-1)).toBe('gamma: web stays, held by alpha');
});

test("stopping the daemon shortens a planned move's ongoing wait for subscribed applications", async () => {
  const { lab, pass, listen, strike, holders } = await startCluster();
  await listen('gamma', 'web', Infinity);
  lab.startCommand('beta', ['package', 'move', 'web']);
  await pass(500);
  await strike('stop alpha');
  await pass(4000);
  expect([holders(), lab.journal().filter(({ cause }) => cause === 'too-late')]).toEqual([['beta', 'beta'], []]);
});

test('locking a package while a move waits for listeners cancels the move', async () => {
  const { lab, told, pass, listen, holders } = await startCluster();
  await listen('gamma', 'web', 2000);
  lab.startCommand('beta', ['package', 'move', 'web']);
  await pass(500);
  expect((await lab.runCommand('alpha', ['package', 'lock', 'cache'])).code).toBe(0);
  await pass(4000);
  expect([told[1], holders()]).toEqual(['gamma: web stays, held by alpha', ['alpha', 'alpha']]);
});

test('an abandoned move does not prevent a later failback', async () => {
  const { lab, pass, listen, strike, holders } = await startCluster({ web: { failback: 'automatic' } });
  await listen('gamma', 'web', 3000);
  lab.startCommand('alpha', ['package', 'move', 'web']);
  await pass(300);
  for (const node of ['beta', 'alpha']) {
    await strike(`power-off ${node}`);
    await pass(4000);
    await lab.clearFault(parseFault(`power-off ${node}`));
    await pass(15_000);
  }
  expect(holders()).toEqual(['alpha', 'alpha']);
});

test('if the active node fails during a planned move, the final notice to a subscribed application names no node, so that it reads the cause from the status', async () => {
  const { lab, told, pass, listen, strike, coordinator } = await startCluster();
  const holder = (await coordinator()) === 'alpha' ? 'beta' : 'alpha';
  await lab.runCommand('gamma', ['package', 'move', 'web', '--to', holder]);
  await listen('gamma', 'web', Infinity);
  lab.startCommand('gamma', ['package', 'move', 'web']);
  await pass(300);
  await strike(`power-off ${holder}`);
  await pass(5000);
  expect(told.at(-1)).toMatch(/web is on null/);
});

test('listeners are notified that the package stays if one of its dependents cannot be stopped', async () => {
  const { lab, told, pass, listen, strike } = await startCluster({ cache: { ...WITH_PROGRAM, exclusive: true } });
  await listen('gamma', 'web', 10);
  await strike('program-fail alpha cache halt 1');
  lab.startCommand('beta', ['node', 'halt', 'alpha']);
  await pass(3000);
  expect(told.slice(2)).toEqual(['gamma: web stays, held by alpha']);
});

test('a move stops waiting for listeners when a dependent package fails', async () => {
  const { lab, pass, listen, strike, holders } = await startCluster({ cache: WITH_PROGRAM });
  await listen('gamma', 'web', Infinity);
  lab.startCommand('beta', ['package', 'move', 'web']);
  await pass(500);
  for (const command of ['start', 'monitor']) await strike(`program-fail alpha cache ${command} 2`);
  await pass(3000);
  expect(holders()).toEqual(['beta', 'beta']);
});

test('a dry run, a refused command and a disconnected subscriber cause no advance move notice and no wait', async () => {
  const { lab, told, pass, listen } = await startCluster();
  await listen('gamma', 'web', Infinity);
  expect((await lab.runCommand('beta', ['package', 'move', 'web', '--dry-run'])).code).toBe(0);
  expect((await lab.runCommand('beta', ['package', 'move', 'web', '--to', 'gamma'])).code).toBe(1);
  lab.network.daemons.get('gamma')!.handleMainThreadInput({ kind: 'listeners-changed', packages: {} });
  await pass(4000);
  expect((await lab.runCommand('beta', ['package', 'move', 'web'])).code).toBe(0);
  expect(told).toEqual([]);
});

test(
  'a new coordinator does not restart the time that a planned move waits for a subscribed application',
  { tags: 'release' },
  async () => {
    // The coordinator keeps its role only if it runs a package.
    const packages = { web: { nodes: ['alpha', 'gamma'] }, cache: { nodes: ['beta'], dependsOn: [] } };
    const { lab, told, pass, listen, strike, coordinator } = await startCluster(packages);
    expect(await coordinator()).toBe('beta');
    await listen('alpha', 'web', 4000);
    lab.startCommand('gamma', ['package', 'move', 'web']);
    await pass(2000);
    await strike('restart beta');
    await pass(3000);
    expect(told).toEqual(expectedNotices('alpha', 'web', 'package-move', 'alpha', 'gamma'));
  },
);

test.each([1, 2, 3])(
  'seed %i: every move warning is followed by a final notice, even if the coordinator restarts',
  { tags: 'release' },
  async (seed) => {
    const { lab, told, pass, listen, strike, holders, coordinator } = await startCluster({}, seed);
    const restarted = await coordinator();
    const [listener, asked] = NODES.filter((node) => node !== restarted);
    await listen(listener!, 'web', 400);
    lab.startCommand(asked!, ['package', 'move', 'web', '--to', 'beta']);
    await pass(seed * 160);
    await strike(`kill ${restarted}`);
    await lab.clearFault(parseFault(`kill ${restarted}`));
    await pass(10_000);
    const count = (pattern: RegExp) => told.filter((line) => pattern.test(line)).length;
    expect([count(/ is on | stays/), holders(), lab.overlaps()]).toEqual([count(/package-move/), ['beta', 'beta'], []]);
    expect(count(/package-move/)).toBeGreaterThan(0);
  },
);
