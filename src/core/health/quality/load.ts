/** Classifies the traffic on a NIC, so that the loss in a full queue is not taken for a fault. */

import type { NodeEnvironment } from '../../environment.js';
import { isMovableAddress } from '../../io/movable-address.js';
import type { NicLoadLevel, NicLoadLevels } from '../../wire/link-probe.js';
import type { HealthContextWithoutActions } from '../state.js';
import { nicLoad } from './link-facts.js';

/** This is well above the rate of a test's own probes with a standard MTU. */
const BUSY_BITS_PER_SECOND = 8e6;
/** A direction with less than this share of the other's traffic carries only its acknowledgments. */
const BUSY_SHARE = 0.25;
/** The load is an average over a second, which hides the peaks that fill the queue. */
const FULL_UTILIZATION = 0.7;

export function loadLevels(context: HealthContextWithoutActions, nic: string): NicLoadLevels {
  const [rx, tx] = [nicLoad(context, nic, 'rx'), nicLoad(context, nic, 'tx')];
  if (rx === null || tx === null) return { rx: 'light', tx: 'light' };
  const busyFrom = Math.max(BUSY_BITS_PER_SECOND, BUSY_SHARE * Math.max(rx.bitsPerSecond, tx.bitsPerSecond));
  const level = ({ bitsPerSecond, utilization }: typeof rx): NicLoadLevel => {
    if ((utilization ?? 0) >= FULL_UTILIZATION) return 'full';
    return bitsPerSecond >= busyFrom ? 'busy' : 'light';
  };
  return { rx: level(rx), tx: level(tx) };
}

/**
 * Returns the load on the path from `sender` to `receiver`. `reverse` means that only the opposite direction is busy.
 * A queue then lengthens the round trip, but cannot explain a loss on this path.
 */
export function loadOnPath(sender: NicLoadLevels, receiver: NicLoadLevels): NicLoadLevel | 'reverse' {
  if (sender.tx === 'full' || receiver.rx === 'full') return 'full';
  if (sender.tx === 'busy' || receiver.rx === 'busy') return 'busy';
  return sender.rx === 'light' && receiver.tx === 'light' ? 'light' : 'reverse';
}

/** Returns whether the NIC is the active one of a network, as opposed to a standby. */
export function hasAddresses({ host }: NodeEnvironment, nic: string): boolean {
  return host[nic]?.addresses.some(isMovableAddress) === true;
}
