/** An open incident must never hide a problem that is new or worse. These tests feed problems to the grouping directly. */
import { expect, test } from 'vitest';
import type { NotifyEvent, Severity } from '../../../src/config/model/notify-events.js';
import { IncidentTracker } from '../../../src/companion/notify/incidents.js';
import type { Problem } from '../../../src/companion/notify/problem.js';
import type { NodeStatus } from '../../../src/core/status.js';

const statusWith = (quorum: boolean): NodeStatus =>
  ({
    node: 'alpha',
    nics: [],
    nets: [],
    halted: [],
    packages: [],
    alarms: [],
    peers: [{ node: 'beta', health: quorum ? 'alive' : 'lost' }],
    membership: { coordinator: quorum ? 'alpha' : null, quorum },
  }) as unknown as NodeStatus;

function problem(event: NotifyEvent, severity: Severity, more: Partial<Problem> = {}): Problem {
  const key = `${event} ${more.package ?? more.node}`;
  return { key, event, severity, isShared: true, text: key, past: key, ...more };
}

/** Returns a function that shows the problems to the coordinator for some seconds, and returns what the coordinator sends. */
function coordinator(): (problems: Problem[], seconds: number, quorum?: boolean) => string[] {
  const incidents = new IncidentTracker([], { cluster: 'shop', sender: 'alpha' }, 1000, () => false);
  let now = 0;
  return (problems, seconds, quorum = true) =>
    Array.from({ length: seconds }, () => incidents.update(problems, statusWith(quorum), (now += 1000)))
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

test('a new alarm is not merged into an old incident, but is merged into a recent one for as long as that stays open', () => {
  const slow = problem('node-slow', 'warning', { node: 'alpha', isShared: false });
  const arbiter = problem('arbiter-unreachable', 'warning');
  const late = coordinator();
  late([arbiter], 300);
  expect(late([arbiter, slow], 10)).toEqual(['warning raised node-slow']);
  expect(coordinator()([arbiter, slow], 300)).toEqual(['warning raised arbiter-unreachable']);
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

test('a long outage that ended before any node could report it still escalates its incident, exactly once', () => {
  const sees = coordinator();
  sees([deadNic], 10);
  // The coordinator keeps changing, so that no node may decide anything.
  const during = Array.from({ length: 15 }, (_, second) => sees([deadNic, webDown], 1, second % 2 === 1));
  expect(during.flat()).toEqual([]);
  expect(sees([deadNic], 300)).toEqual(['critical raised nic-down', 'critical over nic-down']);
});
