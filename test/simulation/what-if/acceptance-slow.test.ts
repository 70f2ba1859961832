/** Tests the verdict of an audit with a limit or an earlier file. */

import { expect, test } from 'vitest';
import { auditToJunit } from '../../../src/cli/output/audit-junit.js';
import { exceedsByMoreThanChance } from '../../../src/simulation/what-if/acceptance/comparison.js';
import { findFormerNames } from '../../../src/simulation/what-if/acceptance/former-names.js';
import { runJudgedAudit, type JudgedAudit } from '../../../src/simulation/what-if/acceptance/verdict.js';
import { listServiceComponents } from '../../../src/simulation/what-if/components.js';
import { pairWith, WITH_UNIT } from '../downtime/pair.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

const PAIR = pairWith(
  'checks: [{ tcp: 443, every: 200ms, timeout: 100ms, fall: 2 }], resources: [{ address: 10.77.0.100 }]',
);
const REDUNDANT = TWO_SWITCH_CONFIG.replace(
  'web: {',
  'web: { checks: [{ tcp: 443, every: 200ms, timeout: 100ms, fall: 2 }],',
);
const renamed = (text: string) =>
  text
    .replace(/^cluster: .*/m, 'cluster: store')
    .replaceAll('alpha', 'one')
    .replaceAll('web:', 'www:')
    .replaceAll('eth1', 'eno2')
    .replace('left:', 'a:');

const audit = (file: string, { old, maxDowntimeMs }: { old?: string; maxDowntimeMs?: number } = {}) =>
  runJudgedAudit(
    sampleSituation(file),
    {
      ...(old && { against: { path: 'old.yaml', situation: sampleSituation(old) } }),
      ...(maxDowntimeMs && { maxDowntimeMs }),
    },
    { double: false, jobs: 1 },
  );
const failing = ({ verdict }: JudgedAudit) =>
  verdict.faults.flatMap(({ fault, failures }) => (failures.length > 0 ? fault : []));

test('a slower check fails the comparison and the limit, while accepted single points of failure do not', async () => {
  const report = await audit(PAIR.replace('200ms', '5s'), { old: PAIR, maxDowntimeMs: 8000 });
  expect(report.findings.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['switch', 'quorum']));
  expect(report.verdict).toMatchObject({ isAccepted: false, failures: [] });
  expect(report.verdict.faults.filter(({ failures }) => failures.length > 0)).toEqual([
    {
      fault: 'service-off lb-01 web',
      failures: [expect.stringContaining('before'), expect.stringContaining('limit of 8s')],
    },
  ]);
  const junit = auditToJunit(report, 1);
  expect([junit.match(/<testcase /g)!.length, junit.match(/<failure /g)!.length]).toEqual([report.tried, 1]);
});

test('a service that stays down is no finding, and fails only a limit', { tags: 'release' }, async () => {
  const file = PAIR.replace('checks:', 'failover: never, checks:');
  const plain = await audit(file);
  expect(plain.singles.find(({ parts }) => parts[0]!.kind === 'service')!.effects).toMatchObject([{ forGood: true }]);
  expect(plain.findings.map(({ kind }) => kind)).not.toContain('service');
  expect(failing(plain)).not.toContain('service-off lb-01 web');
  expect(failing(await audit(file, { maxDowntimeMs: 60_000 }))).toContain('service-off lb-01 web');
});

test.each([
  { edit: 'new names', file: renamed(REDUNDANT), reason: null },
  { edit: 'a faster check', file: REDUNDANT, old: REDUNDANT.replace('200ms', '2s'), reason: null },
  {
    edit: 'no standby',
    file: REDUNDANT.replaceAll('standby: [eth1], ', '').replace(/, right: .*\]/, ''),
    reason: /cut alpha.eth0/,
  },
  { edit: 'no arbiter', file: REDUNDANT.replace(/^quorum: .*$/m, 'quorum: none'), reason: /no arbiter/ },
  { edit: 'no check', file: PAIR.replace(/checks: .*?\],/, ''), old: PAIR, reason: /No health check or monitor/ },
  {
    edit: 'a disabled package',
    file: PAIR.replace('checks:', 'enabled: false, checks:'),
    old: PAIR,
    reason: /could not be audited/,
  },
])('the comparison after an edit to $edit', { tags: 'release' }, async ({ file, old = REDUNDANT, reason }) => {
  const report = await audit(file, { old });
  const reasons = [...failing(report), ...report.verdict.failures].join('\n');
  expect(report.verdict.isAccepted).toBe(reason === null);
  expect(reasons).toMatch(reason ?? /^$/);
});

test.each([
  { why: 'the runs overlap', longer: [850, 950, 1050], shorter: [800, 900, 1000], isWorse: false },
  { why: 'one run is an outlier', longer: [800, 900, 5000], shorter: [800, 900, 1000], isWorse: false },
  { why: 'a few milliseconds are added', longer: [20, 20, 20], shorter: [6, 6, 6], isWorse: false },
  { why: 'the difference exceeds the spread', longer: [1100, 1200, 1300], shorter: [800, 900, 1000], isWorse: true },
  {
    why: 'most runs no longer recover',
    longer: [900, Infinity, Infinity],
    shorter: [800, 900, Infinity],
    isWorse: true,
  },
  { why: 'neither recovers', longer: [Infinity], shorter: [Infinity], isWorse: false },
])('a fault is worse ($isWorse) if $why', ({ longer, shorter, isWorse }) => {
  expect(exceedsByMoreThanChance(longer, shorter)).toBe(isWorse);
});

test('renamed components are found by their addresses and places', () => {
  const formerName = findFormerNames(sampleSituation(renamed(REDUNDANT)), sampleSituation(REDUNDANT));
  const names = [
    ['node', 'one'],
    ['package', 'www'],
    ['nic', 'one.eno2'],
    ['switch', 'a'],
    ['trunk', 'a-core'],
  ] as const;
  expect(names.map(([kind, name]) => formerName(kind, name))).toEqual([
    'alpha',
    'web',
    'alpha.eth1',
    'left',
    'left-core',
  ]);
});

test('the components of a new active node correspond to those of the former one', () => {
  const situation = sampleSituation(TWO_SWITCH_CONFIG, [
    /^switches: .*/m,
    'switches: { left: [alpha.eth0, alpha.eth1], right: [beta.eth0, beta.eth1] }',
  ]);
  const formerName = findFormerNames(situation, situation, { node: 'beta', former: 'alpha' });
  const found = [
    formerName('node', 'alpha'),
    formerName('nic', 'beta.eth1'),
    formerName('switch', 'right'),
    formerName('trunk', 'right-core'),
  ];
  expect(found).toEqual(['beta', 'alpha.eth1', 'left', 'left-core']);
});

test.each([
  { why: 'nothing would notice', keys: 'resources: [{ address: 10.77.0.100 }]', ways: [] },
  { why: 'a unit is monitored', keys: WITH_UNIT, ways: [['program-die lb-02 web 1']] },
  {
    why: 'a file does not depend on it',
    keys: 'checks: [{ noFile: /etc/off }, { tcp: 80 }], resources: [{ address: 10.77.0.100 }]',
    ways: [['service-off lb-02 web 2']],
  },
])('the failures of a service if $why', ({ keys, ways }) => {
  const parts = listServiceComponents(sampleSituation(pairWith(keys)).cluster, { web: 'lb-02' });
  expect(parts.flatMap((part) => part.ways)).toEqual(ways);
});
