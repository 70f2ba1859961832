/** Tests which event log entries `baton why` shows from the time before a restart. */
import { expect, it } from 'vitest';
import { eventsAboutSubject } from '../../src/render/text/subject.js';
import type { JournalLine } from '../../src/client/document.js';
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
