import { expect, test } from 'vitest';
import { judgeAgreement, type ReceivedNotification, type SoakStatements } from './agreement.js';
import type { Outage } from './judge.js';

const OUTAGE: Outage = { service: 'haproxy', from: 10_000, to: 50_000, nodeBefore: 'alpha', nodeAfter: 'beta' };
const PAGE: ReceivedNotification = {
  format: 1,
  cluster: 'soak',
  sender: 'beta',
  time: '',
  subject: 'web is DOWN',
  isGrouped: false,
  at: 15_000,
  id: 'a',
  event: 'package-down',
  state: 'raised',
  severity: 'critical',
  package: 'web',
  text: '',
};
const OVER: ReceivedNotification = { ...PAGE, at: 53_000, id: 'b', ends: 'a', state: 'over' };
const MAIL: ReceivedNotification = { ...PAGE, id: 'c', isGrouped: true, packages: ['web'] };
const RECOVERY: ReceivedNotification = { ...MAIL, at: 58_000, id: 'd', ends: 'c', state: 'over' };
const SAMPLE = { at: 30_000, node: 'alpha', package: 'web', state: 'down' } as const;

const judge = (
  { notifications = [PAGE, OVER], ...changes }: Partial<SoakStatements>,
  mail = [MAIL, RECOVERY],
): string[] =>
  judgeAgreement([OUTAGE], {
    verdicts: [SAMPLE],
    notifications: [...notifications, ...mail],
    reports: { alpha: { web: [{ from: 12_000, ms: 38_000, bound: 'at-least' }], cache: [], db: [] } },
    ...changes,
  });

test('statements within the tolerances pass', () => expect(judge({})).toEqual([]));

test.each<[string, Partial<SoakStatements>]>([
  ['although it was down', { verdicts: [{ ...SAMPLE, state: 'up' }] }],
  ['although it was served', { verdicts: [{ ...SAMPLE, package: 'db' }] }],
  ['without an outage', { notifications: [PAGE, { ...PAGE, package: 'db' }, OVER] }],
  ['no critical notification was open', { notifications: [PAGE, { ...OVER, at: 30_000 }] }],
  ['never resolved', { notifications: [PAGE] }],
  ['reports nothing for the outage', { reports: { alpha: { web: [], cache: [], db: [] } } }],
])('the violation "%s" is found', (text, changes) => expect(judge(changes)).toEqual([expect.stringContaining(text)]));

test.each<[string, ReceivedNotification[]]>([
  ['no message about an incident', []],
  ['had no open message', [{ ...MAIL, severity: 'warning' }, RECOVERY]],
  ['had no open message', [{ ...MAIL, at: 45_000 }, RECOVERY]],
  ['had no open message', [MAIL, { ...RECOVERY, at: 30_000 }]],
  ['had no recovery message', [MAIL, { ...RECOVERY, at: 110_000 }]],
  ['the client saw no outage', [MAIL, { ...MAIL, packages: ['db'] }, RECOVERY]],
  ['does not fit', [{ ...MAIL, subject: 'web is DOWN, '.repeat(6) }, RECOVERY]],
])('the violation "%s" is found in the messages that a person gets', (text, mail) =>
  expect(judge({}, mail)).toEqual([expect.stringContaining(text)]),
);
