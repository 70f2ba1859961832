/** Words the state of a bond's port, for the terminal, the event log and the web console. */

import type { BondPortStatus } from '../../core/reporting/bond-status.js';
import { lookUpCode } from '../events/states.js';

const REASONS: Record<NonNullable<BondPortStatus['reason']>, string> = {
  'not-aggregated': 'it has a carrier, but has not joined the LACP aggregate',
  deaf: 'it has a carrier, but does not receive the frames that are sent to it',
  mute: 'it has a carrier, but the frames that it sends do not arrive',
  unreachable: 'it has a carrier, but no ping target answered through it',
  unheard: 'it has never received a poll frame',
};

/** Returns a clause with a leading colon, or nothing if the reason is absent or comes from a later version. */
export function portReasonSuffix(reason: string = ''): string {
  const clause = lookUpCode<string>(REASONS, reason);
  return clause === undefined ? '' : `: ${clause}`;
}

/** Returns a label such as `active`, `down`, `backup (untested)` or `active (failed)`. */
export function portStateLabel({ state, health = 'up' }: BondPortStatus): string {
  return health === 'up' ? state : `${state} (${health})`;
}
