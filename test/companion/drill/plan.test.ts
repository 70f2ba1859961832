/**
 * Tests a package's `drill` setting: its syntax, when a drill is due, and how the setting is written to the
 * configuration file.
 */

import { describe, expect, test } from 'vitest';
import { DrillCalendar } from '../../../src/companion/drill/calendar.js';
import { withDrillSchedule } from '../../../src/companion/drill/plan-text.js';
import { parseClusterFile } from '../../../src/config/parse.js';

const FILE = `# The shop.
cluster: shop
key: /etc/baton/cluster.key
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
quorum: none
packages:
  web:
    # Home first.
    nodes: [ alpha, beta ]
    resources: [ { address: 10.77.0.100, net: public } ]
`;
const planOf = (keys: string) =>
  parseClusterFile(`${FILE}    drill: { ${keys} }\n`, 'cluster.yaml').cluster.packages[0]!.drill!;

test.each([
  ['within: 1s', /every/],
  ['every: 1s', /5s or more/],
  ['every: monthly', /such as 12h or 30d/],
  ['every: 1d, within: 0s', /above 0/],
  ['every: 1d, stay: 2h', /at most 1h/],
  ['every: 1d, hours: 3-3', /two different hours/],
  ['every: 1d, hours: 9-25', /two different hours/],
  ['every: 1d, days: []', /at least one day/],
  ['every: 1d, days: [monday]', /tue/],
  ['every: 1d, zone: Mars', /time zone/],
])('the drill setting "%s" is rejected', (keys, said) => expect(() => planOf(keys)).toThrow(said));

describe('the drill calendar', () => {
  test.each([
    ['every: 12h', '06-01T12:00', ['06-01T12:00', '06-02T00:00', '06-02T12:00']],
    ['every: 1d, hours: 2-6', '06-01T03:00', ['06-02T02:00', '06-03T02:00']],
    ['every: 1d, hours: 2-6', '06-01T01:00', ['06-01T02:00']],
    ['every: 6h, hours: 22-4', '06-01T01:00', ['06-01T22:00', '06-02T00:00', '06-02T22:00']],
    ['every: 1d, days: [sat, tue]', '06-01T12:00', ['06-02T00:00', '06-06T00:00', '06-09T00:00']],
    ['every: 30d, days: tue, hours: 9-11', '06-01T00:00', ['06-09T09:00', '07-07T09:00', '08-11T09:00']],
    ['every: 1d, hours: 9-11, zone: Europe/Berlin', '10-24T00:00', ['10-24T07:00', '10-25T08:00']],
    ['every: 1d, hours: 9-11, zone: Asia/Kathmandu', '06-01T00:00', ['06-01T03:15']],
  ])('the drill schedule "%s" yields the expected due times after %s', (keys, from, expected) => {
    const calendar = new DrillCalendar(planOf(keys));
    let at = Date.parse(`2026-${from}Z`) - 1;
    const dues = expected.map(() => new Date((at = calendar.nextDue(at + 1))).toISOString().slice(5, 16));
    expect(dues).toEqual(expected);
  });

  test('the drills of different packages are staggered within their configured hours', () => {
    const due = new DrillCalendar(planOf('every: 1d, hours: 2-3'), 2).nextDue(Date.parse('2026-06-01T02:05Z'));
    expect(new Date(due).toISOString()).toBe('2026-06-01T02:10:00.000Z');
  });
});

test('adding, changing and removing a drill schedule leaves the rest of the configuration file unchanged', () => {
  const put = withDrillSchedule(FILE, 'web', { every: '30d', days: ['tue'] });
  expect(put).toBe(`${FILE}    drill: { every: 30d, days: [ tue ] }\n`);
  expect(withDrillSchedule(put, 'web', { every: '7d' })).toBe(put.replace('30d', '7d'));
  expect(withDrillSchedule(put, 'web', null)).toBe(FILE);
});
