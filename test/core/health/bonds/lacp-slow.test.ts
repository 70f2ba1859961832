import { describe, expect, test } from 'vitest';
import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import { ETHERTYPE_ARP, ETHERTYPE_MEMBER_POLL } from '../../../../src/core/wire/ethernet.js';
import { decodeEchoFrame } from '../../../../src/core/wire/icmp-echo.js';
import { MEMBER_PING_ID } from '../../../../src/core/wire/member-poll.js';
import {
  addPackageOnBeta,
  filterPolls,
  isolatePorts,
  SECOND_VIRTUAL_IP,
  sendPollsOfLastRelease,
  startBondedPair,
  type Step,
} from './bonded-pair.js';

const start = (options?: Parameters<typeof startBondedPair>[1]) => startBondedPair('lacp-member-dead', options);

const FAULTS = ['drop both', 'drop out', 'drop in'].flatMap((kind) =>
  ['eth0', 'eth1'].map((nic) => [kind, `alpha.${nic}`]),
);

test.each(FAULTS)('"%s %s" is named until its repair', async (kind, port) => {
  const { play, ports, blamed } = await start();
  expect(ports()).toEqual(['active up', 'active up']);
  await play(`${kind} ${port}`, 'wait 7');
  expect(ports()).toContain(`active failed ${kind === 'drop in' ? 'deaf' : 'mute'}`);
  await play(`heal ${kind} ${port}`, 'wait 4');
  expect([ports(), blamed()]).toEqual([['active up', 'active up'], [port]]);
});

test.each(FAULTS)('with MLAG, "%s %s" does not blame the peer', async (kind, port) => {
  const { play, blamed } = await startBondedPair('mlag-switch-cut-off');
  await play(`${kind} ${port}`, 'wait 8');
  expect(blamed()).toEqual([port]);
});

test.each([
  { why: 'was dead from the start', options: { before: ['drop both alpha.eth0'] }, steps: [] },
  { why: 'has no ping target', options: { net: { targets: [] } }, steps: ['drop both alpha.eth0'] },
  { why: 'has no peer', options: {}, steps: ['power-off beta', 'wait 2', 'drop out alpha.eth0', 'wait 8'] },
])('a member is named although it $why', async ({ options, steps }) => {
  const { play, blamed } = await start(options);
  await play(...steps, 'wait 6');
  expect(blamed()).toEqual(['alpha.eth0']);
});

test.each<{ why: string; steps: Step[] }>([
  { why: 'the router dies', steps: ['client-off router'] },
  { why: 'the peer reboots', steps: ['power-off beta', 'wait 5', 'heal power-off beta'] },
  { why: 'the daemon stalls', steps: ['freeze-for alpha 3s'] },
  { why: 'a cable is replugged', steps: ['cut beta.eth0', 'wait 5', 'heal cut beta.eth0'] },
  { why: 'the switch filters polls', steps: [filterPolls] },
  { why: 'the ports are isolated', steps: [isolatePorts] },
  { why: 'the only witness limits pings', steps: ['power-off beta', 'limit-pings router 2', 'wait 30'] },
])('no member is blamed if $why', async ({ steps }) => {
  const { play, blamed } = await start();
  await play(...steps, 'wait 7');
  expect(blamed()).toEqual([]);
});

const VIRTUAL_IP = '10.77.0.100';
/** With each of these hashes, one of the standby's members carries its heartbeats and polls, but not its pings. */
const HASHES = [4, 5, 6];
const MEMBERS = HASHES.flatMap((hash) => ['eth0', 'eth1'].map((nic) => ({ hash, nic })));

describe('in a pair without a quorum', () => {
  const startPair = (options?: Parameters<typeof start>[0]) => startBondedPair('lacp-standby-member-dead', options);

  test.each(MEMBERS)('a dead $nic on the standby goes unnoticed by clients with hash $hash', async ({ hash, nic }) => {
    const { outageMs, holders, blamed } = await startPair({ bond: { hash } });
    expect(await outageMs(`drop both beta.${nic}`, 'wait 4', `heal drop both beta.${nic}`, 'wait 2')).toBe(0);
    expect([holders(), blamed()]).toEqual([['alpha'], [`beta.${nic}`]]);
  });

  test.each([1, 5, 7])(
    'nodes with a package each do not both yield when the heartbeats are lost, with hash %i',
    async (hash) => {
      const { play, lab } = await startPair({ bond: { hash }, edit: addPackageOnBeta });
      const holderCounts = () =>
        [VIRTUAL_IP, SECOND_VIRTUAL_IP].map((address) => lab.watcher.answering(address).length);
      await play('drop both alpha.eth1', 'wait 8');
      expect(holderCounts()).toEqual([1, 1]);
      await play('heal drop both alpha.eth1', 'wait 3');
      expect(holderCounts()).toEqual([1, 1]);
    },
  );

  test('a standby that only misses the heartbeats stays idle with the fast timing too', async () => {
    const edit = ({ cluster }: Scenario) => void (cluster['timing'] = 'fast');
    const { outageMs, holders } = await startPair({ bond: { hash: 4 }, edit });
    expect([await outageMs('drop both beta.eth1', 'wait 2'), holders()]).toEqual([0, ['alpha']]);
  });

  test('the standby still takes over with a dead member, once the active node dies', async () => {
    const { play, lab } = await startPair();
    await play('drop both beta.eth0', 'wait 4', 'power-off alpha', 'wait 3');
    expect(lab.watcher.answering(VIRTUAL_IP)).toEqual(['beta']);
  });

  test('the member polls of version 0.8.0 are no sign of life', async () => {
    const { play, holders } = await startPair({ before: [sendPollsOfLastRelease('alpha')] });
    await play('drop both beta.eth0', 'wait 3');
    expect(holders()).toEqual(['alpha', 'beta']);
  });

  test.each([
    { hash: 0, nic: 'eth0', carries: 'the pings' },
    { hash: 0, nic: 'eth1', carries: 'neither pings nor heartbeats' },
    { hash: 1, nic: 'eth0', carries: 'the pings' },
    { hash: 2, nic: 'eth0', carries: 'the heartbeats and the polls' },
  ])('under steer, the package leaves a dead $nic that carries $carries with hash $hash', async ({ hash, nic }) => {
    const { play, outageMs, lab, status } = await startPair({ bond: { hash }, net: { bondPorts: 'steer' } });
    await play(`drop both alpha.${nic}`, 'wait 6');
    expect([await outageMs('wait 1'), lab.watcher.answering(VIRTUAL_IP)]).toEqual([0, ['beta']]);
    await play(`heal drop both alpha.${nic}`, 'wait 5');
    expect(status('alpha').nics[0]!.ports!.map(({ health }) => health)).toEqual(['up', 'up']);
    expect(lab.watcher.answering(VIRTUAL_IP)).toEqual(['beta']);
  });

  const steer = { bondPorts: 'steer' };
  test.each([
    { why: 'the setting is watch', options: {} },
    { why: 'loss is only reported', options: { net: { ...steer, quality: { reportOnly: true } } } },
    { why: 'the peer runs 0.8.0', options: { net: steer, before: [sendPollsOfLastRelease('beta')] } },
    { why: 'only the heartbeats are lost', options: { net: steer, bond: { hash: 1 } } },
    { why: 'the peer has a dead member too', options: { net: steer }, also: ['drop both beta.eth1'] },
  ])('a bond with a dead member keeps its package if $why', async ({ options, also = [] }) => {
    const { play, holders, blamed } = await startPair({ bond: { hash: 0 }, ...options });
    await play(...also, 'drop both alpha.eth1', 'wait 9');
    expect(blamed()).toContain('alpha.eth1');
    expect(holders()).toEqual(['alpha']);
  });

  test('a healthy node adds only one ping a second to the polls of its members', async () => {
    const { play, lab } = await startPair();
    const sent = { polls: 0, pings: 0 };
    for (const nic of ['eth0', 'eth1']) {
      const port = lab.network.ports.get(`alpha.${nic}`)!;
      const receive = port.receive.bind(port);
      port.receive = (frame, hops) => {
        if (frame.etherType === ETHERTYPE_MEMBER_POLL) sent.polls++;
        if (decodeEchoFrame(frame.bytes)?.id === MEMBER_PING_ID) sent.pings++;
        receive(frame, hops);
      };
    }
    await play('wait 10');
    // Two members poll four groups, at most every 400 ms.
    expect(sent.polls).toBeLessThanOrEqual(2 * 4 * 25);
    expect(sent.pings).toBeGreaterThan(5);
    expect(sent.pings).toBeLessThanOrEqual(10);
  });

  test('announcements leave through every member', async () => {
    const { play, lab } = await startPair();
    const senders = new Set<string>();
    for (const nic of ['eth0', 'eth1']) {
      const port = lab.network.ports.get(`beta.${nic}`)!;
      const receive = port.receive.bind(port);
      port.receive = (frame, hops) => {
        const arp = frame.etherType === ETHERTYPE_ARP ? frame.bytes : undefined;
        if (arp?.subarray(28, 32).join('.') === VIRTUAL_IP && arp.subarray(38, 42).join('.') === VIRTUAL_IP) {
          senders.add(nic);
        }
        receive(frame, hops);
      };
    }
    await play('power-off alpha', 'wait 3');
    expect(senders).toEqual(new Set(['eth0', 'eth1']));
  });
});

describe('with MLAG', () => {
  const startMlag = (options?: Parameters<typeof start>[0]) =>
    startBondedPair('mlag-switch-cut-off', { net: { bondPorts: 'steer' }, ...options });

  const swapCables = ({ topology }: Scenario) => {
    for (const node of ['alpha', 'beta']) topology.nodes[node] = { eth0: 'lan', eth1: 'edge' };
  };

  test.each(MEMBERS)('$nic is named while its switch is cut off, with hash $hash', async ({ hash, nic }) => {
    const { play, ports, blamed, events } = await startMlag({
      bond: { hash },
      ...(nic === 'eth1' && { edit: swapCables }),
    });
    await play('trunk lan-edge', 'wait 14');
    expect(blamed().sort()).toEqual([`alpha.${nic}`, `beta.${nic}`]);
    await play('heal trunk lan-edge', 'wait 5');
    expect([...ports('alpha'), ...ports('beta')]).toEqual(Array(4).fill('active up'));
    expect(events('package').filter(({ cause }) => cause === 'lossy-link')).toEqual([]);
  });

  test.each<{ why: string; before?: Step[]; steps: Step[] }>([
    { why: 'the router limits pings', steps: ['limit-pings router 2', 'wait 20'] },
    { why: 'the router dies and returns', steps: ['client-off router', 'wait 6', 'heal client-off router'] },
    { why: 'the peer dies', steps: ['power-off beta'] },
    { why: 'one member has never reached the target', before: ['trunk lan-edge'], steps: ['wait 30'] },
  ])('no member is blamed if $why', async ({ before = [], steps }) => {
    const { play, blamed, holders } = await startMlag({ before });
    await play(...steps, 'wait 10');
    expect([blamed(), holders()]).toEqual([[], ['alpha']]);
  });
});
