/** The outbox for all membership messages. No message leaves before the state that it depends on is on disk (rule P1). */

import { memoizeByObject } from '../../../base/computed-once.js';
import type { HealthPort } from '../../health/membership-port.js';
import {
  serializeClusterState,
  encodeMembershipMessage,
  INLINE_CLUSTER_STATE_MAX_BYTES,
  splitIntoStateChunks,
  type ClusterStateAttachment,
  type MembershipMessage,
} from '../../wire/membership-message.js';
import type { HeartbeatPart } from '../../wire/part.js';
import { packageNames, type MembershipState, type MembershipContext } from '../state.js';
import type { ClusterState } from './cluster-state.js';
import { addToOutbox, takeSendableMessages } from './outgoing-messages.js';

/** The same cluster state is sent to every peer, and again until each has stored it. */
const serialized = memoizeByObject((clusterState: ClusterState) => serializeClusterState(clusterState));

export function enqueueMessage(state: MembershipState, to: string, message: MembershipMessage, isResend = false): void {
  addToOutbox(state.messages, { after: state.storage.lastRequestedId, to, message, again: isResend });
}

/**
 * Queues a message that depends only on the term and vote, which the caller knows to be on disk.
 */
export function enqueueWithoutWaitingForDisk(
  state: MembershipState,
  to: string,
  message: MembershipMessage,
  isResend = false,
): void {
  addToOutbox(state.messages, { after: state.storage.lastStoredId, to, message, again: isResend });
}

/** Encloses the cluster state in a retransmission. Chunks are not sent again, because they are already in transit. */
export function clusterStatePayloadForResend(clusterState: ClusterState): ClusterStateAttachment {
  const text = serialized(clusterState);
  return text.length <= INLINE_CLUSTER_STATE_MAX_BYTES ? { how: 'whole', text } : { how: 'pieces' };
}

/** Encloses the cluster state in an append or grant. If it is too large, it is queued in chunks ahead of that message. */
export function inlineOrChunkClusterState(
  state: MembershipState,
  to: string,
  clusterState: ClusterState,
  { isFounding, term }: { isFounding: boolean; term: number },
): ClusterStateAttachment {
  const text = serialized(clusterState);
  if (text.length <= INLINE_CLUSTER_STATE_MAX_BYTES && !isFounding) return { how: 'whole', text };
  const send = isFounding ? enqueueMessage : enqueueWithoutWaitingForDisk;
  for (const piece of splitIntoStateChunks(text, { isFounding, term, version: clusterState.version })) {
    send(state, to, piece);
  }
  return { how: 'pieces' };
}

/** Sends the queued messages whose state has reached the disk. */
export function flushOutbox({ env, state, now, out }: MembershipContext, health: HealthPort): void {
  if (state.messages.outbox.length === 0) return;
  const packages = packageNames(env);
  const ready = takeSendableMessages(state.messages, state.storage.lastStoredId);
  const parts: HeartbeatPart[] = [];
  for (const [i, { to, message, again }] of ready.entries()) {
    // Rule E8: the time that a vote has waited for the disk belongs to its age, or the failover would wait that much longer.
    if (message.kind === 'reply' && !message.pre) message.ageMs = now - state.contact.answeredAt;
    parts.push(encodeMembershipMessage(message, packages));
    // The header may need a datagram of its own, so it is sent only once for all chunks of a state.
    const next = ready[i + 1];
    if (message.kind === 'piece' && next?.message.kind === 'piece' && next.to === to) continue;
    health.sendToPeer(now, to, parts.splice(0), out, again);
  }
}
