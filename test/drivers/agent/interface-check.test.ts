import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { whyInterfaceCheckFails } from '../../../drivers/agent/interface-check.js';
import { directoryForSuite } from '../../kit/scoped-directory.js';

const sysfs = directoryForSuite('sysfs');

test.each([
  ['0x1003', 'up', null],
  ['0x1003', 'unknown', null],
  ['0x1003', 'down', { code: 'no-carrier' }],
  ['0x1003', 'lowerlayerdown', { code: 'no-carrier' }],
  ['0x1003', 'dormant', { code: 'interface-state', detail: 'dormant' }],
  ['0x1002', 'unknown', { code: 'interface-disabled' }],
])('with the flags %s and the state %s, the reason for failure is %j', (flags, state, expected) => {
  mkdirSync(join(sysfs, 'eth1'), { recursive: true });
  writeFileSync(join(sysfs, 'eth1/flags'), `${flags}\n`);
  writeFileSync(join(sysfs, 'eth1/operstate'), `${state}\n`);
  expect(whyInterfaceCheckFails('eth1', sysfs)).toEqual(expected);
});

test('the check fails for an interface that does not exist', () => {
  expect(whyInterfaceCheckFails('no-such-nic')).toEqual({ code: 'no-interface' });
});
