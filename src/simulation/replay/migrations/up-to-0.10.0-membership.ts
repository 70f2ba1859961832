/** Converts the membership state of versions up to 0.10.0, which kept the fields of all mechanisms in one record. */

import type { MembershipState } from '../../../core/membership/state.js';
import type { NodeState } from '../../../core/node.js';
import { move, type Fields } from './fields.js';

/** For each mechanism's record, the old name of each field and its new one. */
const MOVED = {
  lease: { grants: 'awaitingDisk', grantTookMs: 'renewalTookMs', unleased: 'unleased', restart: 'restart' },
  contact: {
    coordinator: 'coordinator',
    coordinatorHeardAt: 'coordinatorHeardAt',
    heardAt: 'silentSince',
    answeredAt: 'answeredAt',
  },
  campaign: {
    electAt: 'electAt',
    tries: 'tries',
    patientUntil: 'startWaitEndsAt',
    spreadAt: 'resendFoundingAt',
    peerAnsweredCoordinatorAt: 'peerAnsweredCoordinatorAt',
    rivalSince: 'rivalSince',
    wasElected: 'wasElected',
  },
  follower: {
    append: 'append',
    answerOwed: 'answerOwed',
    ungrantedSince: 'ungrantedSince',
    saidHeld: 'reportedHeld',
    yields: 'mustReleaseFirst',
    pieces: 'incomingChunks',
  },
  storage: {
    storing: 'pending',
    storeId: 'lastRequestedId',
    storedId: 'lastStoredId',
    hasLastWriteFailed: 'hasLastWriteFailed',
    writeTookMs: 'writeTookMs',
    retryAt: 'retryAt',
  },
  messages: { outbox: 'outbox', sequence: 'sequence', sent: 'sent' },
  roleTransfer: { seeksRole: 'seeksRole', roleOffer: 'offer', roleTaken: 'taken' },
  departure: { leaving: 'isLeaving', departureUnseenSince: 'unseenSince' },
  boot: { hasBooted: 'hasBooted', wasRolledBack: 'wasRolledBack', newcomer: 'newcomer' },
  solo: { isLastNode: 'isLastNode', peerReturningSince: 'peerReturningSince', isolation: 'isolation' },
  fitness: {
    diskTest: 'diskTest',
    failedTests: 'failedTests',
    cannotNotify: 'cannotNotify',
    strandedNets: 'strandedNets',
    missingRoutes: 'missingRoutes',
    refusals: 'refusals',
    lapses: 'leaseLosses',
    stall: 'stall',
    forgone: 'unfetchedRevision',
    words: 'headerInputs',
  },
  relays: { relayError: 'kernelError', failedRelayPaths: 'failedPaths' },
  lastStep: { quorumMissedAt: 'quorumMissedAt' },
  fencing: { doubleRuns: 'doubleRuns' },
} satisfies { [Group in keyof MembershipState]?: Record<string, keyof MembershipState[Group]> };

export function convertFlatMembership({ membership }: NodeState): void {
  const old = membership as object as Fields;
  move(old, 'told', 'lastStep');
  move(old['lastStep'] ?? {}, 'lease', 'hasLease');
  // No decision ever depended on this field.
  delete old['wasBlank'];
  for (const [group, names] of Object.entries(MOVED)) {
    for (const [from, to] of Object.entries(names)) {
      if (!(from in old)) continue;
      ((old[group] ??= {}) as Fields)[to] = old[from];
      delete old[from];
    }
  }
  renameNestedFields(membership);
}

/** A snapshot may lack any of the mechanisms' records, which get their initial values later. */
function renameNestedFields({ election, arbiter, peers, follower, messages }: Partial<MembershipState>): void {
  move(election ?? {}, 'pieced', 'chunksSent');
  move(arbiter?.suspended?.election ?? {}, 'pieced', 'chunksSent');
  move(arbiter?.suspended ?? {}, 'heardAt', 'silentSince');
  for (const peer of Object.values(peers ?? {})) move(peer, 'abilities', 'capabilities');
  for (const buffer of Object.values(follower?.incomingChunks ?? {})) move(buffer, 'founds', 'isFounding');
  for (const { message } of messages?.outbox ?? []) move(message, 'founds', 'isFounding');
}
