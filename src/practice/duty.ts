/** The companion's duty of drills. */
import type { Duty } from '../companion/duty.js';
import { keepSchedule } from './schedule.js';
import { siteOf } from './site.js';

export const duty: Duty = async ({ control, stateDir, cluster, node, alarm, signal }) => {
  alarm(null);
  await keepSchedule(siteOf(control, stateDir), cluster, node, signal);
};
