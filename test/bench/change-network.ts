/**
 * The three initial nodes. A fourth joins during a series of configuration changes that ends with the original
 * configuration.
 */
import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';

export const INITIAL_NODES = ['alpha', 'beta', 'gamma'];
const FOUR = [...INITIAL_NODES, 'delta'];
/** The virtual IPs that stay in their packages through all changes. */
export const UNMOVED_ADDRESSES = ['10.77.0.100', '10.77.0.110'];
export const MOVED_ADDRESS = '10.77.0.101';

/** The configuration changes in order. Each one builds on the previous ones. */
export const CONFIG_CHANGES = [
  'node added',
  'package added',
  'address added',
  'target added',
  'standby added',
  'timing changed',
  'address to another package',
  'node removed',
  'all taken back',
] as const;
type Change = (typeof CONFIG_CHANGES)[number];

/** The changes that reassign `MOVED_ADDRESS` to another package. */
export const ADDRESS_MOVING_CHANGES: readonly string[] = [
  'address to another package',
  'all taken back',
] satisfies Change[];

export function configAfterChange(last: Change): object {
  const made = last === 'all taken back' ? [] : CONFIG_CHANGES.slice(0, CONFIG_CHANGES.indexOf(last) + 1);
  const given = <T>(change: Change, ...parts: T[]): T[] => (made.includes(change) ? parts : []);
  const isMoved = made.includes('address to another package');
  const names = made.includes('node added') && !made.includes('node removed') ? FOUR : INITIAL_NODES;
  const served = (nodes: string[], ...addresses: string[]): object => ({
    nodes,
    resources: addresses.map((address) => ({ address, net: 'public' })),
  });
  return {
    ...(made.includes('timing changed') && { timing: { heartbeat: '200ms', nodeTimeout: '1200ms' } }),
    nets: { public: { heartbeat: 'public', upDelay: '200ms', targets: given('target added', '10.77.0.254') } },
    nodes: Object.fromEntries(
      names.map((name, i) => [
        name,
        { public: { primary: 'eth0', standby: given('standby added', 'eth1'), address: `10.77.0.${i + 1}/24` } },
      ]),
    ),
    packages: {
      web: served(
        [...INITIAL_NODES],
        UNMOVED_ADDRESSES[0]!,
        ...(isMoved ? [] : [MOVED_ADDRESS]),
        ...given('address added', '10.77.0.102'),
      ),
      mail: served(['beta', 'gamma', 'alpha'], UNMOVED_ADDRESSES[1]!, ...(isMoved ? [MOVED_ADDRESS] : [])),
      ...(made.includes('package added') && { db: served(['gamma', 'alpha'], '10.77.0.120') }),
    },
  };
}

export function configChangeScenario(): Scenario {
  const scenario = scenarioSchema.parse({
    title: 'change',
    topology: {
      switches: ['left'],
      nodes: Object.fromEntries(FOUR.map((name) => [name, { eth0: 'left', eth1: 'left' }])),
      clients: {
        client: { switch: 'left', addresses: ['10.77.0.254/24'], probes: [...UNMOVED_ADDRESSES, MOVED_ADDRESS] },
      },
    },
    cluster: configAfterChange('all taken back'),
    differs: { delta: configAfterChange('node added') },
    // This file is listed so that the lab monitors all addresses.
    files: { most: configAfterChange('timing changed') },
    steps: [],
    until: '1s',
  });
  return { ...scenario, name: 'change' };
}
