/** Tests invariant L2: a network stays on a dead NIC only as long as there is a reason. */

import { expect, it } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { TakeoverState } from '../../../src/core/takeover/state.js';
import { TimelyNicFailoverInvariant } from '../../../src/simulation/invariant/timely-nic-failover.js';
import { FakeFacts, createStateMachine } from './fake-facts.js';

const LEFT = ['L2: alpha left network public on eth0, which has no carrier, although a standby interface has one'];
/** This is longer than any interface failover may take. */
const LONG_MS = 60_000;

/** Builds a node whose eth0 has lost carrier and whose eth1 is healthy. */
function fixture() {
  const facts = new FakeFacts();
  const node = createStateMachine(facts);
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
  const rule = new TimelyNicFailoverInvariant(facts, { network } as unknown as SimulatorLab);
  const pass = (): string[] => {
    rule.changed();
    facts.pass(LONG_MS);
    return facts.violations;
  };
  return { facts, takeover: node.state.takeover, pass };
}

it('L2: the invariant checker reports addresses that stay on a dead NIC without a reason', () => {
  expect(fixture().pass()).toEqual(LEFT);
});

const LOCK = { owner: 'root', reason: '' };

it.each<[string, (state: TakeoverState) => void, (state: TakeoverState) => void]>([
  ['the NIC is locked', ({ locks }) => (locks['eth0'] = LOCK), ({ locks }) => delete locks['eth0']],
  ['the only standby is locked', ({ locks }) => (locks['eth1'] = LOCK), ({ locks }) => delete locks['eth1']],
  [
    'the net is not served',
    ({ nets }) => (nets['public']!.evaluation.unsuitable = 'eth0 is a port of the bridge br0'),
    ({ nets }) => (nets['public']!.evaluation.unsuitable = null),
  ],
  // This condition expires by itself.
  [
    'the standby is held back after a failed switch',
    ({ unfit }) => (unfit['eth1'] = { since: 0, until: LONG_MS, times: 1 }),
    () => {},
  ],
])('L2: the invariant checker allows addresses to stay on a dead NIC only while %s', (_, begin, end) => {
  const { takeover, pass } = fixture();
  begin(takeover);
  expect(pass()).toEqual([]);
  end(takeover);
  expect(pass()).toEqual(LEFT);
});

it("L2: the invariant checker does not accept a lock on another network's NIC as a reason to stay on a dead NIC", () => {
  const { takeover, pass } = fixture();
  takeover.locks['hb0'] = LOCK;
  expect(pass()).toEqual(LEFT);
});

it.each([
  ['a better standby', [{ fault: 'small-frames' }], Infinity, 1],
  ['a standby that is no better', [{ fault: 'small-frames' }], 300, 0],
  ['a better standby under packet loss', [{ fault: 'small-frames' }, { fault: 'loss' }], Infinity, 0],
])(
  'L2: staying on a NIC that passes only small frames is a violation only if a clearly better standby NIC exists (given %s)',
  (_, injections, standby, violations) => {
    const facts = new FakeFacts();
    const node = createStateMachine(facts);
    const nic = (name: string, longest: number, has = false) => [
      name,
      { name, admin: true, carrier: true, has: () => has, cable: { passes: () => true, ends: [], longest } },
    ];
    const alpha = { powered: true, nics: new Map([nic('eth0', 300, true), nic('eth1', standby)] as never) };
    const beta = { powered: true, nics: new Map([nic('eth0', Infinity)] as never) };
    const hosts = new Map(Object.entries({ alpha, beta }));
    const daemons = new Map([['alpha', { node, now: () => facts.now() }]]);
    new TimelyNicFailoverInvariant(facts, {
      network: { hosts, daemons },
      activeFaults: injections,
    } as unknown as SimulatorLab).changed();
    facts.pass(LONG_MS);
    expect(facts.violations).toHaveLength(violations);
  },
);
