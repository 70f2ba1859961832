/** Tests which situations are reported as outages, and the subjects of their mails. */

import { expect, test } from 'vitest';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { mailSubject } from '../../../src/companion/notify/transport/mail.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { singleEventsOf, statusOf } from './observation.js';

/** Returns the messages of alpha for each status, which lasts 20 seconds. */
function messagesFor(...statuses: NodeStatus[]): NotificationMessage[][] {
  const show = singleEventsOf('alpha');
  let now = 0;
  return statuses.map((status) =>
    Array.from({ length: 20 }, () => {
      const current = { ...status, now: (now += 1000) };
      return show(current);
    }).flat(),
  );
}

function withoutQuorum(voters: string[], web: object = {}, ...alarms: [string, string][]): NodeStatus {
  const status = statusOf('alpha', 0, 0, {
    coordinator: null,
    unheard: ['beta', 'gamma'],
    alarms: [['no-quorum', 'no quorum'], ...alarms],
  });
  status.membership!.voters = voters;
  return { ...status, packages: [{ ...status.packages[0]!, enabled: true, state: 'halted', ...web }] };
}

const VOTERS = ['alpha', 'beta', 'gamma'];

test.each([
  ['is a member', withoutQuorum(VOTERS), ['critical']],
  ['has not joined yet', withoutQuorum([]), ['warning']],
  ['leaves the address to keepalived', withoutQuorum(VOTERS, { isServedByOther: true }), ['warning']],
  ['was removed', withoutQuorum(VOTERS, {}, ['node-removed', 'removed']), []],
])('the severity of a missing quorum on a node that %s', (_, status, expected) => {
  expect(messagesFor(status)[0]!.map(({ severity }) => severity)).toEqual(expected);
});

test('an outage without an alarm is reported, and is not over while the state is unknown', () => {
  const web = (state: 'unreachable' | 'doubtful' | 'reachable'): NodeStatus => {
    const status = statusOf('alpha', 0, 0, { coordinator: 'alpha' });
    Object.assign(status.packages[0]!, {
      addresses: ['10.77.0.100'],
      reachability: { state, text: 'no reply '.repeat(20), since: 0 },
    });
    return status;
  };
  const messages = messagesFor(web('unreachable'), web('doubtful'), web('reachable'));
  expect(messages).toMatchObject([[{ event: 'package-down', state: 'raised' }], [], [{ state: 'over' }]]);
  const [raised, over] = messages.flat().map(mailSubject);
  expect(raised).toBe('[shop] CRITICAL web is DOWN');
  expect(over).toBe('[shop] OK web is up on beta after an outage of 40 s');
});

const PORT = { address: '10.77.0.100', protocol: 'tcp', port: 80, origin: 'check' };
const IDLE = [{ ...PORT, state: 'idle', isDecisive: false }];
const SERVING = [{ ...PORT, state: 'serving', isDecisive: true }];

test.each([
  ['clients', { code: 'clients' }, { state: 'reachable', code: 'address-only' }, IDLE],
  ['the clients of an observed port', { code: 'clients' }, { state: 'reachable', code: 'address-only' }, []],
  [
    'a derived check',
    { code: 'probed', probes: [{ kind: 'check' }] },
    { state: 'reachable', code: 'address-only' },
    IDLE,
  ],
  ['pings', { code: 'probed', probes: [{ kind: 'ping' }] }, { state: 'unverified', code: 'never-passed' }, IDLE],
  [
    'a configured check',
    { code: 'probed', probes: [{ kind: 'check' }] },
    { state: 'reachable', code: 'clients', hasUnprovenCheck: true },
    SERVING,
  ],
])('an outage seen by %s is not over because batond has restarted and forgotten it', (_, failure, forgotten, known) => {
  const web = (reachability: object, ports: object[]): NodeStatus => {
    const status = statusOf('alpha', 0, 0, { coordinator: 'alpha' });
    const finding = { text: 'no reply', since: 0, ...reachability };
    Object.assign(status.packages[0]!, { addresses: ['10.77.0.100'], reachability: finding, ports });
    return status;
  };
  const messages = messagesFor(
    web({ state: 'unreachable', ...failure }, IDLE),
    web(forgotten, known),
    web({ state: 'reachable', code: 'clients' }, SERVING),
  );
  expect(messages).toMatchObject([[{ event: 'package-down', state: 'raised' }], [], [{ state: 'over' }]]);
});

test('the outage of a closed port is over once clients are answered on another', () => {
  const statuses = ['unreachable', 'reachable'].map((state) => {
    const status = statusOf('alpha', 0, 0, { coordinator: 'alpha' });
    Object.assign(status.packages[0]!, {
      addresses: ['10.77.0.100'],
      reachability: { state, code: 'clients', text: 'no reply', since: 0 },
      ports: [{ ...PORT, state: 'failing', isDecisive: true }],
    });
    return status;
  });
  expect(messagesFor(...statuses)).toMatchObject([[{ event: 'package-down', state: 'raised' }], [{ state: 'over' }]]);
});
