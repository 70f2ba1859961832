/** What an operator reads when a pair of nodes with an arbiter is broken in common ways. */

import { expect, test } from 'vitest';
import { statusText } from '../../src/cli/output/status-text.js';
import type { MembershipStatus, NodeStatus, PackageStatus } from '../../src/core/status.js';
import { describeAlarms } from '../../src/render/alarm/describe.js';
import { eventSentence } from '../../src/render/events/sentence.js';
import { arbiterText, packageDetailText } from '../../src/render/text/cluster-text.js';
import { noColors } from '../../src/render/text/colors.js';
import { decisionText } from '../../src/render/text/events-text.js';
import { resolveVirtualIpToPackageName } from '../../src/render/text/subject.js';
import { emptyNodeStatus } from './bare-status.js';

const web: PackageStatus = {
  name: 'web',
  since: 12_000,
  node: 'alpha',
  epoch: '1.2',
  enabled: true,
  locked: false,
  state: 'running',
  addresses: ['10.77.0.100'],
  ready: {
    ok: false,
    blockers: [{ code: 'needed-for-quorum', node: 'alpha' }],
    why: ['the cluster would have no quorum without alpha'],
  },
};
const membership: MembershipStatus = {
  coordinator: 'alpha',
  term: 1,
  quorum: true,
  version: '1.2',
  committed: '1.2',
  hasVote: true,
  leaseLeftMs: 900,
  role: 'coordinator',
  voters: ['alpha', 'beta', '@arbiter'],
  fences: [],
  arbiter: { reachable: false, agoMs: 60_000, kind: 'etcd' },
};
const withoutArbiter: NodeStatus = {
  ...emptyNodeStatus,
  now: 100_000,
  gate: 'open',
  membership,
  packages: [web],
  roles: { alpha: 'primary', beta: 'idle' },
  peers: [{ node: 'beta', health: 'alive', since: 0 }],
  alarms: [{ since: 40_000, what: 'arbiter-unreachable', about: {}, text: 'the arbiter does not answer', details: {} }],
};
const withoutQuorum: NodeStatus = {
  ...withoutArbiter,
  gate: 'closed',
  membership: { ...membership, coordinator: null, quorum: false, leaseLeftMs: null },
  packages: [{ ...web, state: 'halted', reasons: [{ cause: 'no-answer', text: 'beta does not answer' }] }],
  peers: [{ node: 'beta', health: 'lost', since: 92_000 }],
  alarms: [
    { since: 92_000, what: 'node-lost', about: { node: 'beta' }, text: 'beta is offline', details: {} },
    { since: 93_000, what: 'no-quorum', about: {}, text: 'the cluster has no quorum', details: {} },
  ],
};

function shown(status: NodeStatus, isVerbose = false): string {
  const lateness = { p99Ms: 0, maxMs: 0 };
  return statusText({ version: '1', pid: 1, uptimeMs: 0, lateness, shadow: false, inputs: 0, status }, noColors, {
    isVerbose,
  }).join('\n');
}

test('`baton why arbiter` shows the state of the arbiter and its alarm', () => {
  expect(arbiterText(withoutArbiter, noColors).join('\n')).toMatch(
    /^arbiter unreachable.*\n.*\[arbiter-unreachable\]\n +What to do: Check the etcd/,
  );
});

test('the plain status of a pair with `quorum: none` speaks of neither quorum nor voters', () => {
  const { arbiter: _arbiter, ...common } = membership;
  const solo: MembershipStatus = { ...common, voters: ['alpha'], needsNoQuorum: true };
  const packages = [{ ...web, ready: { ok: true, blockers: [], why: [] } }];
  const healthy = { ...withoutArbiter, membership: solo, packages, alarms: [] };
  expect(shown(healthy)).not.toMatch(/quorum|vote/);
  expect(shown(healthy, true)).toContain('voters: alpha');
  const waiting = { ...solo, coordinator: null, quorum: false, waiting: 'waiting until a ping target answers' };
  const stranded = shown({ ...withoutQuorum, membership: waiting });
  expect(stranded).toContain('no coordinator: waiting until a ping target answers');
  expect(stranded).not.toMatch(/ quorum|vote/);
});

test('without the arbiter, status says that losing the standby node also stops the package', () => {
  expect(shown(withoutArbiter)).toContain('web would also stop if beta failed now');
  const arbiter = { ...membership.arbiter!, reachable: true };
  expect(shown({ ...withoutArbiter, membership: { ...membership, arbiter } })).not.toContain('also');
});

test('the advice for an unreachable tie-breaker names no other kind of arbiter', () => {
  const arbiter = { ...membership.arbiter!, kind: 'baton' } as const;
  const [alarm] = describeAlarms({ ...withoutArbiter, membership: { ...membership, arbiter } });
  expect(alarm!.action).toContain('systemctl status baton-tie-breaker');
  expect(alarm!.action).not.toMatch(/etcd|disk/);
});

test('after a forced quorum, status says that the package depends on a standby that is the only voter', () => {
  const packages = [{ ...web, ready: { ok: true, blockers: [], why: [] } }];
  const status = { ...withoutArbiter, packages, membership: { ...membership, voters: ['beta'] } };
  expect(shown(status)).toContain('web would stop if beta failed now');
});

test('after a power loss, status does not suggest that the node has lost its cluster state', () => {
  const restarted = { ...withoutQuorum.membership!, committed: null };
  expect(shown({ ...withoutQuorum, membership: restarted }, true)).toContain('stored state version 1.2');
  expect(shown({ ...withoutQuorum, membership: restarted })).not.toMatch(/term|state version/);
  expect(shown({ ...withoutQuorum, membership: { ...restarted, voters: [] } }, true)).toContain('no cluster state yet');
});

test('without a quorum, the status shows nothing from before the outage as current', () => {
  expect(shown(withoutQuorum)).not.toContain('failed now');
  expect(shown(withoutQuorum)).toMatch(/^alpha +online +no lease[^]*^web +unknown +7 s/m);
  expect(packageDetailText(withoutQuorum.packages[0]!, withoutQuorum, noColors).join('\n')).toMatch(
    /for 7 s[^]*at the time of the decision: beta does not answer/,
  );
});

test('`baton why` does not show the last check result of an offline node as current', () => {
  const checks = { alpha: { passes: true }, beta: { passes: true } };
  expect(packageDetailText({ ...web, checks }, withoutQuorum, noColors)).toContain(
    '  checks    alpha passing, beta unknown',
  );
});

test('the status says that a restarting node keeps its packages only if that node has any', () => {
  const status: NodeStatus = {
    ...withoutArbiter,
    peers: [{ node: 'beta', health: 'left', since: 0, isRestarting: true }],
  };
  expect(shown(status)).toContain('batond is restarting on beta.');
  expect(shown({ ...status, packages: [{ ...web, node: 'beta' }] })).toContain('its packages stay there');
});

test.each(['heartbeats-blocked', 'other-key'])(
  'the root-cause alarm %s is listed first, and the advice for the alarms that it causes refers to it',
  (what) => {
    const alarms = [
      ...withoutQuorum.alarms,
      { since: 95_000, what, about: { node: 'beta' }, text: 'heartbeats from beta are not accepted', details: {} },
    ];
    const [first, ...rest] = describeAlarms({ ...withoutQuorum, alarms });
    expect(first!.code).toBe(what);
    for (const { action } of rest) expect(action).toContain(`\`${what}\` first`);
    expect(shown({ ...withoutQuorum, alarms })).not.toMatch(/--force|check the power/i);
    expect(shown(withoutQuorum)).toMatch(
      /Only if you are certain that beta is powered off, .*--force\n.*check the power/,
    );
  },
);

test('an outage that an interface failover has ended is logged as over', () => {
  const evidence = { text: 'interface failover from eth0 to eth1', fromOnset: true };
  const line = { node: 'alpha', event: 'service', package: 'web', from: 'served', to: 'down', evidence } as const;
  expect(eventSentence({ ...line, cause: 'local-switch' })).toContain('was interrupted and is up again: interface');
  expect(eventSentence({ ...line, cause: 'net-down' })).toContain('Package web is down');
});

test('a printed placement decision separates its reasons, and does not repeat the name of the package', () => {
  const evidence = { why: ['it failed on alpha', 'it failed on beta'] };
  const decision = { at: 0, subject: 'web', text: 'web is assigned to beta', cause: 'program-failed', evidence };
  expect(decisionText(decision, 0, noColors, false).join('\n')).not.toContain('evidence');
  expect(decisionText(decision, 0, noColors, true).join('\n')).toMatch(
    /^web is assigned[^]*on alpha; it failed on beta/,
  );
});

test('a virtual IP given as a command argument resolves to the name of the package that owns it', () => {
  const words = ['10.77.0.100', '10.77.0.100/24', '10.77.0.1', 'eth0'];
  expect(words.map((word) => resolveVirtualIpToPackageName(word, withoutArbiter))).toEqual([
    'web',
    'web',
    '10.77.0.1',
    'eth0',
  ]);
});
