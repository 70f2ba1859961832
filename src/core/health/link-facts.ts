/** Answers the loss diagnosis's questions about a local NIC's load and cabling. */
import type { HealthContextWithoutActions } from './state.js';

export interface NicLoad {
  /** The rate in the busier direction. */
  bitsPerSecond: number;
  /** That rate as a fraction of the link speed, or null if the speed is unknown. */
  utilization: number | null;
}

/** Returns the NIC's recent load, or null if it is unknown. */
export function nicLoad(_context: HealthContextWithoutActions, _nic: string): NicLoad | null {
  return null;
}

/** Returns the NIC's switch port as in `switch sw-a, port Gi1/0/7`, or null if it is unknown. `key` is `node/nic`. */
export function describeSwitchPort(_context: HealthContextWithoutActions, _key: string): string | null {
  return null;
}

/** Returns whether a loss test is running, during which the load must be read every second. */
export function isTestingLinks(_context: HealthContextWithoutActions): boolean {
  return false;
}
