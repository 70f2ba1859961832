import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readLinkMode, type LinkMode } from '../../../../drivers/linux/link-details/link-mode.js';
import type { Link } from '../../../../drivers/linux/netlink/link.js';
import { directoryForTest } from '../../../kit/scoped-directory.js';

it.each<[string, string, Partial<Link>, LinkMode]>([
  ['igb', '100', {}, { speedMbps: 100, duplex: 'half' }],
  ['igb', '100', { carrier: false }, {}],
  ['igb', '-1', {}, {}],
  ['igb', '65535', {}, {}],
  ['vmxnet3', '100', {}, { speedMbps: 100, duplex: 'half', isVirtual: true }],
  ['none', '10', { kind: 'tun' }, { speedMbps: 10, duplex: 'half', isVirtual: true }],
])('the driver %s with the speed %s and %j', (driver, speed, more, mode) => {
  const sysfs = directoryForTest('sysfs');
  mkdirSync(join(sysfs, 'eth0/device'), { recursive: true });
  symlinkSync(`../drivers/${driver}`, join(sysfs, 'eth0/device/driver'));
  writeFileSync(join(sysfs, 'eth0/speed'), `${speed}\n`);
  writeFileSync(join(sysfs, 'eth0/duplex'), 'half\n');
  const link: Link = { ifindex: 2, name: 'eth0', mac: '', mtu: 1500, linkType: 1, admin: true, carrier: true, ...more };
  expect(readLinkMode(link, sysfs)).toEqual(mode);
});
