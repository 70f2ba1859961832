/** Three nodes and a fourth that may join, and a round of changes of their file that ends where it began. */
import { scenarioSchema, type Scenario } from '../../src/drill/scenario.js';

export const THREE = ['alpha', 'beta', 'gamma'];
const FOUR = [...THREE, 'delta'];
/** They stay in their packages. */
export const KEPT = ['10.77.0.100', '10.77.0.110'];
export const MOVED = '10.77.0.101';

/** Each is made on top of those before it. */
export const CHANGES = [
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
type Change = (typeof CHANGES)[number];

/** These give `MOVED` to another package. */
export const MOVING: readonly string[] = ['address to another package', 'all taken back'] satisfies Change[];

export function fileAfter(last: Change): object {
  const made = last === 'all taken back' ? [] : CHANGES.slice(0, CHANGES.indexOf(last) + 1);
  const given = <T>(change: Change, ...parts: T[]): T[] => (made.includes(change) ? parts : []);
  const isMoved = made.includes('address to another package');
  const names = made.includes('node added') && !made.includes('node removed') ? FOUR : THREE;
  const served = (nodes: string[], ...addresses: string[]): object => ({
    nodes,
    movesMax: 1000,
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
      web: served([...THREE], KEPT[0]!, ...(isMoved ? [] : [MOVED]), ...given('address added', '10.77.0.102')),
      mail: served(['beta', 'gamma', 'alpha'], KEPT[1]!, ...(isMoved ? [MOVED] : [])),
      ...(made.includes('package added') && { db: served(['gamma', 'alpha'], '10.77.0.120') }),
    },
  };
}

export function changeNetwork(): Scenario {
  const story = scenarioSchema.parse({
    title: 'change',
    topology: {
      switches: ['left'],
      nodes: Object.fromEntries(FOUR.map((name) => [name, { eth0: 'left', eth1: 'left' }])),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'], probes: [...KEPT, MOVED] } },
    },
    cluster: fileAfter('all taken back'),
    differs: { delta: fileAfter('node added') },
    // So that the lab watches all addresses.
    files: { most: fileAfter('timing changed') },
    steps: [],
    until: '1s',
  });
  return { ...story, name: 'change' };
}
