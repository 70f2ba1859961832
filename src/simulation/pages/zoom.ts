/**
 * Renders a zoomed view of the lanes around one moment, at millisecond scale. It is collapsed until the reader opens
 * it.
 */

import type { Ms } from '../../base/time.js';
import { isEventUsedFor } from '../../core/event-catalog.js';
import { renderChart } from '../../render/charts/chart.js';
import type { ChartedScenarioStep } from '../../render/charts/chart.js';
import { formatDurationLabel } from '../../render/charts/format-time.js';
import type { TimelineLane } from '../../render/charts/lane.js';
import { markup, type Markup } from '../../render/html/markup.js';
import type { ChartLanes } from './scenario-lanes.js';

/** The maximum number of zoomed views. More would make the page slow to open. */
export const ZOOM_VIEWS_MAX = 24;
const ZOOM_MIN_MS = 20;

/** Returns the times, in chronological order, at which something changed that a lane shows. */
export function significantEventTimes({ journal }: ChartLanes): Ms[] {
  return journal.filter(({ event }) => isEventUsedFor(event, 'zoom')).map(({ at }) => at);
}

/** Renders the period from shortly before `fromMs` to shortly after `toMs`, leaving out lanes that have no bar in it. */
export function renderZoomView(
  title: string,
  { groups }: ChartLanes,
  acts: readonly ChartedScenarioStep[],
  { fromMs, toMs }: { fromMs: Ms; toMs: Ms },
): Markup {
  const span: Ms = Math.max(ZOOM_MIN_MS, toMs - fromMs);
  const [from, to] = [fromMs - span * 0.06, fromMs + span * 1.08];
  const visibleGroups = groups.map((group) => ({
    ...group,
    lanes: group.lanes.filter((lane) => isVisible(lane, from, to)),
  }));
  return markup`<details class="closer"><summary>Zoom in (${formatDurationLabel(to - from)})</summary>${renderChart({ title, fromMs: from, toMs: to, groups: visibleGroups, acts })}</details>`;
}

function isVisible({ segments }: TimelineLane, from: Ms, to: Ms): boolean {
  return segments.some(({ fromMs, toMs }) => toMs > from && fromMs < to);
}
