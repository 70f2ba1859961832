/** Tests a gateway pair, which has no ping target on its LAN and no addresses of its own on its WAN. */

import { describe, expect, test } from 'vitest';
import { parseFault, type Scenario } from '../../../../drivers/scenario/scenario.js';
import { arpRequest } from '../../../../src/core/wire/arp.js';
import { serviceStates } from '../../../../src/render/alarm/service-state.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLab } from '../../../kit/simulator.js';

const silent = (nic: string) => `drop both ${nic}`;
const heal = (fault: string) => `-${fault}`;
const ALPHA = silent('alpha.eth0');
const BETA = silent('beta.eth0');
const QUIET = [silent('client.eth0'), silent('printer.eth0')];
const NO_UPLINKS = ['cut alpha.eth1', 'cut beta.eth1'];

async function start(name = 'gateway-silent-port', keys: object = {}, edit?: (scenario: Scenario) => void) {
  const scenario = structuredClone(loadScenario(name));
  Object.assign(scenario.cluster, keys);
  edit?.(scenario);
  const lab = await startLab(scenario);
  /** Plays the faults and the waits in seconds, and returns the nodes on which the package started. */
  const play = async (...steps: (string | number)[]) => {
    const since = lab.now();
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
    const starts = lab.journal().filter(({ event, at, to }) => event === 'package' && at >= since && to === 'running');
    return starts.map(({ node }) => node);
  };
  /** Lets the interface receive an ARP request from that address twice a second, whatever its cable does. */
  const chatter = (node: string, nic: string, sender: string) => {
    const host = lab.network.hosts.get(node)!;
    const source = '02:00:00:00:00:99';
    const bytes = arpRequest(source, sender, '10.77.0.99');
    host.nics.get(nic)!.receive({ destination: 'ff:ff:ff:ff:ff:ff', source, etherType: 0x0806, bytes }, 1);
    host.sim.clock.after(500, () => chatter(node, nic, sender));
  };
  await play(4);
  return { lab, play, chatter, status: (node: string) => lab.network.daemons.get(node)!.status()! };
}

test.each([
  ['a silent port', [ALPHA, 3]],
  ['a pulled cable', ['cut alpha.eth0', 2]],
  ['a port that stays silent after a reboot of the switch', ['switch-mute lan', ALPHA, 5, heal('switch-mute lan'), 3]],
  ['a port that fell silent while the standby was off', ['power-off beta', 3, ALPHA, 3, heal('power-off beta'), 35]],
  ['a silent port, which a restart does not repair', [ALPHA, 3, 'restart alpha', 20]],
])('the package leaves %s', async (_, steps) => {
  const { play } = await start();
  expect(await play(...steps)).toEqual(['beta']);
});

test.each([
  ['a quiet LAN', [...QUIET, ALPHA, 10]],
  ['a silent standby port', [BETA, 10, heal(BETA), 3]],
  ['a silent standby port on a quiet LAN', [...QUIET, BETA, 10]],
  ['a reboot of the switch', ['switch-mute lan', 5, heal('switch-mute lan'), 5]],
  ['a standby that hangs', [silent('client.eth0'), 'freeze-for beta 3s', 6]],
])('%s moves nothing', async (_, steps) => {
  const { play, lab } = await start();
  expect(await play(...steps)).toEqual([]);
  expect(lab.watcher.answering('10.77.0.100')).toEqual(['alpha']);
});

test.each([
  ['10.77.0.60', ['beta']],
  ['192.168.9.1', []],
  ['0.0.0.0', []],
  ['10.77.0.1', []],
  ['10.77.0.100', []],
])('only another host of the subnet decides: %s', async (sender, starts) => {
  const { play, chatter } = await start();
  chatter('beta', 'eth0', sender);
  expect(await play(...QUIET, ALPHA, 5)).toEqual(starts);
});

describe('a suspected interface first asks the hosts that it knows', () => {
  /** Puts the standby and the guests behind a trunk. The guests ping the gateway, and `client` is quiet. */
  async function startWithGuests(count: number) {
    const site = await start(undefined, {}, ({ topology }) => {
      const client = { ...topology.clients['client']!, probes: [] };
      topology.switches.push('host');
      topology.trunks.push('lan-host');
      topology.nodes['beta']!['eth0'] = 'host';
      topology.clients = { client };
      for (let i = 0; i < count; i++) {
        topology.clients[`guest${i}`] = {
          ...client,
          switch: 'host',
          addresses: [`10.77.0.${20 + i}/24`],
          probes: ['10.77.0.100'],
        };
      }
    });
    const { clients, hosts } = site.lab.network;
    const meetClient = () => {
      const { nic } = clients.get('client')!;
      nic.transmitBytes(arpRequest(nic.mac, '10.77.0.50', '10.77.0.100'));
    };
    const knownToAlpha = () => hosts.get('alpha')!.neighbours.on('eth0').length;
    return { ...site, meetClient, knownToAlpha };
  }

  test.each([1, 10])('one quiet client outweighs %i guests behind the cut', async (count) => {
    const { play, meetClient, knownToAlpha, status } = await startWithGuests(count);
    meetClient();
    await play(1);
    expect(knownToAlpha()).toBeGreaterThan(count);
    expect(await play('trunk lan-host', 12)).toEqual([]);
    expect(status('alpha').nics[0]).toMatchObject({ health: 'up' });
  });

  test('a dead port fails over although its client last spoke a minute ago', async () => {
    const { play, meetClient } = await startWithGuests(1);
    meetClient();
    expect(await play('client-off guest0', 60, heal('client-off guest0'), ALPHA, 5)).toEqual(['beta']);
  });

  test('a wrong verdict ends when a client answers again', async () => {
    const { play, meetClient, status } = await startWithGuests(1);
    meetClient();
    expect(await play(1, 'client-off client', 'trunk lan-host', 5)).toEqual(['beta']);
    await play(heal('client-off client'), 5);
    expect(status('alpha').nics[0]).toMatchObject({ health: 'up' });
  });

  test('with nobody to ask, the package stays', async () => {
    const { play, chatter, status } = await startWithGuests(0);
    chatter('beta', 'eth0', '10.77.0.60');
    expect(await play('trunk lan-host', 8)).toEqual([]);
    expect(status('alpha').nics[0]).toMatchObject({ health: 'up', reason: 'isolated' });
  });

  test('an idle node with nobody to ask is still kept from receiving the package', async () => {
    const { play, status } = await start();
    await play(BETA, 4);
    expect(status('beta').nics[0]).toMatchObject({ health: 'down', reason: 'silent' });
  });

  test('departed clients prove nothing once the peer is dead', async () => {
    const { play, status, lab } = await start();
    await play(...QUIET, 'power-off beta', 10);
    expect(status('alpha').nics[0]).toMatchObject({ health: 'up' });
    expect(lab.watcher.answering('10.77.0.100')).toEqual(['alpha']);
  });
});

test('frames from its own switch do not bring a silent port back, but those of a host do', async () => {
  const { play, chatter, status } = await start();
  await play(ALPHA, 3);
  chatter('alpha', 'eth0', '192.168.9.1');
  await play(5);
  expect(status('alpha').nics[0]).toMatchObject({ health: 'down', reason: 'silent' });
  chatter('alpha', 'eth0', '10.77.0.60');
  await play(5);
  expect(status('alpha').nics[0]).toMatchObject({ health: 'up' });
});

test('frames are inspected only while polls are missing', async () => {
  const { play, lab } = await start();
  const sampled = () => [...lab.network.hosts.get('beta')!.sampledSenders.keys()];
  expect(sampled()).toEqual([]);
  await play(...QUIET, ALPHA, 2);
  expect(sampled()).toEqual(['eth0']);
  await play(heal(ALPHA), 2);
  expect(sampled()).toEqual([]);
});

test('a standby interface of the same node is a witness too', async () => {
  const { play, chatter, status } = await start('two-nics-one-dies');
  chatter('alpha', 'eth1', '10.77.0.60');
  await play(ALPHA, 5);
  expect(status('alpha').nets[0]!.carrier).toBe('eth1');
});

describe('without any uplink', () => {
  test.each(['power-off alpha', 'stop alpha', 'cut alpha.eth0'])('the LAN address fails over: %s', async (fault) => {
    const { play, status, lab } = await start();
    expect(await play(...NO_UPLINKS, 3)).toEqual([]);
    expect(await play(fault, 4)).toEqual(['beta']);
    expect(lab.watcher.answering('10.77.0.100')).toEqual(['beta']);
    expect(serviceStates(status('beta'))[0]).toMatchObject({ state: 'degraded', severity: 'critical' });
    expect(status('beta').packages[0]).toMatchObject({ netsDown: ['wan'], addressesUp: ['10.77.0.100'] });
  });

  test('the package goes to the node whose uplink returns first', async () => {
    const { play } = await start();
    expect(await play(...NO_UPLINKS, 3, heal('cut beta.eth1'), 4)).toEqual(['beta']);
  });

  test('the LAN address also fails over with a fence agent', async () => {
    const { play, lab } = await start(undefined, { fenceAgents: [{ command: ['/lab/power'] }] });
    expect(await play(...NO_UPLINKS, 3)).toEqual([]);
    expect(await play('stop alpha', 4)).toEqual(['beta']);
    expect(lab.watcher.answering('10.77.0.100')).toEqual(['beta']);
  });

  test('a file without "onTargetLoss: keep" still needs every network', async () => {
    const { play } = await start(undefined, { onTargetLoss: 'surrender' });
    expect(await play(...NO_UPLINKS, 3, 'power-off alpha', 4)).toEqual([]);
  });
});
