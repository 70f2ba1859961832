/**
 * The evidence about a NIC with carrier, collected over a whole measurement window. The NIC's health is decided from it
 * by the first matching row of the table in docs/internals/decisions.md. A missing NIC, admin down and
 * carrier loss are handled immediately in `link.ts`. A ping target is `unreachable` only if it answers another NIC but
 * not this one, so a dead router blames no NIC.
 */

import type { DownReason, NicUpCaveat } from '../../status.js';
import type { ConnectivityMatrix, ReceptionState } from '../poller/matrix.js';
import type { PingTargetEvidence } from '../targets/target.js';
import type { NicKey } from './nic-state.js';

export interface NicEvidence {
  nic: NicKey;
  hearing: ConnectivityMatrix;
  target: PingTargetEvidence;
  /** Whether the NIC has received a poll frame since its carrier last came up. */
  proven: boolean;
  /** Returns whether the sender was out of reach even before the NIC fell silent, for example in another VLAN. */
  wasApartFrom?: (sender: NicKey) => boolean;
  /** Whether the NIC receives nothing, although another one receives the subnet's hosts (`other-hosts.ts`). */
  missesHosts?: boolean;
  /** Whether a whole window has passed, so that silence counts as evidence. */
  wholeWindow: boolean;
}

/** The diagnosis of a NIC. `undecided` means that the window is not over yet. */
export type NicFinding =
  | 'up'
  | Exclude<DownReason, 'missing' | 'admin' | 'carrier'>
  | Exclude<NicUpCaveat, 'small-frames' | 'lossy' | 'impaired'>
  | 'undecided';

/**
 * Lists which NICs this NIC receives and which do or do not receive it. The event log shows this as the evidence for a
 * finding.
 */
export interface NicReachability {
  hears: NicKey[];
  heardBy: NicKey[];
  unheardBy: NicKey[];
  undecided: NicKey[];
}

export function summarizeReachability({ nic, hearing }: NicEvidence): NicReachability {
  const others = hearing.known.filter((key) => key !== nic);
  const nicsWithState = (relation: ReceptionState): NicKey[] =>
    others.filter((by) => hearing.relation(by, nic) === relation);
  return {
    hears: hearing.heardOf(nic),
    heardBy: nicsWithState('hears'),
    unheardBy: nicsWithState('not'),
    undecided: nicsWithState('undecided'),
  };
}

export function diagnoseNic(evidence: NicEvidence, reachability: NicReachability): NicFinding {
  if (evidence.target === 'answers') return 'up';
  if (reachability.hears.length === 0) return diagnoseNotReceiving(evidence, reachability);
  if (reachability.heardBy.length === 0) return diagnoseNotReceived(evidence, reachability);
  if (evidence.target === 'unreachable') return 'unreachable';
  if (evidence.target === 'undecided') return 'undecided';
  if (isSplit(evidence, reachability)) return 'split';
  return isOneWay(evidence, reachability) ? 'one-way' : 'up';
}

/**
 * Diagnoses a NIC that receives no frames from other NICs. If the evidence proves it, the result is `silent` (it
 * neither sends nor receives) or `deaf` (it only sends).
 */
function diagnoseNotReceiving(evidence: NicEvidence, reachability: NicReachability): NicFinding {
  if (!evidence.wholeWindow || (reachability.heardBy.length === 0 && reachability.undecided.length > 0)) {
    return 'undecided';
  }
  const othersReceive = missesWhatOthersReceive(evidence);
  if (reachability.heardBy.length > 0 && othersReceive) return 'deaf';
  if (reachability.heardBy.length === 0 && othersReceive && evidence.proven) return 'silent';
  if (evidence.target === 'unreachable') return 'unreachable';
  if (evidence.target === 'undecided') return 'undecided';
  if (reachability.heardBy.length > 0) return 'one-way';
  if (evidence.missesHosts) return 'silent';
  return evidence.proven ? 'isolated' : 'unproven';
}

/** Diagnoses a NIC that receives frames from other NICs, but whose own frames are not known to reach any of them. */
function diagnoseNotReceived(evidence: NicEvidence, reachability: NicReachability): NicFinding {
  const { hearing, nic } = evidence;
  const relations = reachability.hears.map((by) => hearing.relation(by, nic));
  const nobodyDoes = relations.every((relation) => relation === 'not');
  if (nobodyDoes && receivesThirdNic(evidence, reachability.hears)) return 'mute';
  if (relations.includes('undecided') || reachability.undecided.length > 0) return 'undecided';
  if (evidence.target === 'unreachable') return 'unreachable';
  if (evidence.target === 'undecided') return 'undecided';
  return relations.includes('not') ? 'one-way' : 'up';
}

/** Returns whether any of `observers` receives a third NIC, other than the one being diagnosed. */
function receivesThirdNic({ nic, hearing }: NicEvidence, observers: NicKey[]): boolean {
  return observers.some((by) => by !== nic && hearing.heardOf(by).some((of) => of !== nic));
}

/**
 * Returns whether another NIC receives a sender that the NIC being diagnosed should also receive but does not. A report
 * from before the silence proves nothing, because the senders may have been cut off together with their reports.
 */
function missesWhatOthersReceive({ nic, hearing, wasApartFrom }: NicEvidence): boolean {
  const isMissed = (by: NicKey, of: NicKey): boolean =>
    of !== nic && hearing.relation(nic, of) === 'not' && hearing.hasLaterFrame(by, of, nic) && !wasApartFrom?.(of);
  return hearing.known.some((by) => by !== nic && hearing.heardOf(by).some((of) => isMissed(by, of)));
}

/**
 * Returns whether some NIC has no contact with this one in either direction but does receive frames from others. The
 * fault then lies in the link between their switches.
 */
function isSplit({ nic, hearing }: NicEvidence, reachability: NicReachability): boolean {
  return reachability.unheardBy.some(
    (by) => hearing.relation(nic, by) === 'not' && hearing.heardOf(by).some((of) => of !== nic),
  );
}

/**
 * Returns whether one direction between this NIC and another fails, and no third NIC shows which of the two is at
 * fault.
 */
function isOneWay({ nic, hearing }: NicEvidence, reachability: NicReachability): boolean {
  const blames = (deaf: NicKey, mute: NicKey): boolean => {
    const deafHearsNobody = hearing.heardOf(deaf).length === 0;
    const nobodyElseHears = !hearing.known.some((by) => by !== deaf && hearing.relation(by, mute) === 'hears');
    return deafHearsNobody || nobodyElseHears;
  };
  const unheard = reachability.unheardBy.some((by) => hearing.relation(nic, by) === 'hears' && !blames(by, nic));
  const unhearing = reachability.heardBy.some((of) => hearing.relation(nic, of) === 'not' && !blames(nic, of));
  return unheard || unhearing;
}
