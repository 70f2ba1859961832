/** Checks whether this node's serial line can be used, without opening the device, because batond may have it open. */

import { accessSync, constants, statSync } from 'node:fs';
import { findSerialDeviceUser } from '../../../drivers/linux/serial/device.js';
import type { ClusterNode } from '../../base/cluster.js';
import { shellWord } from '../../config/shell-quote.js';
import type { HostFinding } from '../finding.js';

export type SerialLineFinding = HostFinding<'error'>;

/** Checks the node's serial line. The result is empty if there is no problem, or no serial line is configured. */
export function checkSerialLine({ serial }: ClusterNode): SerialLineFinding[] {
  const problem = serial === undefined ? null : findDeviceProblem(serial.device);
  return problem === null ? [] : [{ severity: 'error', ...problem }];
}

function findDeviceProblem(device: string): Omit<SerialLineFinding, 'severity'> | null {
  try {
    const status = statSync(device);
    if (!status.isCharacterDevice()) {
      return { text: `${device} is not a serial device`, fix: 'correct serial.device in the configuration file' };
    }
    const user = findSerialDeviceUser(status.rdev);
    if (user !== null) return { text: `the serial line ${device} is in use: ${user}`, fix: fixFor(user, device) };
    accessSync(device, constants.R_OK | constants.W_OK);
    return null;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') {
      return {
        text: `the serial device ${device} does not exist`,
        fix: 'plug in the adapter, or use its /dev/serial/by-id path in the configuration file',
      };
    }
    return {
      text: `the serial line ${device} cannot be used: ${message}`,
      fix: `to check its permissions, run: ls -l ${shellWord(device)}`,
    };
  }
}

function fixFor(user: string, device: string): string {
  const name = device.split('/').at(-1)!;
  if (user.includes('console')) {
    return `remove console=${name} from the kernel command line, or use another serial port`;
  }
  return `stop that program; if it is a login prompt, run: systemctl disable --now serial-getty@${name}.service`;
}
