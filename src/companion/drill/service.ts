/** The companion service that runs scheduled drills. */

import { resolve } from 'node:path';
import { createPreDrillCopier } from '../copy/before-move.js';
import { copyTasksForNode } from '../copy/task.js';
import type { CompanionService } from '../service.js';
import { createDrillEnvironment } from './drill-environment.js';
import { runDrillSchedule } from './schedule.js';

export const runCompanionService: CompanionService = async ({
  control,
  runDir,
  stateDir,
  cluster,
  node,
  alarm,
  signal,
}) => {
  alarm(null);
  const copy = createPreDrillCopier(cluster, node, resolve(runDir), () => copyTasksForNode(cluster, node, stateDir));
  await runDrillSchedule(createDrillEnvironment(control, stateDir, cluster, copy), cluster, node, signal);
};
