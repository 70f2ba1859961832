/** Renders the list of events, and the details of one event: its cause, its evidence and the events just before it. */

import type { Ms } from '../../../base/time.js';
import { explainCause } from '../../../render/events/causes.js';
import { markup, type Markup } from '../../../render/html/markup.js';
import { evidenceText } from '../../../render/text/events-text.js';
import { INITIAL_STATE_CAUSE } from '../../../simulation/replay/initial-events.js';
import type { HistoryEvent } from '../event-history.js';
import type { TimelineRequest } from '../protocol.js';
import { summarizeEvent } from './event-summary.js';
import { timeOfDay, detailRow, statusIcon } from './widgets.js';

const LINES_MAX = 200;
/** How far back to look for the events that led to an event. */
const PRECEDING_WINDOW_MS = 10_000;
const MAX_PRECEDING_EVENTS = 8;

/** Returns the events between the two times, newest first. */
function eventsBetween(all: readonly HistoryEvent[], fromMs: Ms, toMs: Ms): HistoryEvent[] {
  return all.filter(({ at, cause }) => at >= fromMs && at <= toMs && cause !== INITIAL_STATE_CAUSE).reverse();
}

/** Renders the list of events in the time range. A search also includes minor events. */
export function eventsView(all: readonly HistoryEvent[], { spanMs, isAll, find }: TimelineRequest, until: Ms): Markup {
  const words = find.toLowerCase().split(/\s+/).filter(Boolean);
  const shown = eventsBetween(all, until - spanMs, until).filter((historyEvent) => {
    const { text, isMinor } = summarizeEvent(historyEvent);
    if (words.length === 0) return isAll || !isMinor;
    return words.every((term) => `${text} ${historyEvent.event} ${historyEvent.cause}`.toLowerCase().includes(term));
  });
  if (shown.length === 0) {
    return markup`<p class="muted">${words.length === 0 ? 'There are no events in this time range.' : 'No event in this time range matches the search.'}</p>`;
  }
  const more = shown.length - LINES_MAX;
  return markup`${list(shown.slice(0, LINES_MAX))}${more > 0 ? markup`<p class="muted">Older events are not shown (${more} more). Scroll back or search to see them.</p>` : null}`;
}

function list(events: readonly HistoryEvent[]): Markup {
  return markup`<ol class="events">${events.map((historyEvent) => {
    const { tone, text } = summarizeEvent(historyEvent);
    return markup`<li data-key="${historyEvent.id}"><button type="button" data-event="${historyEvent.id}">${timeOfDay(historyEvent.at)}${statusIcon(tone)}<span>${text}</span></button></li>`;
  })}</ol>`;
}

export function eventDetailView(all: readonly HistoryEvent[], id: number): Markup {
  const place = all.findIndex((one) => one.id === id);
  const historyEvent = all[place];
  if (historyEvent === undefined) {
    return markup`<p>The web console no longer has this event. To look for it in the event log, run <code>baton events</code>.</p>`;
  }
  const { tone, text } = summarizeEvent(historyEvent);
  const words = explainCause(historyEvent.cause);
  const evidence = Object.entries(historyEvent.evidence ?? {}).map(([name, value]) =>
    detailRow(name, [evidenceText({ '': value }).trim()]),
  );
  const before = eventsBetween(all.slice(0, place), historyEvent.at - PRECEDING_WINDOW_MS, historyEvent.at).filter(
    (other) => !summarizeEvent(other).isMinor,
  );
  return markup`<p class="sentence">${statusIcon(tone)}<b>${text}</b></p>
<dl>${detailRow('Cause', [words === undefined ? null : `${words} `, markup`<code>${historyEvent.cause}</code>`])}${detailRow('Time', [markup`<time data-at="${Math.round(historyEvent.at)}" data-exact></time>`])}
${detailRow('Previously', historyEvent.from === undefined ? [] : [historyEvent.from])}${evidence}</dl>
${before.length === 0 ? null : markup`<h3>Preceding events</h3>${list(before.slice(0, MAX_PRECEDING_EVENTS))}`}`;
}
