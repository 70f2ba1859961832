/** Tests what becomes of the messages that have waited for a receiver, and what a long-stopped standby causes. */

import { expect, test } from 'vitest';
import type { Package } from '../../../src/base/cluster.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import { emptyOutbox, enqueueMessage, nextAlertToSend } from '../../../src/companion/notify/outbox.js';
import { findPackageWithRoute } from '../../../src/companion/notify/package-route.js';
import type { Receiver } from '../../../src/companion/notify/receiver.js';
import { emptySingleEventState } from '../../../src/companion/notify/single-events.js';
import { parseCluster } from '../../../src/config/parse.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { statusOf, type Observation } from './observation.js';

const PAGER: Receiver = {
  name: 'to',
  kind: 'webhook',
  url: 'https://pager.example.com/',
  format: 'pagerduty',
  routingKey: 'key',
};
const MAIL: Receiver = {
  name: 'to',
  kind: 'mail',
  to: ['admin@example.com'],
  from: 'baton@example.com',
  server: 'mail',
};
const WARNING: Observation = { alarms: [['log', 'the log is full']] };
const CRITICAL: Observation = { alarms: [['dual', 'split brain']] };

/** Runs the notifier of alpha, which is the coordinator. The packages are on beta. */
function alpha(receiver: Receiver, cannotNotify: string[] = []) {
  let state = { book: emptySingleEventState(), outboxes: { to: emptyOutbox() } };
  const options = {
    origin: { cluster: 'shop', sender: 'alpha' },
    receivers: [receiver],
    nodeTimeoutMs: 1000,
    boot: '',
  };
  let notifier = new Notifier(state, options);
  let now = 0;
  const subjects: string[] = [];
  return {
    subjects,
    restart(): void {
      state = JSON.parse(JSON.stringify(state)) as typeof state;
      notifier = new Notifier(state, options);
    },
    /** Returns the states of the messages that arrive. */
    pass(seconds: number, sight: Observation, link: 'up' | 'down' | 'no route', edit?: (status: NodeStatus) => void) {
      const arrived: string[] = [];
      const outbox = state.outboxes.to;
      for (const end = now + 1000 * seconds; now < end; now += seconds > 1000 ? 10_000 : 1000) {
        const status = statusOf('alpha', now, now, { coordinator: 'alpha', ...sight });
        status.membership!.cannotNotify = cannotNotify;
        edit?.(status);
        for (const message of notifier.update([], status, now)['to']!) enqueueMessage(outbox, message);
        for (let message; (message = nextAlertToSend(outbox)) !== null;) {
          outbox.trouble = link === 'up' ? null : link;
          outbox.awaitedPackage = link === 'no route' ? 'web' : undefined;
          if (link !== 'up') break;
          arrived.push(`${message.severity} ${message.state}`);
          subjects.push(message.subject!);
          outbox.sending = null;
        }
      }
      return arrived;
    },
  };
}

test.each([
  { why: 'another node could notify', problem: WARNING, link: 'down', arrives: ['warning over'] },
  {
    why: 'no node could notify',
    problem: WARNING,
    link: 'down',
    deaf: ['beta', 'gamma'],
    arrives: ['warning raised', 'warning over'],
  },
  {
    why: 'nobody has reported the outage',
    problem: CRITICAL,
    link: 'down',
    arrives: ['critical raised', 'critical over'],
  },
  { why: 'a standby has no route', problem: WARNING, link: 'no route', arrives: [] },
  { why: 'a standby has no route for mail', to: MAIL, problem: WARNING, link: 'no route', arrives: [] },
  {
    why: 'the recovery of an incident is its summary',
    to: MAIL,
    problem: CRITICAL,
    link: 'down',
    arrives: ['critical over'],
  },
] as const)('a problem has ended before the receiver is back: $why', ({ problem, link, arrives, ...rest }) => {
  const node = alpha('to' in rest ? rest.to : PAGER, 'deaf' in rest ? [...rest.deaf] : []);
  node.pass(15, problem, link);
  node.pass(80, {}, link);
  expect(node.pass(5, {}, 'up')).toEqual(arrives);
});

test.each([PAGER, MAIL])('a $kind receiver still gets a warning that is present', (receiver) => {
  const node = alpha(receiver);
  node.pass(30, WARNING, 'no route');
  expect(node.pass(2, WARNING, 'up')).toEqual(['warning raised']);
});

test.each([
  { receiver: PAGER, restarts: false },
  { receiver: PAGER, restarts: true },
  { receiver: MAIL, restarts: false },
])('an old recovery waits until the new problem ends: $receiver.kind, restart $restarts', ({ receiver, restarts }) => {
  const node = alpha(receiver);
  expect(node.pass(10, CRITICAL, 'up')).toEqual(['critical raised']);
  node.pass(15, {}, 'down');
  if (restarts) node.restart();
  // A daemon that has just started does not show the problem yet.
  expect(node.pass(3, {}, restarts ? 'up' : 'down')).toEqual([]);
  expect(node.pass(20, CRITICAL, 'up')).toEqual(['critical raised']);
  expect(node.pass(15, {}, 'up')).toEqual(['critical over', 'critical over']);
});

test.each([
  { receiver: PAGER, how: 'stopped' },
  { receiver: MAIL, how: 'stopped' },
  { receiver: MAIL, how: 'halted' },
])('a $how standby causes a warning by $receiver.kind after an hour, and not before', ({ receiver, how }) => {
  const node = alpha(receiver);
  const rest = (status: NodeStatus): void => {
    if (how === 'halted') status.halted = ['gamma'];
    else status.peers[1]!.health = 'left';
    const blocker =
      how === 'halted'
        ? ({ code: 'node-halted', node: 'gamma' } as const)
        : ({ code: 'node-health', node: 'gamma', health: 'left' } as const);
    Object.assign(status.packages[0]!, { enabled: true, ready: { ok: false, blockers: [blocker] } });
  };
  expect(node.pass(3500, {}, 'up', rest)).toEqual(how === 'halted' ? [] : ['info raised']);
  expect(node.pass(200, {}, 'up', rest)).toEqual(['warning raised']);
  expect(node.subjects.at(-1)).toBe('web has no healthy standby');
});

test.each([PAGER, MAIL])('the subject for a $kind receiver blames the gate for its outage', (receiver) => {
  const node = alpha(receiver);
  node.pass(
    10,
    { alarms: [['gate-slow', 'blocked']] },
    'up',
    ({ alarms }) => (alarms[0]!.details = { blockedMs: 4000 }),
  );
  expect(node.subjects).toEqual([expect.stringMatching(/^baton's gate on alpha caused an outage of 4/)]);
});

function packageWith(resource: string): Package {
  return parseCluster(`
cluster: shop
key: /etc/baton/cluster.key
nets: { wan: { heartbeat: public } }
nodes: { alpha: { wan: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { gateway: { nodes: [alpha], exclusive: false, resources: [{ address: 203.0.113.100/24, net: wan }, ${resource}] } }
`).packages[0]!;
}

test.each([
  { why: 'a default route', route: 'default via 203.0.113.1', to: ['198.51.100.10'], isSupplied: true },
  { why: 'the subnet of its address', route: '10.9.0.0/16 via 203.0.113.1', to: ['203.0.113.7'], isSupplied: true },
  { why: 'a route elsewhere', route: '10.9.0.0/16 via 203.0.113.1', to: ['198.51.100.10'], isSupplied: false },
  { why: 'a route of the other family', route: 'default via 203.0.113.1', to: ['2001:db8::1'], isSupplied: false },
  { why: 'a receiver that refuses', route: 'default via 203.0.113.1', to: undefined, isSupplied: false },
])('a standby is excused only for the route that the package supplies: $why', async ({ route, to, isSupplied }) => {
  const failure = { text: '', isFinal: false, ...(to && { unreachable: to }) };
  expect(await findPackageWithRoute([packageWith(`{ route: ${route} }`)], failure)).toBe(
    isSupplied ? 'gateway' : undefined,
  );
});
