import { expect, test } from 'vitest';
import { findMountedDevice, devicePath, programMount } from '../../../drivers/keeper/mounts.js';
import { applyKeeperReport, type ProgramRecord } from '../../../drivers/keeper/records.js';
import type { RunProgramAction } from '../../../src/core/action.js';

const startOf = (unit: string): RunProgramAction =>
  ({ run: { kind: 'systemd' }, command: ['/bin/systemctl', 'start', '--', unit] }) as RunProgramAction;

test.each([
  ['srv-db.mount', { point: '/srv/db' }],
  ['srv-my\\x2ddata-\\xc3\\xa4.mount', { point: '/srv/my-data/ä' }],
  ['postgresql.service', undefined],
])('the process supervisor derives the mount point from the name of the systemd unit %s', (unit, mount) => {
  expect(programMount(startOf(unit))).toEqual(mount);
});

test.each([
  ['-L db', '/dev/disk/by-label/db'],
  ['UUID=12-ab', '/dev/disk/by-uuid/12-ab'],
  ['filer:/export', 'filer:/export'],
])('the device specification %s resolves to the path %s', (name, path) => {
  expect(devicePath(name)).toBe(path);
});

test('the process supervisor never waits for the device of the root file system, of a file system without a device, or of a mount that does not exist', () => {
  expect(findMountedDevice({ point: '/', device: '/dev/sda' }, true)).toBeNull();
  expect(findMountedDevice({ point: '/proc' }, true)).toBeNull();
  expect(findMountedDevice({ point: '/not/mounted', device: 'filer:/export' }, true)).toBeUndefined();
});

test('the process supervisor reads the device from a mount record that was written on a kernel without disk sequence numbers', () => {
  const record = { run: {} } as ProgramRecord;
  applyKeeperReport(record, 'device 8:17  /dev/my%20disk');
  expect(record.run.device).toEqual({ number: '8:17', diskseq: '', path: '/dev/my disk' });
});
