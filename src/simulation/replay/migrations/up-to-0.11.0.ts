/** Migrates what the versions up to 0.11.0 recorded. */

import type { NodeState } from '../../../core/node.js';
import { move, take } from './fields.js';

/** It must run first, because all other migrations use today's names of the stages. */
export function renameStagesOf0110(state: NodeState): void {
  move(state, 'packages', 'placement');
  move(state, 'change', 'reconfig');
}

/** Version 0.11.0 recorded the time of a package's last failover but one, which only its rule for groups used. */
export function dropFieldsOf0110({ placement }: NodeState): void {
  for (const series of [placement.failovers, placement.probeFailovers, placement.optionalMoves]) {
    for (const count of Object.values(series ?? {})) take(count, 'previousAt');
  }
}
