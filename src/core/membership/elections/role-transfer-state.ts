/** Owns this node's part in a transfer of the coordinator's role (rules H1 to H3). No offer outlasts its term. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { RoleTransferMessage } from '../../wire/membership-message.js';

export interface RoleTransferState {
  /** Whether this node asks for the coordinator's role (rule H1). */
  seeksRole: boolean;
  /** The transfer of the role that this node has sent, until its successor sends an append (rule H2). */
  offer?: Readonly<{ to: string; message: RoleTransferMessage; sentAt: Ms }>;
  /**
   * The last sequence number before this node last took the role over (rule H3), and the time before which it does not
   * ask again.
   */
  taken?: Readonly<{ sequence: number; retryAt: Ms }>;
}

export function initialRoleTransfer(): RoleTransferState {
  return { seeksRole: false };
}

export function updateRoleRequest(transfer: RoleTransferState, seeksRole: boolean): void {
  transfer.seeksRole = seeksRole;
}

export function offerRole(transfer: RoleTransferState, to: string, message: RoleTransferMessage): void {
  transfer.offer = { to, message, sentAt: NEVER };
}

export function sentOffer(transfer: RoleTransferState, now: Ms): void {
  if (transfer.offer) transfer.offer = { ...transfer.offer, sentAt: now };
}

export function withdrawOffer(transfer: RoleTransferState): void {
  if (transfer.offer) delete transfer.offer;
}

export function acceptedOffer(transfer: RoleTransferState, sequence: number, retryAt: Ms): void {
  transfer.taken = { sequence, retryAt };
}

/** A node that has reached a majority with the role may ask for it again at any time. */
export function reachedMajorityAsSuccessor(transfer: RoleTransferState): void {
  if (transfer.taken && transfer.taken.retryAt !== NEVER) transfer.taken = { ...transfer.taken, retryAt: NEVER };
}
