/** Renders the timeline as a list. A line from the event log can be expanded to show its evidence. */

import { eventSentence } from '../../render/events/sentence.js';
import { markup, type Markup } from '../../render/html/markup.js';
import type { TimelineLine } from '../report.js';

const LINE_LABELS: Record<TimelineLine['what'], string> = {
  say: 'note',
  fault: 'fault',
  heal: 'repair',
  do: 'command',
  journal: 'event',
  met: 'ok',
  unmet: 'failed',
  outage: 'pings',
  downtime: 'down',
};

export function renderTimeline(lines: readonly TimelineLine[]): Markup {
  return markup`<div class="search" hidden><label for="search">Search</label> <input id="search" type="search" autocomplete="off"> <output class="muted"></output></div>
<ol class="timeline">${lines.map(lineItem)}</ol>`;
}

function lineItem({ at, what, text, entry }: TimelineLine): Markup {
  const evidence = entry?.evidence;
  const line = entry ? markup`${entry.node}: ${eventSentence(entry)} <code class="muted">${text}</code>` : text;
  const shown =
    evidence === undefined || Object.keys(evidence).length === 0
      ? markup`<span>${line}</span>`
      : markup`<details><summary>${line}</summary><pre>${evidenceText(evidence)}</pre></details>`;
  return markup`<li class="${what}"><time>${(at / 1000).toFixed(3)}</time><span class="what">${LINE_LABELS[what]}</span>${shown}</li>`;
}

/** Formats evidence with one field per line. Values other than strings are shown as JSON. */
function evidenceText(evidence: Record<string, unknown>): string {
  const shown = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));
  return Object.entries(evidence)
    .map(([name, value]) => `${name}: ${shown(value)}`)
    .join('\n');
}
