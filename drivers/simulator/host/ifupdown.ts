/**
 * Simulates `ifdown` and `ifup` of a primary interface with static addresses. Both are shell scripts, so time passes
 * between their steps, and `ifup` gives up if one of its addresses is already on the interface.
 */

import type { NodeNet } from '../../../src/base/cluster.js';
import { isLinkLocal } from '../../../src/base/ip.js';
import type { Ms } from '../../../src/base/time.js';
import { addAddress, deleteAddress, setNicAdminDown, setNicAdminUp } from '../kernel/addresses.js';
import { IFA_F, type Nic } from '../kernel/nic.js';
import type { HealFault } from '../wire.js';
import type { Host } from './host.js';

const STEP_MS: Ms = 15;
const PROTOCOL_KERNEL = 2;

/** Runs `ifdown`, and returns the function that runs `ifup`. The routes that `ifup` adds are those that the interface has now. */
export function ifdown(host: Host, nic: Nic, { addresses }: NodeNet): HealFault {
  const { clock } = host.sim;
  const routes = host.routes.list.filter((route) => route.nic === nic.name && route.protocol !== PROTOCOL_KERNEL);
  const add = (family: 4 | 6): boolean =>
    addresses
      .filter((it) => it.family === family)
      .every(({ address: local, prefixLength }) => {
        const flags = family === 6 ? IFA_F.nodad : 0;
        return addAddress(host, nic, { family, local, prefixLength, scope: 0, flags }) === null;
      });
  const addRoutes = (family: 4 | 6): boolean => {
    for (const route of routes) if (route.family === family) host.routes.put(route, family === 4 ? 'add' : 'replace');
    return true;
  };
  const bringUp = (): boolean => {
    setNicAdminUp(host, nic);
    return true;
  };
  const run = ([step, ...rest]: (() => boolean)[]): void => {
    if (step !== undefined) clock.after(STEP_MS, () => host.powered && step() && run(rest));
  };

  for (const held of nic.addresses.filter(({ local }) => !isLinkLocal(local))) deleteAddress(host, nic, held);
  clock.after(STEP_MS, () => setNicAdminDown(host, nic));
  return () => run([() => add(4), bringUp, () => addRoutes(4), () => add(6), () => addRoutes(6)]);
}
