/**
 * Defines the two node locks through which the cutover commands of different nodes cooperate. A master that is ready to
 * cut over locks itself for a limited time. A node that hands back locks the others indefinitely.
 */

import { CUTOVER_LOCK_OWNER as owner, type OperatorRequest } from '../../core/request.js';
import type { LockStatus, NodeStatus } from '../../core/status.js';

/** Version 0.3 drops the field `adopts`. It writes and expects the packages in the reason, after this prefix. */
const READY_PREFIX_0_3 = 'baton cutover is ready to adopt ';

export function readyLock({ node, peers }: NodeStatus, adopts: string[], forMs: number): OperatorRequest {
  const lock = { ask: 'node-lock', node, owner, forMs } as const;
  if (peers.some(({ version }) => version === undefined || version.startsWith('0.3.'))) {
    return { ...lock, reason: READY_PREFIX_0_3 + adopts.join(', ') };
  }
  return { ...lock, reason: 'waiting for the other keepalived masters', adopts };
}

/** Returns the packages that the locked node is ready to adopt. */
export function readyPackages(lock: LockStatus): string[] {
  if (lock.owner !== owner || lock.until === undefined) return [];
  return lock.adopts ?? lock.reason.slice(READY_PREFIX_0_3.length).split(', ');
}

export function handBackLock(node: string): OperatorRequest {
  // Version 0.3 releases the lock only if it has exactly this reason.
  return { ask: 'node-lock', node, owner, reason: 'the virtual IPs were handed back to keepalived' };
}

export const isHandBackLock = (lock: LockStatus): boolean => lock.owner === owner && lock.until === undefined;
