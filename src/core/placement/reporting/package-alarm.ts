/** Looks up the placement stage's alarms, from which the availability of a package is reported. No placement depends on them. */
import type { AlarmName } from '../../reporting/cause.js';
import type { Alarm } from '../../status.js';
import type { PackagesState } from '../state.js';

export function packageAlarmKey(what: AlarmName, name: string): string {
  return `${what} ${name}`;
}

export function findPackageAlarm({ alarms }: PackagesState, what: AlarmName, name: string): Alarm | undefined {
  return alarms[packageAlarmKey(what, name)];
}
