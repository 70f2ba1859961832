/** Tests what clients get from a node whose interface has failed, and whose other interface works but may not be used. */

import { describe, expect, test } from 'vitest';
import { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { runScenario } from '../../../../src/simulation/scenario-run.js';
import { scenarioKeysOf, SITES } from '../../../matrix/sites.js';

/** Returns the expectations of the scenario that did not hold. */
async function failuresOf(keys: object, steps: object[]): Promise<string[]> {
  const file = { title: 'a stuck network', ...keys, steps, until: '22s' };
  const report = await runScenario(parseScenario(JSON.stringify(file), 'stuck.yaml'), new SimulatorLab({ seed: 1 }));
  return [...report.failures, ...(report.broken === undefined ? [] : [report.broken])];
}

const servedBy = (node: string, within = '5s') => ({ within, holder: { vip: node }, served: ['vip'] });
const stillServedBy = (node: string) => ({ ...servedBy(node, '3s'), throughout: true });
const LOCK_STANDBY = [{ at: '6s', do: 'alpha: link lock eth1' }];
const WORK_ON_CABLE = [
  { at: '6s', do: 'alpha: link switch --net lan --to eth1' },
  { at: '7s', do: 'alpha: link lock eth0' },
];

describe.each(['standby', 'full-arbiter'])('at the site %s', (name) => {
  const site = { ...scenarioKeysOf(SITES[name]!), always: { twoHolders: '0s' } };

  test.each([
    { fault: 'cut alpha.eth0', before: LOCK_STANDBY, locked: 'eth1' },
    { fault: 'drop both alpha.eth0', before: LOCK_STANDBY, locked: 'eth1' },
    // In a pair that has neither a quorum nor a heartbeat link, this fault is a documented limit.
    ...(name === 'standby' ? [] : [{ fault: 'drop in alpha.eth0', before: LOCK_STANDBY, locked: 'eth1' }]),
    { fault: 'drop out alpha.eth0', before: LOCK_STANDBY, locked: 'eth1' },
    { fault: 'cut alpha.eth1', before: WORK_ON_CABLE, locked: 'eth0' },
  ])('the peer serves after $fault, and the locked $locked stays healthy', async ({ fault, before, locked }) => {
    const steps = [
      { at: '9s', fault, expect: servedBy('beta') },
      { at: '16s', expect: { ...stillServedBy('beta'), health: { [`alpha.${locked}`]: 'up' } } },
    ];
    expect(await failuresOf(site, [...before, ...steps])).toEqual([]);
  });

  test.each([{ do: 'alpha: link unlock eth1' }, { heal: 'cut alpha.eth0' }])(
    'the node can serve again after %o',
    async (repair) => {
      const steps = [
        { at: '7s', fault: 'cut alpha.eth0', expect: servedBy('beta') },
        { at: '11s', ...repair },
        { at: '19s', fault: 'service-off beta vip', expect: servedBy('alpha') },
      ];
      expect(await failuresOf(site, [...LOCK_STANDBY, ...steps])).toEqual([]);
    },
  );

  test('a lock that has been lifted moves no package', async () => {
    const steps = [
      { at: '7s', do: 'alpha: link unlock eth1' },
      { at: '8s', fault: 'cut alpha.eth0' },
      { at: '9s', expect: stillServedBy('alpha') },
    ];
    expect(await failuresOf(site, [...LOCK_STANDBY, ...steps])).toEqual([]);
  });
});

test('a locked standby goes on serving the network that already uses it', async () => {
  const wires = { eth0: 'lan', eth1: 'lan', eth2: 'lan', hb0: 'heart' };
  const nets = (n: number) => ({
    public: { primary: 'eth0', standby: ['eth2'], address: `10.77.0.${n}/24` },
    back: { primary: 'eth1', standby: ['eth2'], address: `10.79.0.${n}/24` },
    cable: { primary: 'hb0', address: `10.78.0.${n}/24` },
  });
  const onNet = (net: string, address: string) => ({ nodes: ['alpha', 'beta'], resources: [{ address, net }] });
  const topology = {
    switches: ['lan', 'heart'],
    nodes: { alpha: wires, beta: wires },
    clients: {
      client: { switch: 'lan', addresses: ['10.77.0.50/24'], probes: ['10.77.0.100'] },
      app: { switch: 'lan', addresses: ['10.79.0.50/24'], probes: ['10.79.0.100'] },
    },
  };
  const cluster = {
    quorum: 'none',
    nets: { public: {}, back: {}, cable: { heartbeat: 'private' } },
    nodes: { alpha: nets(1), beta: nets(2) },
    packages: { vip: onNet('public', '10.77.0.100'), db: onNet('back', '10.79.0.100') },
  };
  const steps = [
    { at: '6s', fault: 'cut alpha.eth1', expect: { carried: { '10.79.0.100': 'alpha.eth2' } } },
    { at: '8s', do: 'alpha: link lock eth2' },
    { at: '9s', fault: 'cut alpha.eth0', expect: servedBy('beta') },
    { at: '15s', expect: { throughout: true, holder: { db: 'alpha' }, served: ['db'] } },
  ];
  expect(await failuresOf({ topology, cluster }, steps)).toEqual([]);
});
