/** Tests how the subjects of alarms are derived for versions that report only a sentence. */

import { expect, test } from 'vitest';
import { upgradeEvent } from '../../../src/client/stored-events.js';
import type { Alarm, JournalEntry } from '../../../src/core/status.js';
import { upgradeAlarm } from '../../../src/simulation/replay/migrations/up-to-0.4.0-alarms.js';

const NAMES = {
  packages: [
    { name: 'web', addresses: ['10.0.0.100'] },
    { name: 'network', addresses: [] },
  ],
  peers: [{ node: 'beta' }],
  nics: [{ name: 'eth0' }, { name: 'eth1' }],
  nets: [{ name: 'lan' }],
};

const upgraded = (what: string, text: string): Alarm => upgradeAlarm({ since: 0, what, text }, NAMES);

test.each([
  ['node-lost', 'beta is offline: no heartbeats arrive from it on any network', { node: 'beta' }],
  [
    'path-down',
    'this node cannot exchange heartbeats with beta over network lan: interface eth0 of this node is down',
    { node: 'beta', net: 'lan' },
  ],
  ['standby-unfit', 'standby interface eth1 is not ready: MTU 1400, eth0 has 1500', { nic: 'eth1' }],
  [
    'announce-unconfirmed',
    '10.0.0.100 was announced on eth0, but no host answers for it',
    { package: 'web', address: '10.0.0.100' },
  ],
  ['program-degraded', 'web (10.0.0.100, nginx) is degraded: slow', { package: 'web' }],
])('the subject of %s is found in its text', (what, text, about) => {
  expect(upgraded(what, text).about).toEqual(about);
});

test('the advice and the final command are separated from the statement', () => {
  const statement = 'web may have run on alpha and beta at the same time';
  const command = 'baton package reset-failed web';
  expect(upgraded('ran-twice', `${statement}. Check its data, and then run: ${command}`)).toMatchObject({
    statement,
    command,
  });
});

test('a lost default route has its address family', () => {
  const text = 'this node cannot reach other subnets: the router of the IPv6 default route via fe80::1 does not answer';
  expect(upgraded('no-way-out', text).details).toEqual({ family: 6 });
});

test('the text of an alarm that names its subject is not read', () => {
  const alarm = { since: 0, what: 'dual', about: {}, details: {}, text: 'web on beta. Check it' };
  expect(upgradeAlarm(alarm, NAMES)).toEqual(alarm);
});

test.each([
  ['in use web', { package: 'web' }],
  ['floating refused 10.0.0.100', { address: '10.0.0.100' }],
  ['gate refused', {}],
])('the event of the alarm with the key "%s" gets its subject', (key, names) => {
  const entry: JournalEntry = { at: 0, event: 'alarm-raised', cause: 'any', evidence: { about: key } };
  expect(upgradeEvent(entry)).toEqual({ ...entry, ...names });
});
