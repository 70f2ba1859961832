import { expect, test } from 'vitest';
import { checkSerialLine } from '../../../src/host/network/serial-readiness.js';

const found = (device?: string): string[] =>
  checkSerialLine({ name: 'alpha', nets: [], ...(device !== undefined && { serial: { device, baud: 115_200 } }) }).map(
    ({ text, fix }) => `${text}; ${fix}`,
  );

test('the serial line check reports nothing if there is no line or its device is usable', () => {
  expect(found()).toEqual([]);
  expect(found('/dev/null')).toEqual([]);
});

test.each([
  ['/dev/baton-no-such-line', /^the serial device .* does not exist; plug in the adapter/],
  ['/etc/hostname', /^\/etc\/hostname is not a serial device; correct serial\.device/],
])('the serial line check reports the unusable device %s', (device, expected) =>
  expect(found(device)[0]).toMatch(expected),
);
