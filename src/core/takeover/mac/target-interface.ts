/**
 * Determines the interface on which a virtual IP belongs on this node: a NIC, or the macvlan that has the
 * address's MAC.
 */

import { macvlanName } from '../../../base/macvlan.js';
import type { TakeoverContext } from '../context.js';
import type { FloatingAddress } from '../floating/floating-address.js';
import { activeNicForNet } from '../host/own-nets.js';
import { macTestResult } from './mac-test.js';
import { isMacvlanPrepared } from './macvlan.js';

/**
 * Returns the interface on which the address belongs, which is its macvlan or the NIC itself, or null if there is none
 * yet. With `acceptsLeftover`, a macvlan that an earlier daemon created counts even before this daemon has prepared it.
 */
export function targetInterfaceFor(
  context: TakeoverContext,
  floating: FloatingAddress,
  acceptsLeftover = false,
): string | null {
  const nic = activeNicForNet(context, floating.net);
  if (nic === null || floating.mac === undefined) return nic;
  const name = macvlanName(nic, floating.mac);
  const use = macTestResult(context, name);
  if (use !== 'mac') return use === 'plain' ? nic : null;
  return isMacvlanPrepared(context, name) || (acceptsLeftover && context.env.host[name]?.mac === floating.mac)
    ? name
    : null;
}
