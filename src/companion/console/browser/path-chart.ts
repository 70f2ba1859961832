/** Shows the charts of loss and latency: a large one of the selected or the worst path, and small ones of all paths. */

import type { PathChartRequest, PathChartResponse } from '../protocol.js';
import { postJson, requestErrorText } from './api.js';
import { elementById, inputById, patchHtml, serverTime } from './dom.js';

/** batond reads its history for each request, so the charts are not refreshed with every update of the page. */
const REFRESH_AFTER_EVENT_MS = 2000;

/** The selected path. It is empty while the large chart follows the worst one. */
let path = '';
let isAll = false;
let refreshMs = 0;
let lastRender = { version: -1, at: -Infinity };
let pendingRequest: AbortController | null = null;

export function updatePathChart(version: number): void {
  const dueMs = version === lastRender.version ? refreshMs : REFRESH_AFTER_EVENT_MS;
  if (pendingRequest !== null || Math.abs(serverTime.now - lastRender.at) < dueMs) return;
  lastRender = { version, at: serverTime.now };
  void refresh();
}

export function showPathChart(selected: string): void {
  path = selected;
  elementById('worst').ariaPressed = String(path === '');
  void refresh().then(() => document.querySelector('.large-chart')?.scrollIntoView({ block: 'nearest' }));
}

export function toggleAllPaths(): void {
  isAll = !isAll;
  void refresh();
}

async function refresh(): Promise<void> {
  pendingRequest?.abort();
  const { signal } = (pendingRequest = new AbortController());
  const chart = elementById('path-chart');
  const request: PathChartRequest = {
    path,
    isAll,
    spanMs: Number(inputById('path-span').value),
    widthPx: Math.max(200, chart.clientWidth),
    zoneMs: -60_000 * new Date().getTimezoneOffset(),
  };
  try {
    // A node that loses power never answers, and the next refresh waits for this one.
    const response = await postJson<PathChartResponse>(
      'path',
      request,
      AbortSignal.any([signal, AbortSignal.timeout(30_000)]),
    );
    refreshMs = response.refreshMs;
    patchHtml(chart, response.html);
  } catch (error) {
    if (signal.aborted) return;
    refreshMs = REFRESH_AFTER_EVENT_MS;
    chart.textContent = requestErrorText(error);
  }
  if (!signal.aborted) pendingRequest = null;
}

export function initPathChart(): void {
  elementById('path-span').addEventListener('input', () => void refresh());
  let widthPx = 0;
  new ResizeObserver(([entry]) => {
    if (entry!.contentRect.width === widthPx) return;
    widthPx = entry!.contentRect.width;
    if (serverTime.wallMs > 0) void refresh();
  }).observe(elementById('path-chart'));
}
