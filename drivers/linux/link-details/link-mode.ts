/** Reads a device's speed and duplex from sysfs. The kernel takes the rtnl lock for this, and may ask the firmware. */

import { readFileSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import type { DeviceReading } from '../../../src/core/io/link-reading.js';
import type { Link } from '../netlink/link.js';

export type LinkMode = Pick<DeviceReading, 'speedMbps' | 'duplex' | 'isVirtual'>;

/** The drivers of NICs whose speed the hypervisor makes up. */
const PARAVIRTUAL_DRIVERS = ['virtio_net', 'vmxnet3', 'hv_netvsc', 'vif', 'ena', 'gve'];
/** Besides -1, some drivers report an unknown speed as an unsigned number of 16 or 32 bits. */
const UNKNOWN_SPEEDS = [0xffff, 0xffffffff];

export function readLinkMode({ name, kind, carrier }: Link, sysfs = '/sys/class/net'): LinkMode {
  const folder = `${sysfs}/${name}`;
  // Only software devices have a kind, apart from the ports of a built-in switch.
  const isVirtual = kind === undefined ? PARAVIRTUAL_DRIVERS.includes(readDriver(folder)) : kind !== 'dsa';
  const mode: LinkMode = isVirtual ? { isVirtual } : {};
  if (!carrier) return mode;
  const speedMbps = Number(readAttribute(`${folder}/speed`));
  // A driver that does not know the speed often leaves the duplex at 0, which means half.
  if (!(speedMbps > 0) || UNKNOWN_SPEEDS.includes(speedMbps)) return mode;
  const duplex = readAttribute(`${folder}/duplex`);
  return { ...mode, speedMbps, ...((duplex === 'full' || duplex === 'half') && { duplex }) };
}

function readAttribute(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    // The device is gone, or its driver has no link settings.
    return '';
  }
}

function readDriver(folder: string): string {
  try {
    return basename(readlinkSync(`${folder}/device/driver`));
  } catch {
    return '';
  }
}
