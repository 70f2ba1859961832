/** Tests the transitions of a package on this node. Each row begins with its addresses in place and the gate open. */

import { expect, test } from 'vitest';
import type { LocalPackageState } from '../../../../src/core/environment.js';
import {
  startOrStopPackagesAsPermitted,
  updatePackageStatesFromKernel,
} from '../../../../src/core/takeover/floating/job.js';
import { contextOf, loggedPackageChanges } from '../direct-context.js';
import { FloatingBench, versionInFirstTerm } from './floating-bench.js';

const CHANGES = {
  'new-epoch': (bench) => (bench.servingPermission.may = { web: versionInFirstTerm(6) }),
  'not-granted': (bench) => (bench.servingPermission.may = {}),
  'no-lease': (bench) => (bench.servingPermission.leaseEnd = null),
  'stop-order': (bench) => bench.place({ web: 5 }, null, 'halt'),
  moved: (bench) => bench.place({}),
  source: (bench) =>
    Object.assign(bench.servingPermission.clusterState!.placements['web']!, {
      giver: { node: 'alpha', epoch: versionInFirstTerm(5) },
    }),
  shutdown: (bench) => Object.assign(bench.state, { stopping: { phase: 'surrendering' } }),
  failure: (bench) => (bench.job().failure = 'here'),
  adopting: (bench) => (bench.state.floating.adopting = ['web']),
  unprobed: (bench) =>
    (bench.state.floating.firstClaims = { served: {}, probes: {}, inherited: {}, isAllServed: false }),
  relay: (bench) => (bench.job().relay = 'incoming'),
  removed: (bench) => bench.halt(),
  'gate-closed': (bench) => (bench.state.floating.gate.known!.leaseEnd = 0),
} satisfies Record<string, (bench: FloatingBench) => unknown>;

type Change = keyof typeof CHANGES;
type Row = [state: LocalPackageState['state'], why: string, changes: Change[], logged: string[]];

function benchWith(state: LocalPackageState['state'], changes: Change[]): FloatingBench {
  const bench = new FloatingBench().start();
  bench.grant({ web: 5 });
  expect(bench.job().state).toBe('running');
  for (const change of changes) CHANGES[change](bench);
  bench.job().state = state;
  return bench;
}

test.each<Row>([
  ['halted', 'starts when it is placed', ['new-epoch'], ['starting placed']],
  ['halted', 'adopts the addresses of the last daemon', ['adopting'], ['starting adopted']],
  ['halted', 'waits for its first probe', ['unprobed'], []],
  ['halted', 'has nothing to stop', ['not-granted', 'moved'], []],
  ['halting', 'finishes its stop first', ['new-epoch'], []],
  ['running', 'goes on under the same epoch', [], []],
  ['running', 'takes a new epoch without a restart', ['new-epoch'], ['running placed']],
  ['starting', 'is suspended without a lease', ['no-lease'], ['suspended lease-over']],
  ['running', 'is suspended without a grant', ['not-granted'], ['suspended not-allowed']],
  ['running', 'obeys a stop order', ['not-granted', 'stop-order'], ['halting halt']],
  ['running', 'yields to another node', ['not-granted', 'moved'], ['halting placed-elsewhere']],
  ['running', 'is handed over', ['not-granted', 'moved', 'source'], ['halting placed-elsewhere']],
  ['running', 'stops with the daemon', ['shutdown'], ['halting stop']],
  ['running', 'stops after a failure', ['failure'], ['halting program-failed']],
  ['suspended', 'resumes with the lease', [], ['starting lease-back']],
  ['suspended', 'waits for the lease', ['no-lease'], []],
  ['suspended', 'yields to another node', ['not-granted', 'moved'], ['halting placed-elsewhere']],
  ['suspended', 'stops with the daemon', ['shutdown'], ['halting stop']],
  ['suspended', 'stops after a failure', ['failure'], ['halting program-failed']],
])('by its permission, a %s package %s', (state, _, changes, logged) => {
  const context = contextOf(benchWith(state, changes));
  startOrStopPackagesAsPermitted(context);
  expect(loggedPackageChanges(context)).toEqual(logged);
});

test.each(['halting', 'suspended', 'halted'] as const)('R3: a %s package keeps no address without a lease', (state) => {
  const bench = benchWith(state, ['no-lease']);
  bench.job().draining = 'answering';
  startOrStopPackagesAsPermitted(contextOf(bench));
  expect(bench.job().draining).toBeUndefined();
});

test.each<Row>([
  ['starting', 'runs once it answers', [], ['running takeover']],
  ['starting', 'completes an adoption', ['adopting'], ['running adopted']],
  ['starting', 'waits for its addresses', ['removed'], []],
  ['starting', 'waits for the gate', ['gate-closed'], []],
  ['starting', 'waits for the lease', ['no-lease'], []],
  ['starting', 'waits for the source of a relay', ['relay'], []],
  ['running', 'goes on while the gate is open', [], []],
  ['running', 'is suspended behind a closed gate', ['gate-closed'], ['suspended gate-shut']],
  ['running', 'does not blame the gate for a lost lease', ['gate-closed', 'no-lease'], []],
  ['halting', 'waits until its addresses are gone', [], []],
  ['halting', 'is halted when nothing is left', ['removed'], ['halted done']],
  ['suspended', 'stays so when nothing is left', ['removed'], []],
])('by the state of the kernel, a %s package %s', (state, _, changes, logged) => {
  const context = contextOf(benchWith(state, changes));
  updatePackageStatesFromKernel(context);
  expect(loggedPackageChanges(context)).toEqual(logged);
});
