/**
 * Lists the strategies, which generate targeted schedules. A strategy combines faults that would rarely coincide at
 * random, and omits everything irrelevant. Each has its own random stream, so that changes to other strategies do not
 * affect its seeds.
 */

import { Random } from '../../../drivers/simulator/random.js';
import { BYSTANDER_STRATEGIES } from './aim/bystanders.js';
import { CONFIG_CHANGE_STRATEGIES } from './aim/config-changes.js';
import { ELECTION_STRATEGIES } from './aim/elections.js';
import { EXCLUSIVE_EDIT_STRATEGIES } from './aim/exclusive-edits.js';
import { FAILOVER_STRATEGIES } from './aim/failovers.js';
import { FAULTY_PATH_STRATEGIES } from './aim/faulty-paths.js';
import { FILES_LEFT_STRATEGIES } from './aim/files-left.js';
import type { FaultInjectionStrategy, GeneratedClusterAndSchedule } from './aim/fixture.js';
import { LINK_DETECTION_STRATEGIES } from './aim/link-detection.js';
import { LINK_STATE_STRATEGIES } from './aim/links.js';
import { LOSSY_LINK_STRATEGIES } from './aim/lossy-links.js';
import { MAINTENANCE_STRATEGIES } from './aim/maintenance.js';
import { MISSED_CONFIG_STRATEGIES } from './aim/missed-config.js';
import { NO_TARGET_STRATEGIES } from './aim/no-targets.js';
import { PARTITION_STRATEGIES } from './aim/partitions.js';
import { PRIORITY_STRATEGIES } from './aim/priorities.js';
import { PROCEDURE_STRATEGIES } from './aim/procedures.js';
import { PROGRAM_STRATEGIES } from './aim/programs.js';
import { QUORUM_SWITCH_STRATEGIES } from './aim/quorum-switch.js';
import { REACHABILITY_STRATEGIES } from './aim/reachability.js';
import { RELAYED_MOVE_STRATEGIES } from './aim/relayed-moves.js';
import { ROUTED_STRATEGIES } from './aim/routed.js';
import { SCARCE_ROOM_STRATEGIES } from './aim/scarce-room.js';
import { SERVICE_PORT_STRATEGIES } from './aim/service-ports.js';
import { SERVICE_STRATEGIES } from './aim/services.js';
import { SHORT_SILENCE_STRATEGIES } from './aim/short-silence.js';
import { SLOW_ARBITER_STRATEGIES } from './aim/slow-arbiter.js';
import { SOLE_VOTER_STRATEGIES } from './aim/sole-voter.js';
import { STORAGE_STRATEGIES } from './aim/storage.js';
import { pick } from './sampling.js';

export const STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  ...PARTITION_STRATEGIES,
  ...ELECTION_STRATEGIES,
  ...LINK_DETECTION_STRATEGIES,
  ...MAINTENANCE_STRATEGIES,
  ...LINK_STATE_STRATEGIES,
  ...SERVICE_STRATEGIES,
  ...FAILOVER_STRATEGIES,
  ...PROGRAM_STRATEGIES,
  ...STORAGE_STRATEGIES,
  ...SOLE_VOTER_STRATEGIES,
  ...CONFIG_CHANGE_STRATEGIES,
  ...MISSED_CONFIG_STRATEGIES,
  ...RELAYED_MOVE_STRATEGIES,
  ...PRIORITY_STRATEGIES,
  ...ROUTED_STRATEGIES,
  ...SLOW_ARBITER_STRATEGIES,
  ...REACHABILITY_STRATEGIES,
  ...BYSTANDER_STRATEGIES,
  ...QUORUM_SWITCH_STRATEGIES,
  ...LOSSY_LINK_STRATEGIES,
  ...SHORT_SILENCE_STRATEGIES,
  ...PROCEDURE_STRATEGIES,
  ...FILES_LEFT_STRATEGIES,
  ...SERVICE_PORT_STRATEGIES,
  ...FAULTY_PATH_STRATEGIES,
  ...NO_TARGET_STRATEGIES,
  ...SCARCE_ROOM_STRATEGIES,
  ...EXCLUSIVE_EDIT_STRATEGIES,
};

const SHARE = 0.2;

/** Returns the strategy that the seed selects by default, or null if it selects none. */
export function strategyForSeed(seed: number): string | null {
  for (const [name, { share }] of Object.entries(STRATEGIES)) {
    if (share !== undefined && new Random(seed).stream(`has aim ${name}`).unit() < share) return name;
  }
  const names = Object.entries(STRATEGIES).flatMap(([name, { isByNameOnly, share }]) =>
    isByNameOnly || share ? [] : name,
  );
  const later = names.filter((name) => STRATEGIES[name]!.isLater);
  const own = later.find((name) => new Random(seed).stream(`has aim ${name}`).unit() < SHARE / names.length);
  if (own !== undefined) return own;
  const random = new Random(seed).stream('aim');
  return random.unit() < SHARE
    ? pick(
        random,
        names.filter((name) => !later.includes(name)),
      )
    : null;
}

export function generateWithStrategy(name: string, seed: number): GeneratedClusterAndSchedule {
  const strategy = STRATEGIES[name];
  if (strategy === undefined) {
    throw new Error(`unknown strategy "${name}". Use one of: ${Object.keys(STRATEGIES).join(', ')}`);
  }
  return strategy.draw(new Random(seed).stream(`aim ${name}`));
}
