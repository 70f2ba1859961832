/**
 * Tests whether the serving permission has changed since the last check, which decides whether virtual IPs need
 * to be checked again.
 */

import { expect, it } from 'vitest';
import type { LocalPackageState, NodeEnvironment } from '../../../../src/core/environment.js';
import type { ClusterState } from '../../../../src/core/membership/replication/cluster-state.js';
import type { PermissionToServePackages } from '../../../../src/core/takeover/context.js';
import {
  isSamePermissionToServe,
  snapshotPermissionToServe,
  isPermissionToServeUnexpired,
} from '../../../../src/core/takeover/floating/last-permission.js';

const EPOCH = { term: 3, revision: 2 };

function servingPermission(change: Partial<PermissionToServePackages> = {}): PermissionToServePackages {
  const clusterState = { version: EPOCH } as ClusterState;
  return {
    may: { web: EPOCH },
    leaseEnd: 1000,
    clusterState,
    mayGo: false,
    passesRequiredChecks: () => true,
    isCommitted: () => true,
    ...change,
  };
}

function worldWith(change: Partial<LocalPackageState>): NodeEnvironment {
  const jobs: NodeEnvironment['jobs'] = { web: { state: 'halting', epoch: EPOCH, since: 0, held: true, ...change } };
  return { jobs } as NodeEnvironment;
}

const idle: Partial<PermissionToServePackages> = { may: {} };

it.each<[string, Partial<PermissionToServePackages>, Partial<PermissionToServePackages>, boolean]>([
  ['unchanged when all fields are equal', {}, {}, true],
  [
    'changed when the lease is extended while a package is served, because the gate must be updated',
    {},
    { leaseEnd: 1100 },
    false,
  ],
  ['unchanged when the lease is extended while nothing may be served', idle, { ...idle, leaseEnd: 1100 }, true],
  ['changed when the lease is lost', idle, { ...idle, leaseEnd: null }, false],
  ['changed when a first lease is granted', { ...idle, leaseEnd: null }, idle, false],
  ['changed when a package is added', {}, { may: { web: EPOCH, mail: EPOCH } }, false],
  ['changed when the first package is allowed', idle, {}, false],
  ['changed when a package is removed', {}, idle, false],
  ['changed when a package gets a new epoch', {}, { may: { web: { term: 3, revision: 3 } } }, false],
  [
    'changed when the cluster state has a new version',
    idle,
    { ...idle, clusterState: { version: { term: 4, revision: 0 } } as ClusterState },
    false,
  ],
  ['changed when there is no cluster state any more', idle, { ...idle, clusterState: null }, false],
])(
  "a node's permission to serve packages counts as changed only if the change needs action: it is %s",
  (_, before, after, same) => {
    expect(
      isSamePermissionToServe(
        worldWith({}),
        snapshotPermissionToServe(servingPermission(before)),
        servingPermission(after),
      ),
    ).toBe(same);
  },
);

it('R3: a lease extension counts as a change while a stopping package keeps its addresses', () => {
  const before = snapshotPermissionToServe(servingPermission(idle));
  const after = servingPermission({ ...idle, leaseEnd: 1100 });
  expect(isSamePermissionToServe(worldWith({ draining: 'answering' }), before, after)).toBe(false);
});

it("N6: a node's last permission to serve packages stays valid until its lease ends, or indefinitely if it has no lease", () => {
  expect(isPermissionToServeUnexpired(snapshotPermissionToServe(servingPermission()), 999)).toBe(true);
  expect(isPermissionToServeUnexpired(snapshotPermissionToServe(servingPermission()), 1000)).toBe(false);
  expect(isPermissionToServeUnexpired(snapshotPermissionToServe(servingPermission({ leaseEnd: null })), 1e9)).toBe(
    true,
  );
});
