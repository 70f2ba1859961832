/**
 * Opens a serial device in raw mode for this daemon's exclusive use, or throws an error that explains why it cannot be
 * used.
 */

import { closeSync, constants, fstatSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { readProcessStat } from '../../process-stat.js';
import { lockSerialLine, configureSerialLine } from '../native/line.js';

/** The error for a serial device that cannot be used. */
export class SerialDeviceError extends Error {}

/**
 * Opens the device and returns its file descriptor. Throws `SerialDeviceError`, whose message starts with the errno
 * name if that explains the failure.
 */
export function openSerialDevice(device: string, baud: number): number {
  const { O_RDWR, O_NOCTTY, O_NONBLOCK } = constants;
  let fd: number;
  try {
    fd = openSync(device, O_RDWR | O_NOCTTY | O_NONBLOCK);
  } catch (error) {
    throw new SerialDeviceError(describeError(error));
  }
  try {
    const { rdev } = fstatSync(fd);
    const user = findSerialDeviceUser(rdev);
    if (user !== null) throw new SerialDeviceError(`the device is in use: ${user}`);
    lockSerialLine(fd);
    configureSerialLine(fd, baud);
    return fd;
  } catch (error) {
    closeSync(fd);
    if (error instanceof SerialDeviceError) throw error;
    throw new SerialDeviceError(describeError(error, baud));
  }
}

function describeError(error: unknown, baud?: number): string {
  const { code, message } = error as NodeJS.ErrnoException;
  switch (code) {
    case 'ENOTTY':
      return 'the device is not a serial port';
    case 'EAGAIN':
      return 'the device is in use: another program has locked it';
    case 'EBUSY':
      return 'the device is in use: another program has opened it exclusively';
    case 'EINVAL':
      return baud === undefined ? message : `the device does not support ${baud} baud`;
    default:
      // Node's message looks like `ENOENT: no such file or directory, open '/dev/ttyUSB0'`, and the part after the
      // comma is dropped.
      return message.split(',')[0]!;
  }
}

/**
 * Describes who uses the device: the kernel as a console, or a login or shell as its controlling terminal. Returns null
 * if no user is found.
 */
export function findSerialDeviceUser(rdev: number): string | null {
  const [major, minor] = [(rdev >> 8) & 0xfff, (rdev & 0xff) | ((rdev >> 12) & 0xfff00)];
  const consoles = read('/proc/consoles')?.split('\n') ?? [];
  if (consoles.some((line) => line.trim().endsWith(` ${major}:${minor}`))) return 'it is a kernel console';
  const terminal = (minor & 0xff) | (major << 8) | ((minor & ~0xff) << 12);
  for (const pid of readdirSync('/proc')) {
    const stat = /^\d+$/.test(pid) ? readProcessStat(pid) : null;
    if (stat?.terminal === terminal) return `it is the terminal of ${stat.name} (process ${pid})`;
  }
  return null;
}

function read(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
}
