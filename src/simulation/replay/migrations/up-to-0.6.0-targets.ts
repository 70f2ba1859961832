/** Converts the ping targets of versions up to 0.6.0. */

import { newPingTargetTracker } from '../../../core/health/targets/target-path.js';
import type { PingTargetTracker } from '../../../core/health/targets/target-state.js';
import type { NodeState } from '../../../core/node.js';
import { copy, type Fields } from './fields.js';

export function convertFlatTargets({ health }: NodeState): void {
  for (const { targets } of Object.values(health.nics)) {
    for (const [address, old] of Object.entries(targets)) {
      if (!('contact' in old)) targets[address] = convertTarget(old);
    }
  }
}

function convertTarget(old: Fields): PingTargetTracker {
  const target = copy(newPingTargetTracker(0), old, 'witness', 'quality');
  const { contact, pings, probes } = target;
  copy(contact, old, 'since', 'askedAt', 'answeredAt', 'missed', 'missedAt', 'presumedAt', 'roundTripMs');
  copy(contact, old, 'lossNow', 'lossHeld');
  contact.phase = old['isDormant'] ? 'dormant' : old['isOutdated'] ? 'outdated' : 'current';
  copy(pings, old, 'restUntil=pingsRestUntil', 'isPending=isPingPending', 'isResolved', 'resolvingSince');
  pings.trust = old['pingsOwed']
    ? { is: 'distrusted', owed: Number(old['pingsOwed']) }
    : { is: old['shunsEchoes'] ? 'doubted' : 'trusted', ignored: Number(old['ignoredPings'] ?? 0) };
  copy(probes, old, 'answersUnowned');
  if (old['requestedAt'] !== undefined) probes.last = copy({ at: Number(old['requestedAt']) }, old, 'sender');
  if (old['byProbe']) {
    probes.role = copy(
      { is: 'addressless', isSilenceEvidence: false },
      old,
      'isSilenceEvidence=owesProbes',
      'followsHolder',
      'waitingPace',
    );
  }
  return target;
}
