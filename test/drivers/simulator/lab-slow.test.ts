/** Tests complete scenario runs in the simulator. */

import { describe, expect, test } from 'vitest';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { startLab } from '../../kit/simulator.js';

const TEXT = `
title: two nodes, two switches
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes:
    alpha: { eth0: left, eth1: right }
    beta: { eth0: left, eth1: right }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.1], tcp: [10.77.0.1] }
  routes:
    alpha: ['default via 10.77.0.254 dev eth0 metric 100']
cluster:
  timing: fast
  nets: { public: { heartbeat: public, targets: [10.77.0.254], upDelay: 500ms } }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
    beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 } }
  quorum: none
steps:
  - { at: 1s, fault: cut alpha.eth0 }
  - { at: 2s, heal: cut alpha.eth0 }
  - { at: 3s, fault: 'loss 20%' }
until: 4s
`;
const SCENARIO: Scenario = parseScenario(TEXT, 'drill.yaml');

async function traceOf(seed: number): Promise<string> {
  const lab = new SimulatorLab({ seed });
  await runScenario(SCENARIO, lab);
  return lab.trace();
}

async function built(changed: Partial<Scenario> = {}): Promise<SimulatorLab> {
  const lab = await startLab({ ...SCENARIO, ...changed });
  await lab.runUntil(500);
  return lab;
}

test('the same seed gives a byte-identical simulation trace, and a different seed gives a different one', async () => {
  const first = await traceOf(7);
  expect(first).toContain('switch-done');
  expect(await traceOf(7)).toBe(first);
  expect(await traceOf(8)).not.toBe(first);
});

test('a simulated scenario runs much faster than real time', async () => {
  const quiet = { ...SCENARIO, steps: [], until: 60_000 };
  const { tookMs, verdict } = await runScenario(quiet, new SimulatorLab());
  expect(verdict).toBe('passed');
  expect(tookMs).toBeLessThan(30_000);
});

describe('the actual network state in the simulator', () => {
  test('the simulator reports the actual addresses and routes of each NIC before and after an interface failover', async () => {
    const lab = await built();
    expect(await lab.kernelState('alpha')).toEqual({
      addresses: { eth0: ['10.77.0.1/24', 'fd77::1/64'], eth1: [] },
      routes: ['default via 10.77.0.254 dev eth0 metric 100'],
    });
    await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
    await lab.runUntil(700);
    expect(await lab.kernelState('alpha')).toEqual({
      addresses: { eth0: [], eth1: ['10.77.0.1/24', 'fd77::1/64'] },
      routes: ['default via 10.77.0.254 dev eth1 metric 100'],
    });
    expect(lab.announcements().some(({ address, form }) => address === '10.77.0.1' && form === 'arp-request')).toBe(
      true,
    );
  });

  test('the daemon adds its configured addresses if they are missing at boot', async () => {
    const lab = await built({ topology: { ...SCENARIO.topology, addressesAtBoot: false, routes: {} } });
    await lab.runUntil(1500);
    expect((await lab.kernelState('alpha')).addresses['eth0']).toEqual(['10.77.0.1/24', 'fd77::1/64']);
  });
});

describe('operator commands in the simulator', () => {
  test.each([
    [['link', 'switch', '--net', 'public'], 0],
    [['link', 'switch', '--net', 'nosuch'], 1],
    [['link', 'switch'], 2],
    [['link', 'lock'], 2],
    [['link', 'bend', 'eth0'], 2],
    [['cluster', 'dance'], 2],
    [['link', 'switch', '--nosuch'], 2],
  ])('the simulated command %j exits with code %i', async (command, code) => {
    const result = await (await built()).runCommand('alpha', command);
    expect(result.code, result.stderr).toBe(code);
    expect((code === 0 ? result.stdout : result.stderr).length).toBeGreaterThan(1);
  });

  test('a command exits with code 3 on a node whose daemon was killed', async () => {
    const lab = await built();
    await lab.injectFault({ fault: 'kill', node: 'alpha' });
    expect((await lab.runCommand('alpha', ['link', 'switch', '--net', 'public'])).code).toBe(3);
    expect(await lab.status('alpha')).toBeNull();
    await lab.clearFault({ fault: 'kill', node: 'alpha' });
    await lab.runUntil(1500);
    expect((await lab.status('alpha'))?.node).toBe('alpha');
  });
});

describe('fault injection in the simulator', () => {
  test('an active fault cannot be injected again, and an inactive fault cannot be healed', async () => {
    const lab = await built();
    const cut = { fault: 'cut', at: { node: 'alpha', nic: 'eth0' } } as const;
    await expect(lab.clearFault(cut)).rejects.toThrow('is not active');
    await lab.injectFault(cut);
    await expect(lab.injectFault(cut)).rejects.toThrow('is already active');
    await lab.clearFault(cut);
    await lab.injectFault(cut);
  });

  test('a fault on a missing NIC, trunk or node fails with an error that names it', async () => {
    const lab = await built();
    await expect(lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth7' } })).rejects.toThrow('alpha.eth7');
    await expect(lab.injectFault({ fault: 'trunk', trunk: 'a-b' })).rejects.toThrow('a-b');
    await expect(lab.injectFault({ fault: 'kill', node: 'omega' })).rejects.toThrow('omega');
  });

  test('a fault that the simulator does not support is rejected with an explanation', async () => {
    await expect((await built()).injectFault({ fault: 'rtnl-busy' })).rejects.toThrow('needs --on kernel');
  });

  test('`kill-at` interrupts an interface failover, and the next daemon completes it', async () => {
    const lab = await built();
    const kill = { fault: 'kill-at', node: 'alpha', step: 2 } as const;
    await lab.injectFault(kill);
    await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
    await lab.runUntil(1000);
    expect(await lab.status('alpha')).toBeNull();
    await lab.clearFault(kill);
    await lab.runUntil(3000);
    expect((await lab.kernelState('alpha')).addresses).toEqual({ eth0: [], eth1: ['10.77.0.1/24', 'fd77::1/64'] });
  });

  test('a frozen daemon returns no status and performs no failover until it resumes', async () => {
    const lab = await built();
    await lab.injectFault({ fault: 'freeze', node: 'alpha' });
    await lab.injectFault({ fault: 'cut', at: { node: 'alpha', nic: 'eth0' } });
    await lab.runUntil(2500);
    expect(await lab.status('alpha')).toBeNull();
    expect((await lab.kernelState('alpha')).addresses['eth1']).toEqual([]);
    await lab.clearFault({ fault: 'freeze', node: 'alpha' });
    await lab.runUntil(2700);
    expect((await lab.kernelState('alpha')).addresses['eth1']).toContain('10.77.0.1/24');
    expect(lab.journal().filter(({ event }) => event === 'stalled')).toHaveLength(1);
  });
});

test('the simulator rejects a topology with an unknown switch', async () => {
  const topology = { ...SCENARIO.topology, nodes: { alpha: { eth0: 'nosuch' } } };
  await expect(new SimulatorLab().build({ ...SCENARIO, topology })).rejects.toThrow('nosuch');
});

test('the simulator lab can be destroyed before it is built, and more than once', async () => {
  const lab = new SimulatorLab();
  await lab.destroy();
  await lab.build(SCENARIO);
  await lab.destroy();
  await lab.destroy();
});
