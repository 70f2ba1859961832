/** What happened as a list, and behind each line its cause, its evidence and what came just before it. */
import { evidenceText } from '../../cli/output/events-text.js';
import { markup, type Markup } from '../../drill/picture/markup.js';
import { STANDS } from '../../drill/replay/standing.js';
import type { Ms } from '../../input.js';
import type { Happening } from '../past.js';
import type { Stretch } from '../wire.js';
import { causeText } from './cause.js';
import { clock, row, sign } from './piece.js';
import { sentenceOf } from './sentence.js';

const LINES_MAX = 200;
/** What led to an event is looked for so far back. */
const BEFORE_MS = 10_000;
const BEFORE_MAX = 8;

/** Between these times, the newest first. */
function between(all: readonly Happening[], fromMs: Ms, toMs: Ms): Happening[] {
  return all.filter(({ at, cause }) => at >= fromMs && at <= toMs && cause !== STANDS).reverse();
}

/** A search looks at minor events, too. */
export function eventsView(all: readonly Happening[], { spanMs, isAll, find }: Stretch, until: Ms): Markup {
  const words = find.toLowerCase().split(/\s+/).filter(Boolean);
  const shown = between(all, until - spanMs, until).filter((one) => {
    const { text, isMinor } = sentenceOf(one);
    if (words.length === 0) return isAll || !isMinor;
    return words.every((word) => `${text} ${one.event} ${one.cause}`.toLowerCase().includes(word));
  });
  if (shown.length === 0)
    return markup`<p class="muted">${words.length === 0 ? 'Nothing happened in this time.' : 'No event of this time has these words.'}</p>`;
  const more = shown.length - LINES_MAX;
  return markup`${list(shown.slice(0, LINES_MAX))}${more > 0 ? markup`<p class="muted">${more} earlier ones: scroll back, or search.</p>` : null}`;
}

function list(happenings: readonly Happening[]): Markup {
  return markup`<ol class="events">${happenings.map((one) => {
    const { tone, text } = sentenceOf(one);
    return markup`<li data-key="${one.id}"><button type="button" data-event="${one.id}">${clock(one.at)}${sign(tone)}<span>${text}</span></button></li>`;
  })}</ol>`;
}

export function causeView(all: readonly Happening[], id: number): Markup {
  const place = all.findIndex((one) => one.id === id);
  const one = all[place];
  if (one === undefined) return markup`<p>This event is no longer kept; <code>baton events</code> may have it.</p>`;
  const { tone, text } = sentenceOf(one);
  const words = causeText(one.cause);
  const evidence = Object.entries(one.evidence ?? {}).map(([name, value]) =>
    row(name, [evidenceText({ '': value }).trim()]),
  );
  const before = between(all.slice(0, place), one.at - BEFORE_MS, one.at).filter((other) => !sentenceOf(other).isMinor);
  return markup`<p class="sentence">${sign(tone)}<b>${text}</b></p>
<dl>${row('cause', [words === one.cause ? null : `${words} `, markup`<code>${one.cause}</code>`])}${row('when', [markup`<time data-at="${Math.round(one.at)}" data-exact></time>`])}
${row('before', one.from === undefined ? [] : [one.from])}${evidence}</dl>
${before.length === 0 ? null : markup`<h3>Just before</h3>${list(before.slice(0, BEFORE_MAX))}`}`;
}
