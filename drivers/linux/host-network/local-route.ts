/**
 * Waits until the kernel accepts packets for new IPv6 addresses. Even without duplicate address detection, the kernel
 * acknowledges an address first, and adds its local route later from a work queue. On a busy host, a planned move would
 * otherwise send clients to a node that still drops their packets.
 */

import type { Ms } from '../../../src/base/time.js';
import type { KernelNetworkChange } from '../../../src/core/action.js';
import { hasLocalRoute } from '../netlink/route-lookup.js';
import { monotonicMs } from '../runtime/wake-timer.js';
import type { KernelStepContext } from './step.js';

/** Other changes queue behind this wait, and a routing rule can hide the route forever. */
const WAIT_MAX_MS: Ms = 100;
const POLL_MS: Ms = 0.1;
const neverSignaled = new Int32Array(new SharedArrayBuffer(4));

/** Blocks the thread. The work queue keeps the order of the addresses, so only the last one is checked. */
export function waitForLocalRoutes(steps: readonly KernelNetworkChange[], { session, names }: KernelStepContext): void {
  const added = steps.filter((step) => step.do === 'add-address');
  const last = added.findLast(({ address, renew }) => address.family === 6 && !renew);
  const ifindex = last && names.indexOf(last.nic);
  if (last === undefined || ifindex === undefined) return;
  const deadline = monotonicMs() + WAIT_MAX_MS;
  while (!hasLocalRoute(session, last.address.local, ifindex) && monotonicMs() < deadline) {
    Atomics.wait(neverSignaled, 0, 0, POLL_MS);
  }
}
