/** Pairs a NIC with one of its ping targets. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NicObservation } from '../../input.js';
import type { NicState } from '../interfaces/nic-state.js';
import type { PingTargetTracker } from './target-state.js';

export function newPingTargetTracker(now: Ms): PingTargetTracker {
  return {
    contact: { phase: 'current', since: now, askedAt: NEVER, answeredAt: NEVER, missed: 0, lossNow: 0, lossHeld: 0 },
    pings: { trust: { is: 'trusted', ignored: 0 } },
    probes: { role: { is: 'holder' } },
  };
}

/** One ping target as seen from one NIC. */
export interface TargetPath {
  nic: NicState;
  observed: NicObservation;
  address: string;
  target: PingTargetTracker;
}
