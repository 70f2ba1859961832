import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { summarizeEvent } from '../../src/companion/console/view/event-summary.js';
import { EVENT_CATALOG, hasTrait, type JournalEvent } from '../../src/core/event-catalog.js';
import { eventPriority } from '../../src/daemon/logging/log-priority.js';
import { belongsInUptimeLog } from '../../src/uptime/uptime-file.js';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const [documentedFields, documentedCodes] = read('docs/reference/events.md')
  .split('\n## Event codes\n')
  .map((text) => [...text.matchAll(/^\| `([a-z-]+)` \|/gm)].map(([, name]) => name!));

test('docs/reference/events.md lists the codes of the catalog, in the same order', () => {
  expect(documentedCodes).toEqual(Object.keys(EVENT_CATALOG));
});

test('docs/reference/events.md lists every field of an event, and no others', () => {
  const entry = /export interface JournalEntry \{([^}]+)\}/.exec(read('src/core/status.ts'))![1]!;
  const fields = [...entry.matchAll(/^ {2}(\w+)\??:/gm)].map(([, name]) => name!);
  expect(new Set(documentedFields)).toEqual(new Set([...fields, 'node', 'time']));
});

test.each([
  ['hook', 'done', 'active', 'info', false],
  ['hook', 'failed', 'active', 'warning', true],
  ['provider', 'confirmed', '', 'info', false],
  ['provider', 'taken-away', '', 'warning', true],
  ['relay', 'failed', '', 'warning', true],
  ['nic-health', 'carrier', 'down carrier', 'warning', false],
  ['switch-done', 'operator', 'eth1', 'notice', false],
  // Here `failed` is the name of a node.
  ['coordinator', 'elected', 'failed', 'info', false],
] as const)('the event %s (cause %s, to "%s") is logged as %s, and is red: %s', (event, cause, to, priority, isRed) => {
  expect(eventPriority({ event, cause, to })).toBe(priority);
  expect(hasTrait({ event, cause, to }, 'severe')).toBe(isRed);
});

test.each(['from-a-later-version', 'constructor'])(
  'the unknown event code %s is minor unless it reports a failure',
  (code) => {
    const line = { at: 0, node: 'beta', event: code as JournalEvent, cause: 'new' };
    expect(summarizeEvent(line)).toEqual({ tone: 'quiet', text: `Event ${code} on beta: new`, isMinor: true });
    expect(summarizeEvent({ ...line, to: 'failed' })).toMatchObject({ tone: 'bad', isMinor: false });
    expect(eventPriority(line)).toBe('info');
    expect(belongsInUptimeLog(line)).toBe(false);
  },
);
