/** Shows the timeline lanes and the events of the time range that the user has selected. */

import { formatTimeSpan } from '../../../render/text/words.js';
import type { TimelineResponse, TimelineRequest } from '../protocol.js';
import { postJson } from './api.js';
import { elementById, inputById, patchHtml, serverTime } from './dom.js';

const HOUR_MS = 3_600_000;
/**
 * While no events occur, the timeline advances in steps of this fraction of its length, but no more often than every
 * `minMs`.
 */
const STEP = { share: 1 / 150, minMs: 1000 };
const REQUEST_TIMEOUT_MS = 5000;
const LABELS_PX = 132;

/** The end of the displayed time range. It is null while the timeline follows the present. */
let until: number | null = null;
let lastRender = { version: -1, at: -Infinity };
let isFetching = false;
let isWanted = false;

const spanMs = (): number => Number(inputById('span').value);

export function updateTimeline(version: number): void {
  showPosition();
  const isDue =
    until === null && Math.abs(serverTime.now - lastRender.at) >= Math.max(STEP.minMs, spanMs() * STEP.share);
  if (version === lastRender.version && !isDue) return;
  lastRender = { version, at: serverTime.now };
  void refresh();
}

/** Scrolls by this many halves of the visible range. A positive number scrolls forward in time. */
export function scrollTimelineBy(halves: number): void {
  scrollTimelineTo((until ?? serverTime.now) + (halves * spanMs()) / 2);
}

export function scrollTimelineTo(moment: number): void {
  until = moment >= serverTime.now ? null : Math.max(moment, serverTime.now - HOUR_MS);
  showPosition();
  void refresh();
}

function showPosition(): void {
  const backMs = serverTime.now - (until ?? serverTime.now);
  inputById('back').value = String(-backMs / 1000);
  inputById('back').ariaValueText = until === null ? 'now' : `${formatTimeSpan(backMs)} ago`;
  elementById('now').ariaPressed = String(until === null);
}

/**
 * Fetches and renders the timeline. Only one request runs at a time, and a refresh that is requested in the meantime
 * runs after it.
 */
async function refresh(): Promise<void> {
  isWanted = true;
  if (isFetching) return;
  isFetching = true;
  while (isWanted) {
    isWanted = false;
    try {
      const { lanes, events } = await postJson<TimelineResponse>(
        'past',
        timelineRequest(),
        AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      );
      patchHtml(elementById('events'), events);
      patchHtml(elementById('lanes'), lanes);
    } catch {
      // The next live update triggers a retry. If none arrives, the page reports that it is disconnected.
      lastRender.version = -1;
    }
  }
  isFetching = false;
}

function timelineRequest(): TimelineRequest {
  const lanes = elementById('lanes');
  const labelsPx = lanes.querySelector('.labels')?.clientWidth || LABELS_PX;
  return {
    spanMs: spanMs(),
    until,
    widthPx: Math.max(100, lanes.clientWidth - labelsPx),
    zoneMs: -60_000 * new Date().getTimezoneOffset(),
    isAll: inputById('all').checked,
    find: inputById('find').value,
  };
}

export function initTimeline(): void {
  for (const id of ['span', 'all', 'find']) elementById(id).addEventListener('input', () => void refresh());
  elementById('back').addEventListener('input', () =>
    scrollTimelineTo(serverTime.now + Number(inputById('back').value) * 1000),
  );
  elementById('now').addEventListener('click', () => scrollTimelineTo(Infinity));
  new ResizeObserver(() => serverTime.wallMs > 0 && void refresh()).observe(elementById('lanes'));
}
