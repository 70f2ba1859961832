/** Tests the safeguards of optional moves on the sites of the fault matrix, where a client keeps trying the package's ports. */

import { describe, expect, test } from 'vitest';
import { VIRTUAL_IP, type Site } from '../../../matrix/sites.js';
import { flap, startSite } from './site-lab.js';

const TWO_PORTS = { ports: [80, 443], reachability: { failover: true } };

describe('a move into a firewall is undone, and is not repeated', () => {
  test.for([
    { why: 'the only observer flaps', fault: flap('alpha', 30), cause: 'lossy-link', settings: {} },
    { why: 'the old node is still lossy', fault: 'loss 20% alpha.eth0', cause: 'lossy-link', settings: {} },
    { why: 'another port was lost', fault: 'block-port alpha 443', cause: 'probe-failed', settings: TWO_PORTS },
  ])('if $why', async ({ fault, cause, settings }) => {
    const { inject, play, moves, avoided } = await startSite({ package: settings });
    await inject('block-port beta 80');
    await play(fault, 45);
    expect(moves()).toEqual([`${cause} beta`, 'moved-back alpha']);
    expect(await avoided()).toContainEqual(
      expect.objectContaining({ cause: 'was-unreachable', node: 'beta', times: 1 }),
    );
  });

  test('also on the way to a third node', async () => {
    const { inject, play, moves } = await startSite({ cluster: {} }, { quorum: 'three-nodes' });
    await inject('block-port beta 80');
    await play('loss 20% alpha.eth0', 20);
    expect(moves()).toEqual(['lossy-link beta', 'moved-back alpha', 'lossy-link gamma']);
  });

  test('until the operator reports the repair', async () => {
    const { lab, inject, heal, play, wait, moves } = await startSite();
    await inject('block-port beta 80');
    await play(flap('alpha', 30), 25);
    await heal('block-port beta 80');
    await lab.runCommand('beta', ['package', 'reset-failed', 'vip']);
    await wait(30);
    expect(moves()).toEqual(['lossy-link beta', 'moved-back alpha', 'lossy-link beta']);
  });

  test('but the avoided node still takes over from a dead one at once', async () => {
    const { lab, inject, play, moves } = await startSite();
    await inject('block-port beta 80');
    await play(flap('alpha', 12), 26);
    expect(moves().at(-1)).toBe('moved-back alpha');
    await play('power-off alpha', 5);
    expect(lab.currentOwner(VIRTUAL_IP)).toBe('beta');
  });
});

test('a move for a failed port stands if that port alone fails on the new node too', async () => {
  const { inject, play, moves } = await startSite({ package: TWO_PORTS });
  await inject('block-port beta 443');
  await play('block-port alpha 443', 35);
  expect(moves()).toEqual(['probe-failed beta']);
});

test(
  'a package whose clients get no answer returns to a lossy node long after its trial',
  { tags: 'release' },
  async () => {
    const { play, moves } = await startSite();
    await play('loss 20% alpha.eth0', 85);
    await play('block-port beta 80', 20);
    expect(moves()).toEqual(['lossy-link beta', 'probe-failed alpha']);
  },
);

test('a package does not chase links that flap in turn, but leaves once the other has stayed up', async () => {
  const { play, wait, moves } = await startSite();
  for (const node of ['alpha', 'beta', 'alpha']) await play(flap(node, 6), 12);
  await play(flap('beta', 25), 25);
  expect(moves()).toEqual(['lossy-link beta']);
  await wait(15);
  expect(moves()).toEqual(['lossy-link beta', 'lossy-link alpha']);
});

test('a repeated failback backs off', async () => {
  const { lab, play, heal, wait, moves, avoided } = await startSite({
    package: { failback: 'automatic', failbackDelay: '1s', movesMax: 20 },
  });
  const backOffs: (number | undefined)[] = [];
  for (let round = 1; round <= 3; round++) {
    await play('service-off alpha vip', 0);
    while (lab.currentOwner(VIRTUAL_IP) !== 'beta') await wait(0.5);
    await heal('service-off alpha vip');
    while (moves().length < 2 * round) await wait(0.5);
    await wait(0.5);
    const { remainingMs = 0 } = (await avoided()).find(({ cause }) => cause === 'move-backs-off') ?? {};
    backOffs.push(5 * Math.ceil(remainingMs / 5000));
  }
  expect(backOffs).toEqual([5, 10, 20]);
  await play('service-off alpha vip', 9);
  await heal('service-off alpha vip');
  await wait(7);
  expect(moves().slice(6)).toEqual(['check-failed beta']);
  await wait(6);
  expect(moves().at(-1)).toBe('failback alpha');
});

describe('without a ping target', () => {
  const NO_TARGETS = { net: { targets: [] } };

  test('a flapping link moves the package, because the gateway answers the standby', async () => {
    const { play, moves } = await startSite(NO_TARGETS);
    await play(flap('alpha', 6), 9);
    expect(moves()).toEqual(['lossy-link beta']);
  });

  test("without a gateway, only the active node's flapping moves the package, and its repair does not", async () => {
    const { play, moves } = await startSite(NO_TARGETS, { hasNoDefaultRoute: true });
    await play(flap('beta', 6), 45);
    expect(moves()).toEqual([]);
    await play(flap('alpha', 6), 45);
    expect(moves()).toEqual(['lossy-link beta']);
  });

  test.for<{ why: string; site: Partial<Site>; expected: string[] }>([
    { why: 'nothing moves, because the gateway shows it', site: {}, expected: [] },
    {
      why: 'the package moves once without a gateway',
      site: { hasNoDefaultRoute: true },
      expected: ['lossy-link beta'],
    },
  ])('if the standby keeps its carrier but shares the outages, $why', async ({ site, expected }) => {
    const { inject, heal, wait, moves, lab } = await startSite(NO_TARGETS, site);
    const faults = ['cut alpha.eth0', 'switch-mute left'];
    for (let i = 0; i < 10; i++) {
      for (const fault of faults) await inject(fault);
      await wait(1);
      for (const fault of faults) await heal(fault);
      await wait(1);
    }
    if (expected.length === 0) expect((await lab.status('beta'))!.packages[0]!.netsLossy).toEqual(['lan']);
    expect(moves()).toEqual(expected);
  });
});
