/** Shows the chart of the path that the user has selected. */
import type { HtmlFragment, PathChartRequest } from '../protocol.js';
import { elementById, inputById, patchHtml, serverTime } from './dom.js';
import { postJson, requestErrorText } from './api.js';

/** batond reads its history from disk for each request, so a chart is not refreshed with every update of the page. */
const REFRESH_MS = { quiet: 30_000, afterEvent: 5000 };

let lastRender = { version: -1, at: -Infinity };
let pendingRequest = new AbortController();

export function updatePathChart(version: number): void {
  const dueMs = version === lastRender.version ? REFRESH_MS.quiet : REFRESH_MS.afterEvent;
  if (Math.abs(serverTime.now - lastRender.at) < dueMs) return;
  lastRender = { version, at: serverTime.now };
  void refresh();
}

export function showPathChart(path: string): void {
  inputById('path').value = path;
  elementById('quality').scrollIntoView({ block: 'nearest' });
  void refresh();
}

async function refresh(): Promise<void> {
  pendingRequest.abort();
  const { signal } = (pendingRequest = new AbortController());
  const chart = elementById('path-chart');
  const request: PathChartRequest = {
    path: inputById('path').value,
    spanMs: Number(inputById('path-span').value),
    widthPx: Math.max(200, chart.clientWidth),
    zoneMs: -60_000 * new Date().getTimezoneOffset(),
  };
  try {
    patchHtml(chart, (await postJson<HtmlFragment>('path', request, signal)).html);
  } catch (error) {
    if (!signal.aborted) chart.textContent = requestErrorText(error);
  }
}

export function initPathChart(): void {
  for (const id of ['path', 'path-span']) elementById(id).addEventListener('input', () => void refresh());
  let widthPx = 0;
  new ResizeObserver(([entry]) => {
    if (entry!.contentRect.width === widthPx) return;
    widthPx = entry!.contentRect.width;
    if (serverTime.wallMs > 0) void refresh();
  }).observe(elementById('path-chart'));
}
