/** Converts takeover's networks of versions up to 0.6.0. */

import type { NodeState } from '../../../core/node.js';
import { initialNetState, type NetState, type PendingNetChange } from '../../../core/takeover/switch/state.js';
import { copy, type Fields } from './fields.js';

export function convertFlatNets({ takeover }: NodeState): void {
  for (const [name, old] of Object.entries(takeover.nets)) {
    if (!('progress' in old)) takeover.nets[name] = convertNet(old);
  }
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
  if (linkLost) {
    net.linkLoss =
      linkLost.backAt === null
        ? { is: 'down' }
        : { is: linkLost.looked ? 'observed' : 'back', backAt: linkLost.backAt };
  }
  return net;
}
