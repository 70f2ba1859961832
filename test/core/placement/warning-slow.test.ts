/** Listeners on the nodes of a simulated cluster, in which `web` runs on alpha and `cache` depends on it. */
import { expect, test } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseFault } from '../../src/drill/scenario.js';
import { plainNetwork } from '../bench/network.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESSES = { web: '10.77.0.100', cache: '10.77.0.101' };
type Name = keyof typeof ADDRESSES;

const PROGRAM = { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters: { directory: '/srv' }, every: '500ms' } };
const WITH_PROGRAM = { resources: [PROGRAM, { address: ADDRESSES.cache, net: 'public' }] };

async function raise({ web, cache }: Partial<Record<Name, object>> = {}, seed = 1) {
  const of = (name: Name) => ({ nodes: ['alpha', 'beta'], resources: [{ address: ADDRESSES[name], net: 'public' }] });
  const packages = { web: { ...of('web'), ...web }, cache: { ...of('cache'), dependsOn: ['web'], ...cache } };
  const takesMs = new Map<string, number>();
  const told: string[] = [];
  const lab: SimulatorLab = new SimulatorLab({
    seed,
    stepped(node, _input, actions) {
      for (const action of actions) {
        if (action.kind !== 'tell-listeners') continue;
        const { news } = action;
        const tell = (what: string) =>
          told.push(`${node}: ${action.package} ${what}, held by ${lab.holder(ADDRESSES[action.package as Name])}`);
        if (news.is === 'over') tell(news.done ? `is on ${news.to}` : 'stays');
        else {
          tell(`${news.order} to ${news.to}`);
          const ms = takesMs.get(`${node} ${action.package}`) ?? 0;
          if (ms === Infinity) continue;
          lab.network.world.clock.after(ms, () => {
            tell('ready');
            daemon(node).hearListeners({ kind: 'listeners-ready', warning: news.warning, lateMs: null });
          });
        }
      }
    },
  });
  const daemon = (node: string) => lab.network.daemons.get(node)!;
  const pass = (ms: number) => lab.runUntil(lab.now() + ms);
  await lab.build(plainNetwork(NODES, [], { packages }));
  for (const node of NODES) await lab.startDaemon(node);
  lab.begin();
  await pass(4000);
  return {
    lab,
    told,
    pass,
    holders: () => Object.values(ADDRESSES).map((address) => lab.holder(address)),
    strike: (fault: string) => lab.inflict(parseFault(fault)),
    coordinator: async () => (await lab.status('gamma'))!.membership!.coordinator!,
    listen: async (node: string, name: Name, ms: number, withinMs = 30_000) => {
      takesMs.set(`${node} ${name}`, ms);
      daemon(node).hearListeners({ kind: 'listeners-changed', packages: { [name]: withinMs } });
      await pass(10);
    },
  };
}

const story = (node: string, name: Name, order: string, from = 'alpha', to = 'beta') => [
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
])('a listener on %s is waited for when %s is told to %s', async (listener, asked, command, order) => {
  const { lab, told, pass, listen, holders } = await raise();
  await listen(listener, 'web', 700);
  expect((await lab.operate(asked, command.split(' '))).code).toBe(0);
  await pass(3000);
  expect([told, holders()]).toEqual([story(listener, 'web', order), ['beta', 'beta']]);
});

test('what hangs together waits for the slowest listener of any of them', async () => {
  const { lab, told, pass, listen, holders } = await raise();
  await listen('gamma', 'web', 900);
  await listen('beta', 'cache', 100);
  lab.ask('alpha', ['package', 'move', 'web']);
  await pass(850);
  expect(holders()).toEqual(['alpha', 'alpha']);
  await pass(3000);
  expect(told.filter((line) => line.includes('cache'))).toEqual(story('beta', 'cache', 'package-move'));
});

test('a failback waits, and a failure does not', async () => {
  const { lab, told, pass, listen, strike, holders } = await raise({ web: { failback: 'automatic' } });
  await listen('gamma', 'web', 700);
  await strike('power-off alpha');
  await pass(4000);
  expect([told, holders()]).toEqual([[], ['beta', 'beta']]);
  await lab.heal(parseFault('power-off alpha'));
  await pass(20_000);
  expect(told).toEqual(story('gamma', 'web', 'failback', 'beta', 'alpha'));
});

test('a coordinator that has just restarted knows of the listeners', async () => {
  const { lab, told, pass, listen, strike, coordinator } = await raise();
  const restarted = await coordinator();
  const listener = NODES.find((node) => node !== restarted)!;
  await listen(listener, 'web', 100);
  await strike(`restart ${restarted}`);
  await pass(800);
  expect((await lab.operate(listener, ['package', 'move', 'web'])).stderr).toBe('');
  await pass(500);
  expect(told).toEqual(story(listener, 'web', 'package-move'));
});

test('a stop waits 3 s at most', async () => {
  const { told, pass, listen, strike, holders } = await raise();
  await listen('gamma', 'web', Infinity);
  await strike('stop alpha');
  await pass(2900);
  expect([told, holders()]).toEqual([story('gamma', 'web', 'stop').slice(0, 1), ['alpha', 'alpha']]);
  await pass(1000);
  expect([told.at(-1), holders()[0]]).toEqual(['gamma: web is on beta, held by beta', 'beta']);
});

test('a listener may take longer than an order may, and one that is late is named', async () => {
  const { lab, listen } = await raise();
  await listen('gamma', 'web', Infinity, 12_000);
  const { stdout } = await lab.operate('beta', ['package', 'move', 'web']);
  expect(stdout).toMatch(/^web runs on beta.*\na program that uses web was not ready within 12000 ms, on gamma\n$/);
});

test.each([
  ['the holder', 'power-off alpha'],
  ['the node of the listener', 'power-off gamma'],
  ['the daemon of the listener', 'restart gamma'],
])('the wait ends when %s is gone', async (_, fault) => {
  const { lab, pass, listen, strike, holders } = await raise();
  await listen('gamma', 'web', Infinity);
  lab.ask('beta', ['package', 'move', 'web']);
  await pass(300);
  await strike(fault);
  await pass(5000);
  expect([holders(), lab.overlaps()]).toEqual([['beta', 'beta'], []]);
});

test('the listener is told when the move is given up', async () => {
  const { lab, told, pass, listen, strike } = await raise();
  await listen('gamma', 'web', Infinity);
  lab.ask('alpha', ['package', 'move', 'web']);
  await pass(300);
  await strike('power-off beta');
  await pass(5000);
  expect(told.at(-1)).toBe('gamma: web stays, held by alpha');
});

test('a stop cuts short a wait that has begun', async () => {
  const { lab, pass, listen, strike, holders } = await raise();
  await listen('gamma', 'web', Infinity);
  lab.ask('beta', ['package', 'move', 'web']);
  await pass(500);
  await strike('stop alpha');
  await pass(4000);
  expect([holders(), lab.journal().filter(({ cause }) => cause === 'too-late')]).toEqual([['beta', 'beta'], []]);
});

test('a lock that is taken during the wait calls the move off', async () => {
  const { lab, told, pass, listen, holders } = await raise();
  await listen('gamma', 'web', 2000);
  lab.ask('beta', ['package', 'move', 'web']);
  await pass(500);
  expect((await lab.operate('alpha', ['package', 'lock', 'cache'])).code).toBe(0);
  await pass(4000);
  expect([told[1], holders()]).toEqual(['gamma: web stays, held by alpha', ['alpha', 'alpha']]);
});

test('a move that was given up does not keep a later failback away', async () => {
  const { lab, pass, listen, strike, holders } = await raise({ web: { failback: 'automatic' } });
  await listen('gamma', 'web', 3000);
  lab.ask('alpha', ['package', 'move', 'web']);
  await pass(300);
  for (const node of ['beta', 'alpha']) {
    await strike(`power-off ${node}`);
    await pass(4000);
    await lab.heal(parseFault(`power-off ${node}`));
    await pass(15_000);
  }
  expect(holders()).toEqual(['alpha', 'alpha']);
});

test('the end of a move that a failure has overtaken names no node, so that its cause is read from the status', async () => {
  const { lab, told, pass, listen, strike, coordinator } = await raise();
  const holder = (await coordinator()) === 'alpha' ? 'beta' : 'alpha';
  await lab.operate('gamma', ['package', 'move', 'web', '--to', holder]);
  await listen('gamma', 'web', Infinity);
  lab.ask('gamma', ['package', 'move', 'web']);
  await pass(300);
  await strike(`power-off ${holder}`);
  await pass(5000);
  expect(told.at(-1)).toMatch(/web is on null/);
});

test('a dependent that cannot be halted ends the warning, for the package stays', async () => {
  const { lab, told, pass, listen, strike } = await raise({ cache: { ...WITH_PROGRAM, exclusive: true } });
  await listen('gamma', 'web', 10);
  await strike('program-fail alpha cache halt 1');
  lab.ask('beta', ['node', 'halt', 'alpha']);
  await pass(3000);
  expect(told.slice(2)).toEqual(['gamma: web stays, held by alpha']);
});

test('a dependent that fails ends the wait', async () => {
  const { lab, pass, listen, strike, holders } = await raise({ cache: WITH_PROGRAM });
  await listen('gamma', 'web', Infinity);
  lab.ask('beta', ['package', 'move', 'web']);
  await pass(500);
  for (const command of ['start', 'monitor']) await strike(`program-fail alpha cache ${command} 2`);
  await pass(3000);
  expect(holders()).toEqual(['beta', 'beta']);
});

test('a dry run, a refused order and a listener that has gone hold nothing up', async () => {
  const { lab, told, pass, listen } = await raise();
  await listen('gamma', 'web', Infinity);
  expect((await lab.operate('beta', ['package', 'move', 'web', '--dry-run'])).code).toBe(0);
  expect((await lab.operate('beta', ['package', 'move', 'web', '--to', 'gamma'])).code).toBe(1);
  lab.network.daemons.get('gamma')!.hearListeners({ kind: 'listeners-changed', packages: {} });
  await pass(4000);
  expect((await lab.operate('beta', ['package', 'move', 'web'])).code).toBe(0);
  expect(told).toEqual([]);
});

test('the next coordinator does not give a listener its time again', async () => {
  const elsewhere = { nodes: ['alpha', 'gamma'] };
  const { lab, told, pass, listen, strike, coordinator } = await raise({ web: elsewhere, cache: elsewhere });
  expect(await coordinator()).toBe('beta');
  await listen('alpha', 'web', 4000);
  lab.ask('gamma', ['package', 'move', 'web']);
  await pass(2000);
  await strike('restart beta');
  await pass(3000);
  expect(told).toEqual(story('alpha', 'web', 'package-move', 'alpha', 'gamma'));
});

test.each([1, 2, 3])('seed %i: each warning is ended, though the coordinator is restarted', async (seed) => {
  const { lab, told, pass, listen, strike, holders, coordinator } = await raise({}, seed);
  const restarted = await coordinator();
  const [listener, asked] = NODES.filter((node) => node !== restarted);
  await listen(listener!, 'web', 400);
  lab.ask(asked!, ['package', 'move', 'web', '--to', 'beta']);
  await pass(seed * 160);
  await strike(`kill ${restarted}`);
  await lab.heal(parseFault(`kill ${restarted}`));
  await pass(10_000);
  const count = (pattern: RegExp) => told.filter((line) => pattern.test(line)).length;
  expect([count(/ is on | stays/), holders(), lab.overlaps()]).toEqual([count(/package-move/), ['beta', 'beta'], []]);
  expect(count(/package-move/)).toBeGreaterThan(0);
});
