import { expect, it } from 'vitest';
import type { JournalEntry } from '../../src/core/status.js';
import { DaemonAlarms } from '../../src/daemon/alarms.js';

it('daemon alarms are logged once when raised and cleared, and merge with state machine alarms in order of age', () => {
  const logged: JournalEntry[] = [];
  const alarms = new DaemonAlarms((entry) => logged.push(entry));
  alarms.clear('console');
  for (const text of ['full', 'full, still']) alarms.raise('console', { error: text });
  const older = { since: 0, what: 'cabling', about: {}, text: 'swapped', details: {} };
  const newer = { since: Infinity, what: 'clash', about: {}, text: 'twice', details: {} };
  expect(alarms.mergedWith([newer, older]).map(({ text }) => text)).toEqual(['swapped', 'full, still', 'twice']);
  alarms.clear('console');
  expect(alarms.mergedWith([])).toEqual([]);
  expect(logged.map(({ event, cause }) => `${event} ${cause}`)).toEqual([
    'alarm-raised console',
    'alarm-cleared console',
  ]);
});
