/** Tests a pair without a quorum behind switches that answer ARP themselves, limit its rate, or cut a node off. */

import { describe, expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { ETHERTYPE_ARP } from '../../../src/core/wire/ethernet.js';
import { diagnose } from '../../../src/render/diagnosis/diagnose.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { buildLab } from '../../kit/simulator.js';

interface Options {
  addresses?: string[];
  before?: string[];
  net?: object;
  hasStandby?: boolean;
}

async function start({ addresses = ['10.77.0.100'], before = [], net = {}, hasStandby = false }: Options = {}) {
  const host = (number: number) => [`10.77.0.${number}/24`, `fd00::${number}/64`];
  const node = (number: number) => ({
    lan: { primary: 'eth0', address: host(number), ...(hasStandby && { standby: ['eth1'] }) },
  });
  const cables = { eth0: 'lan', ...(hasStandby && { eth1: 'lan' }) };
  const file = {
    title: 'a pair',
    topology: {
      switches: ['lan'],
      nodes: { alpha: cables, beta: cables },
      routes: { alpha: ['default via 10.77.0.254 dev eth0'] },
      clients: { router: { switch: 'lan', addresses: host(254) }, other: { switch: 'lan', addresses: host(66) } },
    },
    cluster: {
      quorum: 'none',
      onTargetLoss: 'keep',
      nets: { lan: { heartbeat: 'public', targets: ['10.77.0.254'], ...net } },
      nodes: { alpha: node(1), beta: node(2) },
      packages: { vip: { nodes: ['alpha', 'beta'], resources: addresses.map((address) => ({ address, net: 'lan' })) } },
    },
    steps: [{ at: '0s', say: 'the test injects the faults' }],
    until: '1s',
  };
  const lab = await buildLab(parseScenario(JSON.stringify(file), 'pair.yaml'));
  /** Plays faults, repairs (which begin with a minus sign) and waits in seconds. */
  const play = async (...steps: (string | number)[]) => {
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
  };
  const arpTimes: Record<string, number[]> = {};
  lab.network.sim.onSent = (name, nic, _cable, { etherType }) => {
    if (etherType === ETHERTYPE_ARP && name in file.topology.nodes) {
      (arpTimes[`${name}.${nic}`] ??= []).push(lab.network.sim.clock.now);
    }
  };
  await play(...before);
  for (const name of ['alpha', 'beta']) await lab.startDaemon(name);
  lab.begin();
  await play(5);
  const status = (name: string) => lab.network.daemons.get(name)!.status()!;
  return {
    lab,
    play,
    status,
    holders: () => lab.watcher.answering(addresses[0]!),
    alarms: (name: string) => status(name).alarms.map(({ what }) => what),
    peakArpRate: () =>
      Math.max(...Object.values(arpTimes).flatMap((times) => times.map((at) => countWithinSecond(times, at)))),
  };
}

const countWithinSecond = (times: number[], from: number) =>
  times.filter((at) => at >= from && at < from + 1000).length;

describe.each(['10.77.0.100', 'fd00::100'])('behind ARP suppression, with the virtual IP %s', (address) => {
  const options = { addresses: [address], before: ['suppress-arp lan'] };
  const BETA_SERVES_ALONE = ['power-off alpha', 5];

  test('O7: a node that boots does not wait for a dead peer, and raises no alarm about it', async () => {
    const { play, holders, lab } = await start(options);
    await play(...BETA_SERVES_ALONE, 'power-off beta', '-power-off alpha', 5);
    expect(holders()).toEqual(['alpha']);
    expect(JSON.stringify(lab.journal())).not.toContain('address-in-use');
  });

  test('O7: it waits for a hung peer whose gate is open, until that peer is off', async () => {
    const { play, holders, alarms, lab } = await start(options);
    await play(...BETA_SERVES_ALONE, 'freeze beta', '-power-off alpha', 10);
    expect(holders()).toEqual(['beta']);
    expect(alarms('alpha')).toContain('address-in-use');
    await play('power-off beta', 2);
    expect(holders()).toEqual(['alpha']);
    expect(lab.overlaps()).toEqual([]);
  });

  test('O7: it does not wait for a hung peer whose gate has closed', async () => {
    const { play, holders } = await start(options);
    await play('freeze alpha', 'power-off beta', 3);
    expect(holders()).toEqual([]);
    await play('-power-off beta', 5);
    expect(holders()).toEqual(['beta']);
  });

  test('a foreign host keeps its address for as long as it lives', async () => {
    const { play, holders } = await start({ ...options, before: [...options.before, `claim other ${address}`] });
    await play(5);
    expect(holders()).toEqual([]);
    await play('client-off other', 2);
    expect(holders()).toEqual(['alpha']);
  });
});

test('a host that silently takes the address from the one that answered is found too', async () => {
  const { play, holders } = await start({ before: ['claim other 10.77.0.100'] });
  await play('client-off other', 'claim-silently router 10.77.0.100', 5);
  expect(holders()).toEqual([]);
});

const virtualIps = (count: number) => Array.from({ length: count }, (_, i) => `10.77.0.${100 + i}`);

test('a probe that announceRate holds back does not count as unanswered', async () => {
  const before = ['claim-silently other 10.77.0.103'];
  const { play, holders, alarms } = await start({ addresses: virtualIps(4), net: { announceRate: 1 }, before });
  await play(10);
  expect(holders()).toEqual([]);
  expect(alarms('alpha')).toContain('address-in-use');
});

describe('with announceRate 5, an old server that has 20 addresses', () => {
  const addresses = virtualIps(20);
  const claims = addresses.map((address) => `claim-silently other ${address}`);
  const releases = claims.map((claim) => `-${claim}`);

  test.each([
    { why: 'is replaced after one probe for each', steps: [...releases, 6], served: ['alpha'] },
    { why: 'blocks the start while it keeps one', steps: [...releases.toSpliced(7, 1), 12], served: [] },
    {
      why: 'may pass one to another host',
      steps: [...releases, `claim-silently router ${addresses[7]}`, 12],
      served: [],
    },
    {
      why: 'is replaced if only the switch answers',
      before: ['suppress-arp lan'],
      steps: ['client-off other', 20],
      served: ['alpha'],
    },
  ])('$why', async ({ before = [], steps, served }) => {
    const { play, holders, alarms } = await start({
      addresses,
      net: { announceRate: 5 },
      before: [...before, ...claims],
    });
    await play(3);
    expect(alarms('alpha')).toContain('address-in-use');
    await play(...steps);
    expect(holders()).toEqual(served);
  });
});

describe.each([
  { count: 2, announceRate: 8 },
  { count: 3, announceRate: 5 },
  { count: 6, announceRate: 15 },
])('behind ARP suppression, with $count virtual IPs and announceRate $announceRate', ({ count, announceRate }) => {
  const addresses = virtualIps(count);
  const options = { addresses, net: { announceRate }, before: ['suppress-arp lan'] };
  const loneBoot = ['power-off beta', 'power-off alpha', 1, '-power-off beta', 20];

  test('a node that boots alone starts the package', async () => {
    const { play, holders } = await start(options);
    expect(holders()).toEqual(['alpha']);
    await play(...loneBoot);
    expect(holders()).toEqual(['beta']);
  });

  test('it waits while another host has one of the addresses, and starts when that host is gone', async () => {
    const { play, holders, alarms } = await start(options);
    await play('power-off beta', 'power-off alpha', `claim other ${addresses.at(-1)}`, ...loneBoot.slice(2));
    expect(holders()).toEqual([]);
    expect(alarms('beta')).toContain('address-in-use');
    await play('client-off other', 10);
    expect(holders()).toEqual(['beta']);
  });
});

test('the coordinator waits for probes that announceRate slows down', async () => {
  const { play, holders } = await start({ addresses: virtualIps(8), net: { announceRate: 1 } });
  expect(holders()).toEqual([]);
  await play(8);
  expect(holders()).toEqual(['alpha']);
});

test.each<[string, Options]>([
  ['two virtual IPs', { addresses: virtualIps(2) }],
  ['two virtual IPs and standby interfaces', { addresses: virtualIps(2), hasStandby: true }],
  [
    'six virtual IPs and the announceRate that the warning suggests',
    { addresses: virtualIps(6), net: { announceRate: 5 } },
  ],
])('%s stay within the limit of ARP inspection at a start and in failovers', async (_, options) => {
  const { play, holders, peakArpRate } = await start(options);
  await play(10, 'drop both alpha.eth0', 10, 'power-off alpha', 10);
  expect(holders()).toEqual(['beta']);
  expect(peakArpRate()).toBeGreaterThan(5);
  expect(peakArpRate()).toBeLessThanOrEqual(15);
});

test.each(['alpha', 'beta'])(
  '%s, on losing its peer and its target at once, says once that it is cut off',
  async (node) => {
    const { play, status } = await start();
    await play(`drop both ${node}.eth0`, 12);
    const problems = diagnose(status(node));
    expect(problems.map(({ severity }) => severity)).toEqual(['critical']);
    expect(problems[0]!.text).toContain(`${node} is probably cut off`);
    expect(problems[0]!.action).toMatch(/VLAN and the spanning tree state of the port for eth0/);
  },
);

test.each([
  { why: 'the router failed earlier', steps: ['client-off router', 3, 'power-off beta'] },
  { why: 'the peer failed earlier', steps: ['power-off beta', 3, 'client-off router'] },
  { why: "the peer's poll frames still arrive", steps: ['close-port alpha', 'client-off router'] },
])('a node does not call itself cut off if $why', async ({ steps }) => {
  const { play, status, alarms } = await start();
  await play(...steps, 10);
  expect(alarms('alpha')).toEqual(expect.arrayContaining(['node-lost', 'no-way-out']));
  expect(status('alpha').nics[0]).not.toHaveProperty('isProbablyCutOff');
});
