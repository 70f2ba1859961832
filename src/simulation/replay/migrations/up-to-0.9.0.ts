/** Migrates what the versions up to 0.9.0 recorded. */

import type { Hold } from '../../../base/avoidance.js';
import type { Ms } from '../../../base/time.js';
import type { LossFindings, NicAvoidance, NicQuality } from '../../../core/health/quality/state.js';
import type { NodeState } from '../../../core/node.js';
import { copy, move, type Fields } from './fields.js';

/** Renames the fields and states that versions up to 0.9.0 all called a trial. */
export function renameFieldsOf090({ health, reconfig }: NodeState): void {
  for (const { bond, targets } of Object.values(health.nics)) {
    move(bond ?? {}, 'trial', 'attempt');
    move(bond ?? {}, 'failedTrial', 'failedAttempt');
    for (const { pings } of Object.values(targets)) if ('owed' in pings.trust) pings.trust.is = 'distrusted';
  }
  if (reconfig === undefined) return;
  move(reconfig, 'commandTrial', 'commandTest');
  for (const report of [reconfig.known, reconfig.ownReport, ...Object.values(reconfig.peerReports ?? {})]) {
    move(report ?? {}, 'isOnTrial', 'isOnProbation');
  }
}

export interface FlatNicQuality extends Fields, LossFindings, Pick<NicQuality, 'pairs' | 'witness'> {
  avoided: { since: Ms; follows: string | null; cleaner: string[]; needsNoHold?: true } | null;
  isMtuFault: boolean;
  hold: Hold;
}

/** Converts the flat record that versions up to 0.9.0 kept of each NIC's quality into the parts that each mechanism now owns. */
export function convertFlatQuality({ health }: NodeState): void {
  for (const { nics } of Object.values(health.quality?.nets ?? {})) {
    for (const [name, old] of Object.entries<object>(nics)) {
      if (!('avoidance' in old)) nics[name] = convertNic(old as FlatNicQuality);
    }
  }
  for (const { verdict } of Object.values(health.nics)) {
    if (verdict.loss?.state === 'lossy' && 'isTrial' in verdict.loss) {
      verdict.loss = { state: 'standby-test', to: verdict.loss.cleaner[0]! };
    }
  }
}

function convertNic(old: FlatNicQuality): NicQuality {
  const { pairs, witness, lossySince, blame, suspectedAt, detour } = old;
  const parts = {
    pairs,
    witness,
    findings: { lossySince, blame, suspectedAt, detour },
    avoidance: avoidanceOf(old),
    steadiness: copy({}, old, 'targetsLostAt', 'aloneSince', 'gateway'),
  };
  return copy(parts, old, 'multicastFault', 'transportFailedAt', 'ownLossAt');
}

function avoidanceOf({ avoided, isMtuFault, hold }: FlatNicQuality): NicAvoidance {
  if (avoided === null) return { is: hold.times === 0 ? 'clean' : 'recovered', hold };
  const { since, follows, cleaner, needsNoHold } = avoided;
  const fault = isMtuFault ? 'mtu' : needsNoHold ? 'tcp-udp' : 'other';
  return follows === null
    ? { is: 'leaving', since, fault, hold, cleaner }
    : { is: 'following', since, fault, hold, follows };
}
