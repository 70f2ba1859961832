/**
 * Defines the state of the MACs that move with addresses, as plain data: their macvlans, and the tests of whether the
 * network accepts them.
 */

import type { Ms } from '../../../base/time.js';

/** The test of one MAC address on one NIC. */
export interface MacReachabilityTest {
  /**
   * Whether the test is for a virtual IP's MAC (`floating`), or for the primary's MAC in an interface failover
   * (`follow`).
   */
  of: 'floating' | 'follow';
  net: string;
  nic: string;
  mac: string;
  /** An address that will use the MAC on this node. The test frame is a probe for that address. */
  address: string;
  use: 'wait' | 'mac' | 'plain';
  /** The attempt in progress, or null if there is none. */
  asking: { token: number; since: Ms; sent: number; deafTo: string[]; asked: string[] } | null;
  /** The time of the next attempt. It is null once the MAC has passed the test. */
  nextAt: Ms | null;
}

export interface MacReachabilityTestsState {
  /** This node's tests, by macvlan name. */
  own: Record<string, MacReachabilityTest>;
  /** The MACs that clients were using on one NIC, and whose test on the next has not begun. */
  moving?: string[];
  token: number;
  /** The time at which a test frame from each MAC address was last received. */
  heardAt: Record<string, Ms>;
  /** The open test requests from peers. */
  listening: { node: string; token: number; macs: string[]; endAt: Ms }[];
}

export function initialMacTestState(): MacReachabilityTestsState {
  return { own: {}, token: 0, heardAt: {}, listening: [] };
}

/** The state of one macvlan, beyond what the kernel's observation shows. */
export interface MacvlanState {
  /** Whether a change has been requested and the kernel has not answered yet. */
  isChanging: boolean;
  /** Whether the macvlan has been created and configured, but not observed since. */
  fresh: boolean;
  /** The ifindex that the macvlan had when its settings were applied, or 0 if they never were. */
  settled: number;
  refusals: number;
  retryAt: Ms;
}
