/** Reports that batond cannot see other processes. Only batond can tell, because the doctor runs outside its sandbox. */

import type { AlarmFacts } from '../../core/reporting/alarm.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';
import { describeProcessHiding } from '../../render/wording/process-hiding.js';
import type { Diagnosis } from './diagnosis.js';

export function diagnoseHiddenProcesses({ processHiding, status }: DaemonStatus): Diagnosis[] {
  if (processHiding === undefined) return [];
  const alarm = status.alarms.find(({ what }) => what === 'processes-hidden');
  const packages = (alarm?.details as AlarmFacts['processes-hidden'] | undefined)?.packages ?? [];
  return [
    {
      what: 'processes-hidden',
      severity: alarm ? 'warning' : 'note',
      ...describeProcessHiding({ ...processHiding, packages }),
    },
  ];
}
