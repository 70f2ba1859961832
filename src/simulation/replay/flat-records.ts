/** Converts the flat records of versions up to 0.6.0 into the sub-records that each mechanism now owns. */
import { newPingTargetTracker, type PingTargetTracker } from '../../core/health/targets/target-state.js';
import type { NodeState } from '../../core/node.js';

type Fields = Record<string, unknown>;

export function groupFieldsByMechanism({ health }: NodeState): void {
  for (const { targets } of Object.values(health.nics))
    for (const [address, old] of Object.entries(targets))
      if (!('contact' in old)) targets[address] = convertTarget(old as Fields);
}

/** Copies the fields that `old` has. A name of the form `new=old` also renames the field. */
function copy<To extends object>(to: To, old: Fields, ...names: string[]): To {
  for (const [name = '', oldName = name] of names.map((it) => it.split('=')))
    if (old[oldName] !== undefined) (to as Fields)[name] = old[oldName];
  return to;
}

function convertTarget(old: Fields): PingTargetTracker {
  const target = copy(newPingTargetTracker(0), old, 'witness', 'quality');
  const { contact, pings, probes } = target;
  copy(contact, old, 'since', 'askedAt', 'answeredAt', 'missed', 'missedAt', 'presumedAt', 'roundTripMs');
  copy(contact, old, 'lossNow', 'lossHeld');
  contact.phase = old['isDormant'] ? 'dormant' : old['isOutdated'] ? 'outdated' : 'current';
  copy(pings, old, 'restUntil=pingsRestUntil', 'isPending=isPingPending', 'isResolved', 'resolvingSince');
  pings.trust = old['pingsOwed']
    ? { is: 'on-trial', owed: Number(old['pingsOwed']) }
    : { is: old['shunsEchoes'] ? 'doubted' : 'trusted', ignored: Number(old['ignoredPings'] ?? 0) };
  copy(probes, old, 'answersUnowned');
  if (old['requestedAt'] !== undefined) probes.last = copy({ at: Number(old['requestedAt']) }, old, 'sender');
  if (old['byProbe'])
    probes.role = copy(
      { is: 'addressless', isSilenceEvidence: false },
      old,
      'isSilenceEvidence=owesProbes',
      'followsHolder',
      'waitingPace',
    );
  return target;
}
