/** Implements the health check `interface`, which tests whether a network interface is up and has carrier. */
import { readFileSync } from 'node:fs';

const IFF_UP = 1;

/**
 * Returns why the interface cannot carry traffic, or null if it can. It reads `operstate` instead of `carrier`, which
 * would wait for the kernel's rtnl lock. Drivers that do not report a state, such as tun, leave it `unknown`.
 */
export function whyInterfaceCheckFails(name: string, sysfs = '/sys/class/net'): string | null {
  const read = (file: string): string => readFileSync(`${sysfs}/${name}/${file}`, 'latin1').trim();
  try {
    if ((Number(read('flags')) & IFF_UP) === 0) return 'the interface is administratively down';
    const state = read('operstate');
    if (state === 'up' || state === 'unknown') return null;
    return state.endsWith('down') ? 'the interface has no carrier' : `the interface is in the state ${state}`;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? 'the interface does not exist' : (code ?? message);
  }
}
