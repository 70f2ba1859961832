/** Keeps the page up to date, and tells the user immediately when it cannot. */

import type { LiveUpdate } from '../protocol.js';
import { streamLiveUpdates, hasToken, requestErrorText, ServerError } from './api.js';
import { elementById, formatMoment, inputById, patchHtml, serverTime, refreshDisplayedTimestamps } from './dom.js';
import { updatePathChart } from './path-chart.js';
import { updateTimeline } from './timeline.js';

/** A timeout is needed because a node that loses power does not close its connections. */
const DISCONNECT_TIMEOUT_MS = 3000;
const RECONNECT_DELAY_MS = 1000;

let connection = new AbortController();
let timer: number | undefined;
let statusWallMs = 0;

function setPageState(state: 'waiting' | 'login' | 'live' | 'silent' | 'cut-off', title: string): void {
  document.body.dataset['state'] = state;
  document.title = title;
}

/**
 * Closes the previous connection and opens a new one. A hidden tab gets none, because a browser allows only six
 * connections to one server.
 */
export function connectLiveUpdates(): void {
  connection.abort();
  clearTimeout(timer);
  if (!hasToken()) return setPageState('login', 'baton');
  if (document.hidden) return setPageState('waiting', 'baton');
  connection = new AbortController();
  void watch(connection.signal);
}

async function watch(signal: AbortSignal): Promise<void> {
  const resetTimeout = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => showDisconnected('The node has stopped responding.'), DISCONNECT_TIMEOUT_MS);
  };
  try {
    resetTimeout();
    for await (const update of streamLiveUpdates(inputById('name').value, signal)) {
      if (signal.aborted) return;
      applyUpdate(update);
      resetTimeout();
    }
    showDisconnected('The node closed the connection.');
  } catch (error) {
    if (signal.aborted) return;
    if (!(error instanceof ServerError && error.status === 401)) return showDisconnected(requestErrorText(error));
    clearTimeout(timer);
    elementById('refused').textContent =
      'This token is not valid. It belongs to another cluster, or the cluster key has been replaced.';
    setPageState('login', 'baton');
  }
}

function showDisconnected(why: string): void {
  connection.abort();
  clearTimeout(timer);
  const last =
    statusWallMs === 0 ? '' : ` The information below is from ${formatMoment(new Date(statusWallMs), Date.now())}.`;
  elementById('why').textContent = why + last;
  setPageState('cut-off', 'Disconnected · baton');
  timer = setTimeout(connectLiveUpdates, RECONNECT_DELAY_MS);
}

function applyUpdate(update: LiveUpdate): void {
  const { now, wallMs, title, isSilent, isLarge, hasPackages, isLinkMonitor, maySteer, pastVersion, regions } = update;
  Object.assign(serverTime, { now, wallMs });
  statusWallMs = update.statusWallMs;
  for (const [name, html] of Object.entries(regions)) patchHtml(elementById(name), html);
  refreshDisplayedTimestamps(document);
  document.body.classList.toggle('large', isLarge);
  document.body.classList.toggle('network-first', !hasPackages);
  document.body.classList.toggle('link-monitor', isLinkMonitor);
  document.body.classList.toggle('may-steer', maySteer);
  setPageState(isSilent ? 'silent' : 'live', title);
  updateTimeline(pastVersion);
  updatePathChart(pastVersion);
}
