/** L2: a net is left on a dead NIC only as long as there is a reason. */
import { expect, it } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { SwitchInTime } from '../../../src/drill/invariant/switch-in-time.js';
import type { TakeoverState } from '../../../src/takeover/state.js';
import { FakeFacts, machineOf } from './fake-facts.js';

const LEFT = ['L2: public of alpha is left on eth0, which has no carrier, beside a standby that has'];
/** Longer than any switch may take. */
const LONG_MS = 60_000;

/** Its eth0 has lost the carrier; eth1 is well. */
function stand() {
  const facts = new FakeFacts();
  const node = machineOf(facts);
  const nic = (name: string, carrier: boolean) => [
    name,
    { name, admin: true, carrier, has: () => !carrier, cable: { passes: () => true, ends: [] } },
  ];
  const alpha = { powered: true, nics: new Map([nic('eth0', false), nic('eth1', true)] as never) };
  const beta = { powered: true, nics: new Map() };
  const network = {
    hosts: new Map(Object.entries({ alpha, beta })),
    daemons: new Map([['alpha', { node, now: () => facts.now() }]]),
  };
  const rule = new SwitchInTime(facts, { network } as unknown as SimulatorLab);
  const pass = (): string[] => {
    rule.changed();
    facts.pass(LONG_MS);
    return facts.violations;
  };
  return { facts, takeover: node.state.takeover, pass };
}

it('without one', () => {
  expect(stand().pass()).toEqual(LEFT);
});

const LOCK = { owner: 'root', reason: '' };

it.each<[string, (state: TakeoverState) => void, (state: TakeoverState) => void]>([
  ['the NIC is locked', ({ locks }) => (locks['eth0'] = LOCK), ({ locks }) => delete locks['eth0']],
  ['the only standby is locked', ({ locks }) => (locks['eth1'] = LOCK), ({ locks }) => delete locks['eth1']],
  [
    'the net is not served',
    ({ nets }) => (nets['public']!.unsuitable = 'eth0 is a port of the bridge br0'),
    ({ nets }) => (nets['public']!.unsuitable = null),
  ],
  // Its time is over by itself.
  ['a switch to the standby failed', ({ unfit }) => (unfit['eth1'] = { since: 0, until: LONG_MS, times: 1 }), () => {}],
])('%s: until that is over', (_, begin, end) => {
  const { takeover, pass } = stand();
  begin(takeover);
  expect(pass()).toEqual([]);
  end(takeover);
  expect(pass()).toEqual(LEFT);
});

it('a lock of a NIC of another net is none', () => {
  const { takeover, pass } = stand();
  takeover.locks['hb0'] = LOCK;
  expect(pass()).toEqual(LEFT);
});

it.each([
  ['a better standby', [{ fault: 'small-frames' }], Infinity, 1],
  ['a standby that is no better', [{ fault: 'small-frames' }], 300, 0],
  ['a better standby in bad weather', [{ fault: 'small-frames' }, { fault: 'loss' }], Infinity, 0],
])('a NIC that passes small frames only, beside %s', (_, blows, standby, violations) => {
  const facts = new FakeFacts();
  const node = machineOf(facts);
  const nic = (name: string, longest: number, has = false) => [
    name,
    { name, admin: true, carrier: true, has: () => has, cable: { passes: () => true, ends: [], longest } },
  ];
  const alpha = { powered: true, nics: new Map([nic('eth0', 300, true), nic('eth1', standby)] as never) };
  const beta = { powered: true, nics: new Map([nic('eth0', Infinity)] as never) };
  const hosts = new Map(Object.entries({ alpha, beta }));
  const daemons = new Map([['alpha', { node, now: () => facts.now() }]]);
  new SwitchInTime(facts, { network: { hosts, daemons }, blows } as unknown as SimulatorLab).changed();
  facts.pass(LONG_MS);
  expect(facts.violations).toHaveLength(violations);
});
