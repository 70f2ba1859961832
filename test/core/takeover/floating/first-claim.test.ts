import { expect, test } from 'vitest';
import type { LocalPackageState } from '../../../../src/core/environment.js';
import { advanceFirstClaims, isFirstClaimPending } from '../../../../src/core/takeover/floating/first-claim.js';
import { gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { makeTypicalKernel } from '../bench.js';
import { contextOf } from '../direct-context.js';
import { FloatingBench, FLOATING_V4, type GateOrder, packageWithAddresses } from './floating-bench.js';

const packages = [packageWithAddresses('web', FLOATING_V4)];

test('the gate guards an address from keepalived as soon as baton has adopted it', () => {
  const kernel = makeTypicalKernel();
  const { addresses } = kernel.nics['eth0']!;
  addresses.push({ family: 4, local: FLOATING_V4, prefixLength: 32, scope: 0, flags: 0, validS: 60 });
  const bench = new FloatingBench({ packages }, kernel);
  const writes: GateOrder[] = [];
  bench.gateAnswer = (order) => (writes.push(order), { ok: true });
  bench.start([FLOATING_V4]).grant({ web: 5 });
  expect(writes[0]!.ungated).toEqual([FLOATING_V4]);
  bench.pass(1);
  expect(bench.job().state).toBe('running');
  expect(writes.at(-1)!.held).toEqual([FLOATING_V4]);
  expect(writes.at(-1)!.ungated).toBeUndefined();
});

test.each([
  [false, 'running'],
  [true, 'halted'],
])(
  'O8: after "cluster run" with force: %s, a package that returns is %s before any probe could end',
  (force, state) => {
    const bench = new FloatingBench({ packages }).start([]);
    bench.grant({ web: 5 });
    bench.pass(1000);
    bench.grant({});
    bench.pass(1000);
    bench.handleInput({ kind: 'operator-asked', id: 1, request: { ask: 'cluster-run', force } });
    bench.grant({ web: 9 });
    bench.pass(100);
    expect(bench.job().state).toBe(state);
    bench.pass(400);
    expect(bench.job().state).toBe('running');
  },
);

test.each<[string, number[], string[]]>([
  ['has not been heard since the first answer', [], []],
  ['was heard only once, by a heartbeat that may have waited in the socket', [12], []],
  ['keeps reporting that it has not started the package', [2, 4, 6, 8], ['address-in-use']],
])('a standby node gets answers to its probes, and the active node %s', (_, heartbeats, alarms) => {
  const bench = new FloatingBench({ packages }).start([]);
  bench.haltedReportAt = bench.now;
  bench.grant({});
  for (let turn = 0; turn < 20; turn++) {
    bench.pass(100);
    if (heartbeats.includes(turn)) bench.haltedReportAt = bench.now;
    const bytes = gratuitousArpRequest('02:00:00:00:00:bb', FLOATING_V4);
    bench.handleInput({ kind: 'frame-received', nic: 'eth0', bytes });
  }
  expect(bench.probes.length).toBeGreaterThan(3);
  expect(Object.values(bench.state.alarms).map(({ what }) => what)).toEqual(alarms);
});

type Fact = 'served' | 'unleased-peer' | 'adopting' | 'one-node' | 'no-lease' | 'inherited' | 'released' | 'silent';

test.each<[string, LocalPackageState['state'], Fact[], { waits: boolean; probes: boolean }]>([
  ['a first start is probed', 'halted', [], { waits: true, probes: true }],
  ['that probe needs no lease', 'halted', ['no-lease'], { waits: true, probes: true }],
  ['silence ends the wait', 'halted', ['silent'], { waits: false, probes: true }],
  ['a failover is not probed', 'halted', ['served'], { waits: false, probes: false }],
  ['a resumption is not probed', 'suspended', [], { waits: false, probes: false }],
  ['an adoption is never probed', 'halted', ['adopting', 'unleased-peer'], { waits: false, probes: false }],
  ['O7: a peer may contest a start', 'halted', ['served', 'unleased-peer'], { waits: true, probes: true }],
  ['O7: a peer may contest a resumption', 'suspended', ['unleased-peer'], { waits: true, probes: true }],
  ['O7: that probe needs a lease', 'halted', ['unleased-peer', 'no-lease'], { waits: true, probes: false }],
  ['O7: a running package goes on', 'running', ['unleased-peer'], { waits: false, probes: false }],
  ['O7: the peer must be listed', 'suspended', ['unleased-peer', 'one-node'], { waits: false, probes: false }],
  ['other software keeps its address', 'halted', ['inherited'], { waits: true, probes: false }],
  ['a released address is adopted', 'halted', ['inherited', 'released'], { waits: false, probes: false }],
])('%s', (_, state, facts, expected) => {
  const has = (fact: Fact): boolean => facts.includes(fact);
  const nodes = has('one-node') ? ['alpha'] : ['alpha', 'beta'];
  const bench = new FloatingBench({ packages: [{ ...packages[0]!, nodes }] }).start([]);
  const claims = bench.state.floating.firstClaims!;
  bench.place({ web: 5 });
  bench.job().state = state;
  if (!has('no-lease')) bench.servingPermission.leaseEnd = bench.now + 1;
  if (has('served')) claims.served['web'] = true;
  if (has('adopting')) bench.state.floating.adopting = ['web'];
  if (has('silent')) claims.probes['web'] = { dueAt: Infinity, silentRounds: 4, answeredRounds: 0 };
  if (has('inherited')) {
    claims.inherited['web'] = { addresses: [FLOATING_V4], wasSeen: false, isReleased: has('released') };
  }
  const context = contextOf(bench, has('unleased-peer'));
  const waits = isFirstClaimPending(context, 'web');
  advanceFirstClaims(context);
  expect({ waits, probes: 'web' in claims.probes }).toEqual(expected);
});
