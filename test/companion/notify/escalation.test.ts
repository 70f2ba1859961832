/** An open incident must never hide a problem that is new or worse. These tests feed problems to the grouping directly. */

import { expect, test } from 'vitest';
import type { NotifyEvent, Severity } from '../../../src/base/model/notify-events.js';
import type { Condition } from '../../../src/companion/notify/conditions.js';
import { Incidents } from '../../../src/companion/notify/incidents.js';
import { ProblemTracker } from '../../../src/companion/notify/tracker.js';
import type { NodeStatus } from '../../../src/core/status.js';

const statusWith = (quorum: boolean): NodeStatus =>
  ({
    cluster: 'shop',
    node: 'alpha',
    nics: [],
    nets: [],
    paths: [],
    halted: [],
    packages: ['web', 'db'].map((name) => ({ name, state: 'running', node: 'alpha', addresses: [] })),
    alarms: [],
    peers: [{ node: 'beta', health: quorum ? 'alive' : 'lost' }],
    membership: { coordinator: quorum ? 'alpha' : null, quorum },
  }) as unknown as NodeStatus;

function problem(event: NotifyEvent, severity: Severity, more: Partial<Condition> = {}): Condition {
  const key = `${event} ${more.package ?? more.node}`;
  return {
    key,
    event,
    severity,
    isShared: true,
    text: key,
    subject: key,
    over: key,
    ...(event === 'package-down' && { isOutage: true }),
    ...more,
  };
}

/** Returns a function that shows the problems to the coordinator for some seconds, and returns what the coordinator sends. */
function coordinator(): (problems: Condition[], seconds: number, quorum?: boolean, status?: object) => string[] {
  const tracker = new ProblemTracker([], 1000, false);
  const incidents = new Incidents([], { cluster: 'shop', sender: 'alpha' }, tracker, {
    describe: () => undefined,
    mayHaveArrived: () => false,
    withdraw: () => false,
  });
  let now = 0;
  return (problems, seconds, quorum = true, status = {}) =>
    Array.from({ length: seconds }, () => {
      now += 1000;
      return incidents.update(
        tracker.update(problems, [], { ...statusWith(quorum), ...status, now }, now),
        [],
        () => true,
      );
    })
      .flat()
      .map(({ severity, state, event }) => `${severity} ${state} ${event}`);
}

const deadNic = problem('nic-down', 'warning', { node: 'beta' });
const webDown = problem('package-down', 'critical', { node: 'beta', package: 'web' });

test('a problem that returns long after it ended is reported again, although its first incident is still open', () => {
  const sees = coordinator();
  const check = problem('check-failed', 'warning', { node: 'beta', package: 'web' });
  expect(sees([deadNic, check], 10)).toEqual(['warning raised nic-down']);
  expect(sees([deadNic], 300)).toEqual([]);
  expect(sees([deadNic, check], 100)).toEqual(['warning raised check-failed']);
  expect(sees([deadNic], 100)).toEqual(['warning over check-failed']);
});

test("a node's own warning during a fault of the cluster is reported only if it lasts", () => {
  const slow = problem('node-slow', 'warning', { node: 'alpha', isShared: false });
  const arbiter = problem('arbiter-unreachable', 'warning');
  const sees = coordinator();
  expect(sees([arbiter, slow], 50)).toEqual(['warning raised arbiter-unreachable']);
  expect(sees([arbiter], 300)).toEqual([]);
  expect(sees([arbiter, slow], 10)).toEqual(['warning raised node-slow']);
  expect(coordinator()([arbiter, slow], 70)).toEqual([
    'warning raised arbiter-unreachable',
    'warning raised node-slow',
  ]);
});

test('a node that dies soon after a related warning is reported, unless it returns at once', () => {
  const lost = problem('node-lost', 'warning', { node: 'beta' });
  const sees = coordinator();
  sees([deadNic], 10);
  expect([...sees([deadNic, lost], 10), ...sees([deadNic], 10)]).toEqual([]);
  expect(sees([deadNic, lost], 25)).toEqual(['warning raised node-lost']);
});

test("a node's dead disk is reported although the node has just reported another warning", () => {
  const own = (event: NotifyEvent): Condition => problem(event, 'warning', { node: 'alpha', isShared: false });
  const sees = coordinator();
  expect(sees([own('node-slow')], 10)).toEqual(['warning raised node-slow']);
  expect(sees([own('node-slow'), own('disk-test-failed')], 65)).toEqual(['warning raised disk-test-failed']);
});

test('each of two successive outages and recoveries is reported while their incident is open', () => {
  const sees = coordinator();
  sees([deadNic], 10);
  for (let outage = 0; outage < 2; outage++) {
    expect(sees([deadNic, webDown], 7)).toEqual(['critical raised package-down']);
    expect(sees([deadNic], 7)).toEqual(['critical over nic-down']);
  }
  expect(sees([], 70)).toEqual(['warning over nic-down']);
});

test('packages that go down together share a message, and the recovery of one does not resolve it', () => {
  const sees = coordinator();
  const dbDown = problem('package-down', 'critical', { node: 'beta', package: 'db' });
  expect(sees([webDown, dbDown], 15)).toEqual(['critical raised package-down']);
  expect(sees([webDown], 10)).toEqual(['critical raised package-down']);
  expect(sees([], 10)).toEqual(['critical over package-down']);
});

test('a node that fails soon after a planned stop is reported', () => {
  const sees = coordinator();
  const stopped = problem('node-stopped', 'info', { node: 'beta', key: 'node beta' });
  expect(sees([stopped], 15)).toEqual(['info raised node-stopped']);
  expect(sees([], 10)).toEqual([]);
  expect(sees([{ ...stopped, event: 'node-lost', severity: 'warning' }], 10)).toEqual(['warning raised node-lost']);
});

test('a critical alarm is reported even if it follows from a warning', () => {
  const route = problem('no-way-out', 'critical', { node: 'alpha', isShared: false, cause: deadNic.key });
  expect(coordinator()([deadNic, route], 10)).toContain('critical raised no-way-out');
});

test('an open warning incident does not suppress a critical alarm', () => {
  const sees = coordinator();
  const arbiter = problem('arbiter-unreachable', 'warning');
  const alarm = problem('no-way-out', 'warning', { node: 'alpha', isShared: false });
  sees([arbiter, alarm], 10);
  expect(sees([arbiter, { ...alarm, severity: 'critical' }], 10)).toEqual(['critical raised no-way-out']);
});

test('the outage of a second package is reported, even if the incident already mentions that package', () => {
  const sees = coordinator();
  const check = problem('check-failed', 'warning', { node: 'beta', package: 'db' });
  const dbDown = problem('package-down', 'critical', { node: 'beta', package: 'db' });
  expect(sees([webDown, check], 10)).toEqual(['critical raised package-down']);
  expect(sees([webDown, check, dbDown], 10)).toEqual(['critical raised package-down']);
});

test.each(['no-quorum', 'stale-storage'] as const)(
  'the separate problem %s still gets its own notification during the outage of a package',
  (event) => {
    const sees = coordinator();
    sees([webDown], 10);
    expect(sees([webDown, problem(event, 'critical')], 10)).toEqual([`critical raised ${event}`]);
  },
);

test('a long outage that ended before any node could report it is summarized, exactly once', () => {
  const sees = coordinator();
  sees([deadNic], 10);
  // The coordinator keeps changing, so that no node may decide anything.
  const during = Array.from({ length: 15 }, (_, second) => sees([deadNic, webDown], 1, second % 2 === 1));
  expect(during.flat()).toEqual([]);
  expect(sees([deadNic], 300)).toEqual(['critical over nic-down']);
});

test.each([
  ['resolves an incident that the next sender has missed', 'left', ['warning over check-failed']],
  ['leaves an incident to the next sender if that knows it', 'alive', []],
])('a node %s', (_, health, recoveries) => {
  const sees = coordinator();
  const check = problem('check-failed', 'warning', { node: 'beta', package: 'web' });
  expect(sees([check], 10, true, { peers: [{ node: 'beta', health }] })).toEqual(['warning raised check-failed']);
  const ledByBeta = { membership: { coordinator: 'beta', quorum: true } };
  expect(sees([], 10, true, ledByBeta)).toEqual([]);
  expect(sees([webDown], 10, true, ledByBeta)).toEqual([]);
  expect(sees([], 100, true, ledByBeta)).toEqual(recoveries);
});
