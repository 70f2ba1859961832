/**
 * Handles drills that were announced but have no result, because they are still in progress or their process was
 * killed.
 */

import { DRILL_WAIT_MAX_MS } from '../../base/model/drill-plan.js';
import type { Ms } from '../../base/time.js';
import { nodeRunningPackage, describePackageLocation } from './blockers.js';
import type { DrillEnvironment } from './drill-environment.js';

/**
 * The longest time that a drill can take. A drill that was announced earlier than this cannot still be running, even if
 * a process with its PID exists.
 */
const DRILL_DURATION_MAX_MS: Ms = 3 * DRILL_WAIT_MAX_MS;

/**
 * Returns this node's unfinished drill of the package, or null if there is none. `isUnderWay` means that another
 * process is still running it.
 */
export async function findUnfinishedDrill(
  environment: DrillEnvironment,
  name: string,
): Promise<{ home: string; isUnderWay: boolean } | null> {
  const journal = await environment.journal();
  const index = journal.findLastIndex((line) => line.event === 'drill' && line.package === name);
  const line = journal[index];
  if (line?.cause !== 'announced') return null;
  const pid = Number(line.evidence?.['pid']);
  const isOfThisRun = !journal.slice(index).some(({ event }) => event === 'node-started');
  const isRecent = environment.now() - Date.parse(line.time) < DRILL_DURATION_MAX_MS;
  const isUnderWay = isOfThisRun && isRecent && pid > 0 && pid !== environment.pid && environment.lives(pid);
  return { home: line.from ?? '', isUnderWay };
}

/**
 * Logs a failed result for a drill whose process was killed. The package is not moved back, because nobody expects that
 * move anymore.
 */
export async function logInterruptedDrillAsFailed(environment: DrillEnvironment, name: string): Promise<void> {
  const open = await findUnfinishedDrill(environment, name);
  if (open === null || open.isUnderWay) return;
  const status = await environment.status();
  const isAway = (nodeRunningPackage(status, name) ?? open.home) !== open.home;
  const advice = isAway ? `; to move it back, run: baton package move ${name} --to ${open.home}` : '';
  const text = `drill of ${name} failed: the process that ran the drill ended before the drill finished; ${describePackageLocation(status, name)}${advice}`;
  await environment.note({ event: 'drill', cause: 'failed', package: name, evidence: { text } });
}
