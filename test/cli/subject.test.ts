/** Tests which subjects `baton why` accepts, and which event log entries it shows from the time before a restart. */

import { expect, it } from 'vitest';
import type { JournalLine } from '../../src/core/reporting/daemon-status.js';
import { colorizerFor } from '../../src/render/text/colors.js';
import { peerNicDetailText } from '../../src/render/text/links-text.js';
import { eventsAboutSubject, findPeerNic } from '../../src/render/text/subject.js';
import { emptyNodeStatus } from './bare-status.js';

const line = (more: Partial<JournalLine>): JournalLine => ({
  time: '2026-01-01T00:00:00.000Z',
  node: 'alpha',
  at: 0,
  event: 'placed',
  cause: 'node-lost',
  ...more,
});

const JOURNAL = [
  line({ package: 'web', from: 'beta', to: 'alpha' }),
  line({ event: 'nic-health', nic: 'eth0', from: 'up', to: 'down carrier', cause: 'observed' }),
  line({ event: 'switch-done', net: 'public', from: 'eth0', to: 'eth1', cause: 'nic-down' }),
  line({ event: 'peer-health', peer: 'beta', from: 'alive', to: 'lost', cause: 'silent' }),
  line({ event: 'node-started', cause: 'started' }),
  line({ event: 'alarm-raised', cause: 'arbiter-unreachable' }),
  line({ event: 'service', package: 'mail', peer: 'beta', to: 'served' }),
  line({ event: 'copy', package: 'mail', peer: 'beta', cause: 'done' }),
];

it.each([
  ['web', ['placed']],
  ['mail', ['service', 'copy']],
  ['eth0', ['nic-health', 'switch-done']],
  ['public', ['switch-done']],
  ['beta', ['peer-health']],
  ['alpha', ['node-started']],
  ['arbiter', ['alarm-raised']],
])('baton why %s selects only the events about that subject', (subject, events) => {
  expect(eventsAboutSubject(subject, emptyNodeStatus, JOURNAL).map(({ event }) => event)).toEqual(events);
});

it.each([
  ['alive', /^beta\/eth0 {2}down/],
  ['lost', /^beta\/eth0 {2}unknown/],
] as const)('baton why NODE/NIC describes an interface of a peer that is %s', (health, heading) => {
  const peer = { node: 'beta', health, since: 0, nicHealth: { eth0: { health: 'down', reason: 'carrier' } } } as const;
  const status = { ...emptyNodeStatus, peers: [peer] };
  const found = ['beta/eth0', 'beta/eth9', 'gamma/eth0', 'beta'].map((word) => findPeerNic(word, status));
  expect(found).toEqual([{ peer, nic: 'eth0' }, null, null, null]);
  expect(peerNicDetailText(peer, 'eth0', status, colorizerFor({ isTTY: false }))[0]).toMatch(heading);
});
