/** Defines an injection: a fault or operator action that is applied to a generated cluster at a given time. */

import type { Ms } from '../../base/time.js';
import type { OperatorRequest } from '../../core/request.js';
import type { RelayStep } from './relay-steps.js';

export type Injection =
  /**
   * A fault in the scenario language. `COORDINATOR_PLACEHOLDER` and `PACKAGE_OWNER_PLACEHOLDER` may replace node names, and `isolate NODE` partitions
   * a node from all others.
   */
  | { at: Ms; do: 'inflict'; fault: string; healAfterMs: Ms | null; evenIfOff?: true }
  | { at: Ms; do: 'ask'; node: string; request: OperatorRequest }
  /** A command that is not a request to a daemon, such as `keygen --rotate`. */
  | { at: Ms; do: 'command'; node: string; command: string }
  /** Waits until a daemon requests this step of a relayed move. All later injections are delayed by the wait. */
  | { at: Ms; do: 'await'; step: RelayStep; withinMs: Ms }
  /** Slows down the node's disk by the given factor from that time on. */
  | { at: Ms; do: 'slow-disk'; node: string; times: number };

/** Creates a fault injection. If `healAfterMs` is null, the fault ends by itself or when all faults are healed. */
export function faultAt(at: Ms, fault: string, healAfterMs: Ms | null = null): Injection {
  return { at, do: 'inflict', fault, healAfterMs };
}
