/** Classifies the traffic on a local NIC, so that the loss in a full queue is not taken for a fault. */
import type { NicLoadLevel } from '../../wire/link-probe.js';
import { nicLoad } from '../link-facts.js';
import type { HealthContextWithoutActions } from '../state.js';

/** This is well above the rate of a test's own probes with a standard MTU. */
const BUSY_BITS_PER_SECOND = 8e6;
/** The load is an average over a second, which hides the peaks that fill the queue. */
const FULL_UTILIZATION = 0.7;

export function loadLevel(context: HealthContextWithoutActions, nic: string): NicLoadLevel {
  const load = nicLoad(context, nic);
  if (load === null) return 'light';
  if ((load.utilization ?? 0) >= FULL_UTILIZATION) return 'full';
  return load.bitsPerSecond >= BUSY_BITS_PER_SECOND ? 'busy' : 'light';
}
