import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { diagnoseNodeVersion } from '../../../src/cli/doctor/node-version.js';
import { nodeEndOfLife } from '../../../src/host/node-support.js';

test.each([
  ['20.20.2', '2026-04-30'],
  ['21.7.3', '2024-06-01'],
  ['22.12.0', '2027-04-30'],
  ['24.16.0', '2028-04-30'],
  ['25.0.0', '2026-06-01'],
  ['26.1.0', '2029-04-30'],
  ['27.0.0', '2030-04-30'],
])('Node %s is supported until %s', (version, lastDay) => expect(nodeEndOfLife(version)).toBe(lastDay));

test('doctor warns from the day after the end of life', () => {
  const on = (time: string): unknown => diagnoseNodeVersion('22.12.0', '/usr/bin/node', new Date(time));
  expect(on('2027-04-30T23:59:59Z')).toEqual([]);
  expect(on('2027-05-01T00:00:00Z')).toMatchObject([{ what: 'node-end-of-life', severity: 'warning' }]);
});

test('the fix depends on whether Node is part of the baton package', () => {
  const fixFor = (node: string): string => diagnoseNodeVersion('20.20.2', node, new Date('2027-01-01'))[0]!.fix;
  expect(fixFor(resolve('bin/node'))).toContain('npm run package');
  expect(fixFor('/usr/bin/node')).toContain('Replace /usr/bin/node');
});
