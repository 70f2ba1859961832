import { describe, expect, test } from 'vitest';
import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import { filterPolls, isolatePorts, startBondedPair, type Step } from './bonded-pair.js';

const start = (options?: Parameters<typeof startBondedPair>[1]) => startBondedPair('bond-uplink-lost', options);
const ROUTER = 'client-off router';

function withVirtualMac({ cluster }: Scenario) {
  const { web } = cluster['packages'] as { web: { resources: object[] } };
  Object.assign(web.resources[0]!, { mac: '02:ba:73:00:00:64' });
}

describe('with bondPorts: steer', () => {
  test.each(['drop both', 'drop out', 'drop in'])('"%s" on the active port costs no failover', async (fault) => {
    const { ports, outageMs, events, blamed } = await start({ edit: withVirtualMac });
    expect(ports()).toEqual(['active up', 'backup up']);
    const outage = await outageMs(`${fault} alpha.eth0`, 'wait 6');
    expect(ports()).toEqual(['backup failed unreachable', 'active up']);
    expect(outage).toBeGreaterThan(0);
    expect(outage).toBeLessThan(1000);
    expect(events('package').filter(({ node }) => node === 'beta')).toEqual([]);
    expect(blamed()).toEqual(['alpha.eth0']);
  });

  test('a port that could not send stays named until it has worked, and is still tried as the last way out', async () => {
    const { play, ports } = await start();
    await play('drop out alpha.eth0', 'wait 2', 'heal drop out alpha.eth0', 'wait 3');
    expect(ports()).toEqual(['backup failed unreachable', 'active up']);
    await play('drop both alpha.eth1', 'wait 2');
    expect(ports()).toEqual(['active up', 'backup failed unreachable']);
  });

  test('the losses of a port that was left do not count against the bond', async () => {
    const { play, events } = await start();
    for (const fault of ['both alpha.eth0', 'out alpha.eth1', 'in alpha.eth0', 'both alpha.eth1']) {
      await play(`drop ${fault}`, 'wait 1.5', `heal drop ${fault}`, 'wait 1.5');
    }
    expect(events('port-steered')).toHaveLength(4);
    expect(events('package').filter(({ node }) => node === 'beta')).toEqual([]);
  });

  test('a port that is dead from the start is left', async () => {
    const { play, ports } = await start({ before: ['drop both alpha.eth0'] });
    await play('wait 2');
    expect(ports()).toEqual(['backup failed unreachable', 'active up']);
  });

  test('a trial that does not help is undone, and a later one finds the repair', async () => {
    const { play, ports, events, blamed, outageMs } = await start();
    await play('switch-mute lan', 'trunk lan-edge', 'wait 10');
    const causes = events('port-steered').flatMap(({ node, cause }) => (node === 'alpha' ? cause : []));
    expect(causes).toEqual(['port-trial', 'port-trial-failed']);
    expect([ports()[0], blamed()]).toEqual(['active untested', []]);
    await play('heal switch-mute lan', 'wait 24');
    expect(await outageMs('wait 1')).toBe(0);
  });

  test('the package fails over if both ports are dead', async () => {
    const { outageMs, lab } = await start();
    expect(await outageMs('drop both alpha.eth0', 'drop both alpha.eth1', 'wait 4')).toBeLessThan(1500);
    expect(lab.watcher.answering('10.77.0.100')).toContain('beta');
  });

  test.each<{ why: string; before?: Step[]; steps: Step[]; named?: string[] }>([
    { why: 'the router dies and returns', steps: [ROUTER, 'wait 5', `heal ${ROUTER}`] },
    { why: 'the peer dies', steps: ['power-off beta'] },
    { why: 'the router and the peer die together', steps: [ROUTER, 'power-off beta'] },
    { why: 'the daemon stalls', steps: ['freeze-for alpha 3s', 'wait 3'] },
    { why: 'the switch filters polls', before: [filterPolls], steps: [ROUTER] },
    { why: 'the switch begins to filter polls', steps: [filterPolls, 'wait 4', ROUTER] },
    { why: 'the ports are isolated', before: [isolatePorts], steps: [ROUTER] },
    { why: 'the ports become isolated', steps: [isolatePorts, 'wait 4', ROUTER] },
    { why: 'the backup dies after the router', steps: [ROUTER, 'wait 2', 'drop both alpha.eth1'] },
    {
      why: 'the backup dies before the router',
      steps: ['drop both alpha.eth1', 'wait 4', ROUTER],
      named: ['alpha.eth1'],
    },
  ])('no port is changed if $why', async ({ before = [], steps, named = [] }) => {
    const { play, events, blamed } = await start({ before });
    await play(...steps, 'wait 4');
    expect([events('port-steered'), blamed()]).toEqual([[], named]);
  });
});

const PORTS = ['eth0', 'eth1'];

describe('a bond that returns to its primary', () => {
  test.each(PORTS)('is steered back if %s does not forward yet', async (primary) => {
    const { play, outageMs, holders, blamed } = await start({ bond: { primary } });
    const cables = [`alpha.${primary}`, `beta.${primary}`];
    await play(...cables.flatMap((it) => [`cut ${it}`, `drop both ${it}`]), 'wait 2');
    expect(await outageMs(...cables.map((it) => `heal cut ${it}`), 'wait 3')).toBeLessThan(1500);
    expect([holders(), blamed().sort()]).toEqual([['alpha'], cables]);
  });

  test('stays there if the port works, even when the router dies soon afterward', async () => {
    const { play, events, ports } = await start({ bond: { primary: 'eth0' } });
    await play('cut alpha.eth0', 'wait 2', 'heal cut alpha.eth0', 'wait 0.5', ROUTER, 'wait 4');
    expect([events('port-steered'), ports()[0]]).toEqual([[], expect.stringMatching(/^active/)]);
  });
});

describe.each(PORTS)('with cards that discard their own source address, and %s active', (active) => {
  const backup = PORTS.find((it) => it !== active)!;
  const prune = ['alpha', 'beta'].flatMap((node) => PORTS.map((nic) => `prune-source ${node}.${nic}`));
  const startPruned = (before = prune) => start({ before, bond: { primary: active } });

  test('a dead backup is named until its repair', async () => {
    const { play, ports } = await startPruned();
    expect(ports()).toContain('backup up');
    await play(`drop both alpha.${backup}`, 'wait 4');
    expect(ports()).toContain('backup failed deaf');
    await play(`heal drop both alpha.${backup}`, 'wait 3');
    expect(ports()).toContain('backup up');
  });

  test.each(['drop both', 'drop out', 'drop in'])('"%s" on the active port is steered', async (fault) => {
    const { outageMs, holders, blamed } = await startPruned();
    expect(await outageMs(`${fault} alpha.${active}`, 'wait 3')).toBeLessThan(1000);
    expect([holders(), blamed()]).toEqual([['alpha'], [`alpha.${active}`]]);
  });

  test.each<{ why: string; steps: Step[] }>([
    { why: 'the router dies and returns', steps: [ROUTER, 'wait 3', `heal ${ROUTER}`] },
    { why: 'the peer dies', steps: ['power-off beta'] },
    { why: 'the router and the peer die together', steps: [ROUTER, 'power-off beta'] },
    { why: 'the switch begins to filter polls', steps: [filterPolls] },
  ])('no port is blamed or changed if $why', async ({ steps }) => {
    const { play, events, blamed } = await startPruned([]);
    await play(...prune, 'wait 3', ...steps, 'wait 4');
    expect([events('port-steered'), blamed()]).toEqual([[], []]);
  });
});

test('by default, a dead active port is only named', async () => {
  const { play, ports, events } = await startBondedPair('bond-backup-dead');
  await play('drop both alpha.eth0', 'wait 7');
  expect([ports(), events('port-steered')]).toEqual([['active failed unreachable', 'backup untested'], []]);
  await play('heal drop both alpha.eth0', 'wait 4');
  expect(ports()).toEqual(['active up', 'backup up']);
});

test('a backup port is blamed only if it has heard polls before, and until it hears them again', async () => {
  const fault = 'drop both alpha.eth1';
  const { play, ports } = await start({ before: [fault] });
  expect(ports()[1]).toBe('backup untested unheard');
  await play(`heal ${fault}`, 'wait 1', fault, 'wait 3', ROUTER, 'wait 3');
  expect(ports()[1]).toBe('backup failed deaf');
  await play(`heal ${fault}`, 'wait 3');
  expect(ports()[1]).toBe('backup up');
});

test("with bondPorts: ignore, nothing listens, but a virtual MAC address follows the driver's own failover", async () => {
  const { ports, lab, events, play } = await start({ net: { bondPorts: 'ignore' }, edit: withVirtualMac });
  await play('cut alpha.eth0', 'wait 0.3', 'heal cut alpha.eth0', 'wait 0.3');
  expect(ports()).toEqual(['backup', 'active']);
  expect(
    lab.network.hosts
      .get('alpha')!
      .nics.get('bond0')!
      .lag!.ports.map(({ listeners }) => listeners.size),
  ).toEqual([0, 0]);
  expect(events('announced')).toContainEqual(expect.objectContaining({ cause: 'port', address: '10.77.0.100' }));
});
