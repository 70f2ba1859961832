/** Powers a simulated node off and on. */

import type { Ms } from '../../../src/base/time.js';
import type { Daemon } from '../daemon/daemon.js';
import type { HealFault } from '../wire.js';

/** The time from power-on until programs start. */
export const BOOT_MS: Ms = 500;

/**
 * Powers the node off and returns a function that powers it on. `boots` maps each node to the function that runs its
 * boot scripts.
 */
export function powerOff(boots: ReadonlyMap<string, () => void>, daemon: Daemon): HealFault {
  const { host } = daemon;
  daemon.powerOff();
  host.powerOff();
  return () => {
    // A fence device may already have powered the host on.
    if (host.powered) return;
    host.powerOn();
    boots.get(host.name)?.();
    host.onBooted();
    const { boot } = host;
    host.sim.clock.after(BOOT_MS, () => {
      if (host.boot === boot) daemon.startSoon();
    });
  };
}
