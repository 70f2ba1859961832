/** Formats the figures for downtime and ping gaps in the HTML reports. */

import type { Ms } from '../../base/time.js';
import { formatDurationLabel } from '../../render/charts/format-time.js';
import type { ScenarioReport } from '../report.js';

export function outageLabel(ms: Ms): string {
  return ms === 0 ? '< 5 ms' : formatDurationLabel(ms);
}

export function worstDowntimeLabel(downtime: ScenarioReport['downtime']): string {
  if (downtime.some(({ wasServed }) => !wasServed)) return 'never served';
  return outageLabel(Math.max(0, ...downtime.map(({ totalMs }) => totalMs)));
}

export function longestPingGapLabel(outages: ScenarioReport['outages']): string {
  if (outages.some(({ answered }) => answered === 0)) return 'never answered';
  return outageLabel(Math.max(0, ...outages.map(({ longestMs }) => longestMs)));
}
