/** The catalog of alarms: what each code means, how it affects clients, and what to do. docs/reference/alarms.md is generated from it. */

import type { AlarmFacts, AlarmPlace } from '../../core/reporting/alarm.js';
import type { AlarmName } from '../../core/reporting/cause.js';
import type { AlarmWords } from '../../core/status.js';
import { CONFIGURATION_ALARMS } from './catalog/configuration-alarms.js';
import { DAEMON_ALARMS } from './catalog/daemon-alarms.js';
import { NETWORK_ALARMS } from './catalog/network-alarms.js';
import { NODE_ALARMS } from './catalog/node-alarms.js';
import { PACKAGE_ALARMS } from './catalog/package-alarms.js';
import { QUORUM_ALARMS } from './catalog/quorum-alarms.js';
import type { AlarmEntries, AlarmEntry, WordedAlarmEntry } from './entry.js';

/** The alarms by topic, under the headings of the reference page. */
export const ALARM_GROUPS: Readonly<Record<string, AlarmEntries>> = {
  'Packages and programs': PACKAGE_ALARMS,
  'Nodes and heartbeats': NODE_ALARMS,
  'Quorum, arbiter and fencing': QUORUM_ALARMS,
  'Interfaces and addresses': NETWORK_ALARMS,
  Configuration: CONFIGURATION_ALARMS,
  'The daemon and its auxiliary processes': DAEMON_ALARMS,
};

export const CATALOG: { readonly [Code in AlarmName]: WordedAlarmEntry<Code> } = {
  ...PACKAGE_ALARMS,
  ...NODE_ALARMS,
  ...QUORUM_ALARMS,
  ...NETWORK_ALARMS,
  ...CONFIGURATION_ALARMS,
  ...DAEMON_ALARMS,
};

/** Returns the catalog entry for an alarm code, or a generic entry if only another version of baton knows the code. */
export function catalogEntry(code: string): AlarmEntry {
  if (Object.hasOwn(CATALOG, code)) return CATALOG[code as AlarmName];
  return {
    title: `Alarm ${code}`,
    news: [`{node} has the alarm ${code}`, `The alarm ${code} on {node} has ended`],
    meaning: 'This alarm was raised by a different version of baton.',
    effect: 'This version of baton does not know how the alarm affects clients.',
    action: 'Run `baton status` on the node that raised the alarm, and see the manual of the version that runs there.',
    page: 'docs/operating/troubleshooting.md',
  };
}

export function alarmWords<Code extends AlarmName>(
  what: Code,
  facts: AlarmFacts[Code],
  place?: AlarmPlace,
): AlarmWords {
  const words = CATALOG[what].text(facts, place!);
  return typeof words === 'string' ? { text: words } : words;
}

/** Returns whether an alarm is critical whatever the state of the cluster, which is not known for a past event. */
export function isCriticalAlarmCode(code: string): boolean {
  const { isOutage, danger } = catalogEntry(code);
  return isOutage ?? danger !== undefined;
}
