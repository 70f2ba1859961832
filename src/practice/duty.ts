/** The companion's duty of drills. */
import { resolve } from 'node:path';
import type { Duty } from '../companion/duty.js';
import { copierOf } from '../copy/before-drill.js';
import { tasksOf } from '../copy/task.js';
import { keepSchedule } from './schedule.js';
import { siteOf } from './site.js';

export const duty: Duty = async ({ control, runDir, stateDir, cluster, node, alarm, signal }) => {
  alarm(null);
  const copy = copierOf(cluster, node, resolve(runDir), () => tasksOf(cluster, node, stateDir));
  await keepSchedule(siteOf(control, stateDir, cluster, copy), cluster, node, signal);
};
