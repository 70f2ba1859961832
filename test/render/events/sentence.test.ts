import { expect, test } from 'vitest';
import type { JournalEvent } from '../../../src/core/event-catalog.js';
import { eventSentence, type LoggedEvent } from '../../../src/render/events/sentence.js';

test.each<[LoggedEvent, string]>([
  [
    { event: 'switch-started', net: 'public', from: 'eth0', to: 'eth1', cause: 'carrier' },
    'Moving the addresses of network public from eth0 to eth1 because the interface lost carrier',
  ],
  [
    { event: 'nic-health', net: 'public', nic: 'eth0', to: 'up isolated', cause: 'isolated' },
    'Interface eth0 (network public) is up, but it receives nothing from any other node',
  ],
  [
    { event: 'placed', package: 'web', from: 'alpha', to: 'beta', cause: 'node-lost', evidence: { why: [] } },
    'The coordinator is moving package web from alpha to beta because the active node went offline',
  ],
  [
    {
      event: 'check',
      node: 'beta',
      package: 'web',
      to: 'fails',
      cause: 'check-failed',
      evidence: { check: 'tcp 80', text: 'refused' },
    },
    'Health check tcp 80 of package web is failing on beta: refused',
  ],
  [
    { event: 'connections-reset', package: 'db', cause: 'takeover', evidence: { count: 201 } },
    'Prompted the clients of package db to reset 201 TCP connections from before the takeover',
  ],
  [
    { event: 'connections-reset', package: 'db', cause: 'takeover', evidence: { count: 0, unsent: 5 } },
    'Prompted the clients of package db to reset 0 TCP connections from before the takeover; a firewall rule or a missing route blocked the prompt for 5',
  ],
  [
    { event: 'connections-reset', package: 'db', cause: 'placed-elsewhere', evidence: { count: 1 } },
    'Closed 1 TCP connection that package db left behind when it moved to another node',
  ],
  [{ event: 'node-started', cause: 'started' }, 'batond started on this node'],
])('the event %j is rendered as a readable sentence', (entry, sentence) => expect(eventSentence(entry)).toBe(sentence));

test('an unknown event or state from another baton version is shown with its raw fields', () => {
  const entry = { node: 'alpha', peer: 'beta', to: 'paused', cause: 'constructor' };
  expect(eventSentence({ ...entry, event: 'toString' as JournalEvent })).toBe(
    'Event toString for beta on alpha, changed to paused: constructor',
  );
  expect(eventSentence({ ...entry, event: 'fencing' })).toMatch(/^Event fencing for beta on alpha/);
});

test('an event text with line breaks is rendered on one line', () => {
  expect(eventSentence({ event: 'alarm-raised', cause: 'log', evidence: { text: 'a\nb' } })).toBe('Alarm: a; b');
});
