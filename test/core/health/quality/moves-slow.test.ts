/** Tests what loss moves, and what it does not, on simulated clusters with default timing. */

import { describe, expect, test } from 'vitest';
import { parseFault, type Scenario } from '../../../../drivers/scenario/scenario.js';
import { addAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import { serviceStates } from '../../../../src/render/alarm/service-state.js';
import { diagnose } from '../../../../src/render/diagnosis/diagnose.js';
import { interfaceFindings } from '../../../../src/render/diagnosis/interface-findings.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { scenario, takeoverNetwork } from '../../../bench/network.js';
import { startLabAtOnce } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const ADDRESS = { address: VIP, net: 'public' };
const WITH_PROGRAM = { exclusive: false, resources: [ADDRESS, { service: ['/bin/sleep', '86400'] }] };
const [TWO, THREE] = [
  ['alpha', 'beta'],
  ['alpha', 'beta', 'gamma'],
];

function network({
  nodes = TWO,
  nics = { eth0: 'left' },
  web = {},
  net = {},
  timing = {},
  hasCable = false,
} = {}): Scenario {
  const each = (of: (n: number) => object) => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const standby = Object.keys(nics).slice(1);
  return scenario(
    'loss',
    {
      switches: ['left', 'right', ...(hasCable ? ['cable'] : [])],
      trunks: ['left-right'],
      nodes: each(() => ({ ...nics, ...(hasCable && { hb0: 'cable' }) })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'] } },
    },
    {
      ...(Object.keys(timing).length > 0 && { timing }),
      nets: {
        public: { heartbeat: 'public', targets: ['10.77.0.254'], ...net },
        ...(hasCable && { private: { heartbeat: 'private' } }),
      },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby, address: `10.77.0.${n}/24` },
        ...(hasCable && { private: { primary: 'hb0', address: `10.78.0.${n}/24` } }),
      })),
      ...(nodes.length === 2 && { quorum: 'none' }),
      packages: { web: { nodes, resources: [ADDRESS], ...web } },
    },
  );
}
const STANDBY = { eth0: 'left', eth1: 'right' };
const TIMING = { name: 'default', cluster: 'default', nodeTimeoutMs: 1000, keepalivedS: 1 };

async function start(story: Scenario) {
  const lab = await startLabAtOnce(story);
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  await wait(8);
  const status = async (node = 'alpha') => (await lab.status(node))!;
  const moves = () =>
    lab.journal().flatMap(({ event, node, from, to, cause }) => {
      if (event === 'switch-done') return `${cause} ${node}.${to}`;
      return event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [];
    });
  return {
    lab,
    wait,
    status,
    moves,
    inject: (fault: string) => lab.injectFault(parseFault(fault)),
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
    alarm: async (node?: string) => (await status(node)).alarms.find(({ what }) => what.endsWith('-degraded'))?.text,
    nextMove: async (seconds: number) => {
      const before = moves().length;
      for (let i = 0; i < seconds && moves().length === before; i++) await wait(1);
      return moves()[before];
    },
  };
}

describe('with a standby interface', () => {
  async function expectReturnsAfter(holdsInMinutes: number[]): Promise<void> {
    const { inject, heal, wait, nextMove, alarm, status } = await start(network({ nics: STANDBY }));
    for (const minutes of holdsInMinutes) {
      await inject('loss 20% alpha.eth0 out');
      expect(await nextMove(15)).toBe('lossy alpha.eth1');
      await wait(3);
      expect(await alarm()).toMatch(
        /^eth0 on alpha loses \d\d% of the frames that it sends\. Traffic has moved to eth1\. Clients are not affected$/,
      );
      for (const node of TWO) {
        const known = await status(node);
        const title = node === 'alpha' ? /using its standby/ : /eth0 on alpha loses frames/;
        expect(interfaceFindings(known, [known]).map((it) => [title.test(it.title), it.fix])).toEqual([
          [true, undefined],
        ]);
      }
      await heal('loss 20% alpha.eth0 out');
      expect(await nextMove(60 * minutes)).toBeUndefined();
      expect([await alarm(), (await status()).nics[0]!.heldUntil]).toEqual([undefined, expect.any(Number)]);
      expect(await nextMove(30)).toBe('switch-back alpha.eth0');
    }
  }

  test('the addresses leave a lossy primary, and return after five clean minutes', () => expectReturnsAfter([5]));

  test('the addresses return after ten minutes on a relapse', { tags: 'release' }, () => expectReturnsAfter([5, 10]));

  test('the addresses do not return into periodic bursts', { tags: 'release' }, async () => {
    const { inject, wait, moves } = await start(network({ nics: STANDBY }));
    await inject('loss 100% alpha.eth0 for 1s every 10s');
    await wait(60);
    expect(moves().filter((move) => move.startsWith('switch-back')).length).toBeLessThanOrEqual(1);
    expect(moves().at(-1)).toMatch(/alpha.eth1$/);
  });

  test('loss that follows the move moves nothing further, but a failure does', { tags: 'release' }, async () => {
    const { inject, heal, nextMove, alarm } = await start(network({ nics: STANDBY }));
    await inject('loss 20% alpha.eth0 out');
    expect(await nextMove(15)).toBe('lossy alpha.eth1');
    await heal('loss 20% alpha.eth0 out');
    await inject('loss 20% alpha.eth1 out');
    expect(await nextMove(60)).toBeUndefined();
    expect(await alarm()).toMatch(/^eth1 on alpha .* because the loss followed the move from eth0 on alpha$/);
    await inject('cut alpha.eth1');
    expect(await nextMove(1)).toBe('carrier alpha.eth0');
  });

  test(
    'an earlier fault of a standby does not keep the addresses on a lossy primary',
    { tags: 'release' },
    async () => {
      const { inject, heal, wait, nextMove, alarm } = await start(network({ nics: STANDBY }));
      await inject('loss 20% alpha.eth1 out');
      await wait(8);
      expect(await alarm()).toMatch(/^eth1 on alpha/);
      await heal('loss 20% alpha.eth1 out');
      await wait(8);
      await inject('loss 20% alpha.eth0 out');
      expect(await nextMove(15)).toBe('lossy alpha.eth1');
    },
  );

  test("an operator's choice of the lossy primary holds until that loss has ended", { tags: 'release' }, async () => {
    const { lab, inject, heal, wait, nextMove, moves } = await start(network({ nics: STANDBY }));
    await inject('loss 20% alpha.eth0 out');
    expect(await nextMove(15)).toBe('lossy alpha.eth1');
    await wait(2);
    await lab.runCommand('alpha', ['link', 'switch', '--net', 'public', '--to', 'eth0']);
    await wait(15);
    expect(moves()).toEqual(['lossy alpha.eth1', 'operator alpha.eth0']);
    await heal('loss 20% alpha.eth0 out');
    await wait(90);
    await inject('loss 20% alpha.eth0 out');
    expect(await nextMove(15)).toBe('lossy alpha.eth1');
  });

  test(
    'an IPv4 link-local address that stays on the primary does not make it look active',
    { tags: 'release' },
    async () => {
      const { lab, inject, wait, nextMove, status } = await start(network({ nics: STANDBY }));
      const host = lab.network.hosts.get('alpha')!;
      const common = { family: 4 as const, prefixLength: 24, flags: 0 };
      addAddress(host, host.nics.get('eth0')!, { ...common, local: '169.254.3.3', scope: 253 });
      addAddress(host, host.nics.get('eth0')!, { ...common, local: '192.0.2.1', scope: 0 });
      await inject('loss 20% alpha.eth0 out');
      expect(await nextMove(15)).toBe('lossy alpha.eth1');
      await wait(3);
      expect((await status()).alarms.map(({ text }) => text)).toEqual([expect.stringContaining('has moved to eth1')]);
    },
  );

  test('a package leaves a node whose standby is no better', { tags: 'release' }, async () => {
    const { inject, wait, moves } = await start(network({ nics: STANDBY }));
    for (const nic of ['eth0', 'eth1']) await inject(`loss 20% alpha.${nic} out`);
    await wait(20);
    expect(moves()).toEqual(['lossy-link beta']);
  });

  test.each([
    [{ eth0: 'right', eth1: 'left' }, ['lossy alpha.eth1', 'lossy beta.eth1']],
    [STANDBY, []],
  ])(
    'a lossy trunk is avoided only if the way to the target crosses it: %j',
    { tags: 'release' },
    async (nics, expected) => {
      const { inject, wait, moves, alarm } = await start(network({ nics }));
      await inject('loss 20% left-right');
      await wait(25);
      expect(moves().sort()).toEqual(expected);
      expect(await alarm()).toContain('The fault is in the trunk between');
    },
  );

  test('reportOnly raises the alarm and moves nothing', { tags: 'release' }, async () => {
    const { inject, nextMove, alarm } = await start(network({ nics: STANDBY, net: { quality: { reportOnly: true } } }));
    await inject('loss 20% alpha.eth0 out');
    expect(await nextMove(15)).toBeUndefined();
    expect(await alarm()).toContain('reportOnly');
  });
});

describe('without a standby interface', { tags: 'release' }, () => {
  test('the package moves to a clean node, and fails back after the hold', async () => {
    const { lab, inject, heal, wait, nextMove, alarm } = await start(network({ web: { failback: 'automatic' } }));
    await inject('loss 10% alpha.eth0 in');
    expect(await nextMove(30)).toBe('lossy-link beta');
    await wait(5);
    expect(await alarm()).toMatch(/now\. If one has moved away without a drain, its connections were reset$/);
    const refusal = await lab.runCommand('beta', ['package', 'move', 'web', '--to', 'alpha']);
    expect(JSON.stringify(refusal)).toContain('alpha loses frames on network public');
    await heal('loss 10% alpha.eth0 in');
    expect(await nextMove(300)).toBeUndefined();
    expect(await nextMove(60)).toBe('failback alpha');
  });

  test('a lossy node still takes over from a dead one', async () => {
    const { lab, inject, wait, nextMove } = await start(network());
    await inject('loss 10% alpha.eth0 out');
    expect(await nextMove(30)).toBe('lossy-link beta');
    await wait(2);
    await inject('power-off beta');
    await wait(5);
    expect(lab.currentOwner(VIP)).toBe('alpha');
  });

  test('a package with programs stays and is degraded, unless it is configured to move', async () => {
    const stays = await start(network({ nodes: THREE, web: WITH_PROGRAM }));
    await stays.inject('loss 20% alpha.eth0 out');
    expect(await stays.nextMove(15)).toBeUndefined();
    expect(await stays.alarm()).toMatch(/run: baton package move web --to beta$/);
    for (const node of THREE) {
      expect(serviceStates(await stays.status(node))).toMatchObject([{ state: 'degraded', cause: 'network' }]);
    }
    const moves = await start(network({ nodes: THREE, web: { ...WITH_PROGRAM, reachability: { failover: true } } }));
    await moves.inject('loss 20% alpha.eth0 out');
    expect(await moves.nextMove(15)).toBe('lossy-link beta');
  });

  test('on a routed network, the heartbeats measure the loss', async () => {
    const { inject, nextMove, status } = await start(loadScenario('routed-bgp-off'));
    expect((await status()).nets[0]!.quality.paths).toHaveLength(2);
    await inject('loss 10% alpha.eth0 out');
    expect(await nextMove(40)).toBe('lossy-link beta');
  });
});

test(
  'heartbeats stay on the public network too for as long as the dedicated link is lossy',
  { tags: 'release' },
  async () => {
    const { inject, heal, wait, status } = await start(takeoverNetwork(TIMING, 1, undefined, TWO));
    const isRerouted = async () => (await status()).paths.some(({ rerouted }) => rerouted);
    await inject('loss 5% alpha.hb0');
    await wait(15);
    for (let i = 0; i < 20; i++) expect(await wait(1).then(isRerouted)).toBe(true);
    await inject('loss 100% beta.hb0');
    await wait(1);
    const alarms = async () => (await status()).alarms.map(({ what }) => what);
    expect(await alarms()).toContain('rerouted');
    await heal('loss 100% beta.hb0');
    await wait(5);
    expect(await alarms()).not.toContain('rerouted');
    expect(await isRerouted()).toBe(true);
    await heal('loss 5% alpha.hb0');
    await wait(40);
    expect(await isRerouted()).toBe(false);
  },
);

test('the effect of a cut trunk includes the clients behind it', { tags: 'release' }, async () => {
  const { inject, wait, status } = await start(network({ nodes: THREE, nics: STANDBY }));
  await inject('trunk left-right');
  await wait(5);
  const problem = diagnose(await status()).find(({ kind }) => kind === 'paths-dead');
  expect(problem?.effect).toMatch(/is being served by alpha\. Clients .* may be cut off\.$/);
});

const VM_TIMING = { nodeTimeout: '3100ms', heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' };

describe.each([
  { name: 'a pair of virtual machines', layout: { timing: VM_TIMING }, downMs: 1000, tags: [] },
  { name: 'a pair with a heartbeat cable', layout: { hasCable: true }, downMs: 500, tags: ['release'] },
  { name: 'three nodes', layout: { nodes: THREE }, downMs: 300, tags: ['release'] },
])('a flapping link in $name', ({ layout, downMs, tags }) => {
  type Cluster = Awaited<ReturnType<typeof start>>;
  const flap = (node: string, times: number): string => `flap ${node}.eth0 ${downMs}ms 1s ${times}`;
  const secondsOf = (times: number): number => (times * (downMs + 1000)) / 1000;
  const repeat = async ({ inject, heal, wait }: Cluster, ...faults: string[]): Promise<void> => {
    for (let i = 0; i < 10; i++) {
      for (const fault of faults) await inject(fault);
      await wait(downMs / 1000);
      for (const fault of faults) await heal(fault);
      await wait(1);
    }
  };
  const play = async ({ inject, wait }: Cluster, fault: string, seconds: number): Promise<void> => {
    await inject(fault);
    await wait(seconds);
  };

  test('the package moves once, and fails back when the link has stayed up for 30 s', { tags }, async () => {
    const cluster = await start(network({ ...layout, web: { failback: 'automatic' } }));
    await play(cluster, flap('alpha', 15), 12);
    expect(cluster.moves()).toEqual(['lossy-link beta']);
    expect(await cluster.nextMove(secondsOf(15) - 12 + 27)).toBeUndefined();
    expect(await cluster.nextMove(30)).toBe('failback alpha');
  });

  test('an operator can move the package back at once, and only new outages undo that', { tags }, async () => {
    const cluster = await start(network(layout));
    await play(cluster, flap('alpha', 10), secondsOf(10));
    await cluster.lab.runCommand('beta', ['package', 'move', 'web', '--to', 'alpha']);
    await cluster.wait(8);
    expect(cluster.moves()).toEqual(['lossy-link beta', 'operator alpha']);
    await cluster.inject(flap('alpha', 10));
    expect(await cluster.nextMove(12)).toBe('lossy-link beta');
  });

  test.for<[string, (cluster: Cluster) => Promise<void>]>([
    ['a plug bounces', (it) => play(it, 'flap alpha.eth0 30ms 170ms 4', 2)],
    ['the link blinks', (it) => play(it, 'flap alpha.eth0 20ms 3s 4', 12)],
    ["only the standby's link flaps", (it) => play(it, flap('beta', 10), secondsOf(10))],
    ['only the router flaps', (it) => repeat(it, 'client-off client')],
    ['the shared switch flaps', (it) => repeat(it, 'switch-off left')],
    ['the standby keeps its carrier, but shares the outages', (it) => repeat(it, 'cut alpha.eth0', 'switch-mute left')],
    [
      'the shared switch flaps after the active node has blinked',
      async (it) => {
        await play(it, flap('alpha', 2), secondsOf(2));
        await repeat(it, 'switch-off left');
      },
    ],
    ...['in', 'out'].map((way): [string, (cluster: Cluster) => Promise<void>] => [
      `the standby began to lose frames (${way}) a second earlier`,
      async (it) => {
        await play(it, `loss 10% beta.eth0 ${way}`, 1);
        await play(it, flap('alpha', 10), secondsOf(10));
      },
    ]),
  ])('nothing moves if %s', { tags }, async ([, history]) => {
    const cluster = await start(network({ ...layout, web: { nodes: TWO } }));
    const before = cluster.lab.journal().length;
    await history(cluster);
    await cluster.wait(6);
    expect(cluster.lab.journal().length).toBeGreaterThan(before);
    expect(cluster.moves()).toEqual([]);
  });

  test.for([
    { why: 'its program', settings: { web: WITH_PROGRAM } },
    { why: 'reportOnly', settings: { net: { quality: { reportOnly: true } } } },
  ])('a package that stays because of $why is degraded until the flapping ends', { tags }, async ({ settings }) => {
    const cluster = await start(network({ ...layout, ...settings }));
    await play(cluster, flap('alpha', 10), secondsOf(10));
    for (const node of TWO) {
      const known = await cluster.status(node);
      expect(known.packages[0]!.netsLossy).toEqual(['public']);
      expect(diagnose(known).map(({ effect }) => effect)).toContainEqual(
        expect.stringMatching(/^Clients of .* are affected/),
      );
    }
    await cluster.wait(8);
    expect((await cluster.status()).packages[0]!.netsLossy).toBeUndefined();
    expect(cluster.moves()).toEqual([]);
  });
});
