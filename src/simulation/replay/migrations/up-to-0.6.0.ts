/** Migrates what the versions up to 0.6.0 recorded. */
import type { NodeState } from '../../../core/node.js';
import { initialNetState, type NetState, type PendingNetChange } from '../../../core/takeover/switch/state.js';
import { newPingTargetTracker } from '../../../core/health/targets/target-path.js';
import type { PingTargetTracker } from '../../../core/health/targets/target-state.js';
import { copy, type Fields } from './fields.js';

export function convertFlatNets({ takeover }: NodeState): void {
  for (const [name, old] of Object.entries(takeover.nets))
    if (!('progress' in old)) takeover.nets[name] = convertNet(old);
}

function convertNet(old: Fields): NetState {
  const net = initialNetState('', '', 0);
  copy(net, old, 'net', 'active', 'nicConfig=portfolio', 'dirty', 'configuredFrom', 'refusedRoutes', 'askAgainAt');
  copy(net.evaluation, old, 'health', 'reason', 'wasUp', 'refused', 'unsuitable', 'lookAt');
  copy(net.progress, old, 'unfinished');
  copy(net.outcomes, old, 'switches', 'manual', 'residents', 'leftOn', 'retryAt', 'retries');
  copy(net.hostScripts, old, 'strippedAt', 'restored', 'expectsIfup');
  copy(net.learning, old, 'missingSince', 'notMoved');
  Object.assign(copy(net.repairs, old, 'wasComplete=served'), old['repairs']);
  copy(net.ownAddresses, old, 'supplied', 'probe', 'taken', 'claims', 'lackingSince', 'areOwed=owesAddresses');
  copy(net.mac, old, 'originals=macs', 'move=following', 'lastSet=macSet');
  const {
    change,
    unseen = [],
    unseenSince = 0,
    linkLost,
  } = old as {
    change?: PendingNetChange | null;
    unseen?: string[];
    unseenSince?: number;
    linkLost?: { backAt: number | null; looked: boolean } | null;
  };
  if (change) net.progress.phase = { is: 'changing', change };
  else if (unseen.length > 0) net.progress.phase = { is: 'observing', nics: unseen, since: unseenSince };
  if (linkLost)
    net.linkLoss =
      linkLost.backAt === null
        ? { is: 'down' }
        : { is: linkLost.looked ? 'observed' : 'back', backAt: linkLost.backAt };
  return net;
}

export function convertFlatTargets({ health }: NodeState): void {
  for (const { targets } of Object.values(health.nics))
    for (const [address, old] of Object.entries(targets))
      if (!('contact' in old)) targets[address] = convertTarget(old);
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
