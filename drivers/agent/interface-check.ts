/** Implements the health check `interface`, which tests whether a network interface is up and has carrier. */

import { readFileSync } from 'node:fs';
import type { CheckFailure } from '../../src/core/input.js';

const IFF_UP = 1;

/**
 * Returns why the interface cannot carry traffic, or null if it can. It reads `operstate` instead of `carrier`, which
 * would wait for the kernel's rtnl lock. Drivers that do not report a state, such as tun, leave it `unknown`.
 */
export function whyInterfaceCheckFails(name: string, sysfs = '/sys/class/net'): CheckFailure | null {
  const read = (file: string): string => readFileSync(`${sysfs}/${name}/${file}`, 'latin1').trim();
  try {
    if ((Number(read('flags')) & IFF_UP) === 0) return { code: 'interface-disabled' };
    const state = read('operstate');
    if (state === 'up' || state === 'unknown') return null;
    return state.endsWith('down') ? { code: 'no-carrier' } : { code: 'interface-state', detail: state };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? { code: 'no-interface' } : { code: 'error', detail: code ?? message };
  }
}
