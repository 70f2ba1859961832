/** Looks up the placement stage's alarms, from which the availability of a package is reported. No placement depends on them. */

import type { AlarmName } from '../../reporting/cause.js';
import type { Alarm } from '../../status.js';
import type { PlacementState } from '../state.js';

export function packageAlarmKey<Code extends AlarmName>(what: Code, name: string): `${Code} ${string}` {
  return `${what} ${name}`;
}

export function findPackageAlarm({ alarms }: PlacementState, what: AlarmName, name: string): Alarm | undefined {
  return alarms[packageAlarmKey(what, name)];
}

/**
 * Like `findPackageAlarm`, but ignores an alarm that the package stays on another node than `node`. A node that rejoins
 * the cluster learns of a move before it evaluates its alarms again.
 */
export function findPackageAlarmOnNode(
  state: PlacementState,
  what: AlarmName,
  name: string,
  node: string | null | undefined,
): Alarm | undefined {
  const alarm = findPackageAlarm(state, what, name);
  const staysOn = alarm?.details['staysOn'];
  return staysOn === undefined || staysOn === node ? alarm : undefined;
}
