/** Tests that the reasons and commands of released daemons, which are text, become the data that the advice needs. */

import { expect, test } from 'vitest';
import { upgradeStatus } from '../../src/client/released-status.js';
import type { Reason } from '../../src/core/reporting/reason.js';
import { commandLine, type ClusterRequest } from '../../src/core/request.js';
import type { NodeStatus } from '../../src/core/status.js';
import { emptyNodeStatus } from '../cli/bare-status.js';

function upgraded(pkg: object, alarms: object[] = []): NodeStatus {
  const packages = [{ name: 'web', addresses: [], ...pkg }];
  return upgradeStatus({
    ...emptyNodeStatus,
    node: 'alpha',
    peers: [{ node: 'beta' }],
    packages,
    alarms,
  } as unknown as NodeStatus);
}

const node = 'beta';

test.each<[string, Reason]>([
  ['an operator took beta out of service', { code: 'node-halted', node }],
  ['beta was removed from the cluster', { code: 'node-removed', node }],
  ['batond on beta is restarting', { code: 'node-restarting', node }],
  ['the cluster would have no quorum without alpha', { code: 'needed-for-quorum', node: 'alpha' }],
  ['the cluster is in maintenance mode', { code: 'maintenance' }],
  [
    'beta is locked by ann (new (big) disk)',
    { code: 'locked', what: 'node', name: node, owner: 'ann', reason: 'new (big) disk' },
  ],
  ['web is locked by ann (backup)', { code: 'locked', what: 'package', name: 'web', owner: 'ann', reason: 'backup' }],
  ['network public, back is down on beta', { code: 'net-down', node, nets: ['public', 'back'] }],
  ['the required health check tcp 80 fails on beta', { code: 'check-failed', node, check: 'tcp 80', isRequired: true }],
  ['a program of web has failed on beta', { code: 'program-failed', node, package: 'web' }],
  [
    'clients could not reach web on beta. Once that is fixed, run: baton package reset-failed web',
    { code: 'was-unreachable', node, package: 'web' },
  ],
  [
    'automatic failover has stopped, because the package has reached its limit of failovers (stopAfterMoves: 2)',
    { code: 'failover-limit', limit: 2 },
  ],
  [
    'beta is offline and may still be running web. If you are certain that beta is powered off, run: baton node fenced beta',
    { code: 'quoted', node, text: 'beta is offline and may still be running web' },
  ],
])('"%s" becomes a blocker', (text, blocker) => {
  const alarm = { what: 'package-down', since: 0, text: `web (10.0.0.100) is down: ${text}` };
  const { packages, alarms } = upgraded({ ready: { why: [text] }, obstacle: { why: [text], commands: null } }, [alarm]);
  expect(packages[0]!.ready!.blockers).toEqual([blocker]);
  expect(packages[0]!.obstacle).toMatchObject({ blockers: [blocker], requests: null });
  expect(alarms[0]!.details).toEqual({ reasons: [blocker] });
});

test('commands become the requests that they make', () => {
  const requests: ClusterRequest[] = [
    { ask: 'cluster-run' },
    { ask: 'node-run', node },
    { ask: 'package-reset-failed', package: 'web' },
    { ask: 'package-start', package: 'web', to: node },
  ];
  const { packages } = upgraded({ obstacle: { why: [], commands: requests.map(commandLine) } });
  expect(packages[0]!.obstacle!.requests).toEqual(requests);
});

test('the data that a daemon reports itself is kept', () => {
  const ready = { ok: false, blockers: [{ code: 'loses-lease', node }], why: ['an operator took beta out of service'] };
  expect(upgraded({ ready }).packages[0]!.ready).toEqual(ready);
});
