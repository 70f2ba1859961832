/** Diagnoses redundant interfaces of this node that are plugged into one switch, according to the running daemon. */

import { findSharedSwitches, SHARED_SWITCH_FIX } from '../../core/reporting/shared-switch.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';

export function diagnoseSharedSwitches({ cluster, self, daemon }: HostFacts): Diagnosis[] {
  if (daemon === null) return [];
  return findSharedSwitches(cluster, daemon.status)
    .filter(({ node }) => node === self.name)
    .map(({ text }) => ({ what: 'same-switch', severity: 'warning', text, fix: SHARED_SWITCH_FIX }));
}
