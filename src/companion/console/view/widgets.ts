/** The small things of which the page is made. */
import { markup, trusted, type Content, type Markup } from '../../drill/picture/markup.js';
import { toneOfNode, type Tone } from '../../drill/picture/palette.js';
import type { Ms } from '../../input.js';
import type { Sight, State } from '../sight.js';
import type { Deed } from '../wire.js';

/** No colour carries meaning alone: each has its sign. */
const SIGNS: Readonly<Record<State['tone'], string>> = { good: '✓', warn: '!', bad: '✕', quiet: '·' };

export function sign(tone: State['tone']): Markup {
  return markup`<span class="sign ${tone}" aria-hidden="true">${SIGNS[tone]}</span>`;
}

export function chip({ tone, text }: State, tooltip?: string): Markup {
  const mark = tone === 'quiet' ? null : markup`<span aria-hidden="true">${SIGNS[tone]} </span>`;
  return markup`<span class="chip ${tone}"${tooltip === undefined ? null : markup` title="${tooltip}"`}>${mark}${text}</span>`;
}

export function nodeTone({ cluster }: Sight, node: string): Tone {
  return toneOfNode(
    cluster.nodes.map(({ name }) => name),
    node,
  );
}

/** The browser counts on, so that a region need not be sent each second. */
export function since(at: Ms): Markup {
  return markup`<span data-since="${Math.round(at)}"></span>`;
}

/** The browser writes the time of day, in its own zone. */
export function clock(at: Ms): Markup {
  return markup`<time data-at="${Math.round(at)}"></time>`;
}

/** One line of a card; none without content. */
export function row(name: string, content: readonly Content[]): Markup | null {
  return content.length === 0 ? null : markup`<dt>${name}</dt><dd>${content}</dd>`;
}

export function openIf(isOpen: boolean): Markup | null {
  return isOpen ? trusted(' open') : null;
}

/** `title`: of the dialog, and for those who do not see which card the button is on. `choices`: where it may go. */
export function deedButton(
  kind: Deed['kind'],
  name: string,
  label: string,
  title: string,
  choices: string[] = [],
): Markup {
  return markup`<button type="button" class="deed" data-deed="${kind}" data-name="${name}" data-choices="${choices.join(' ')}" aria-label="${title}">${label}</button>`;
}

export function lockButton(what: 'package' | 'node' | 'link', name: string, isLocked: boolean): Markup {
  const verb = isLocked ? 'Unlock' : 'Lock';
  const title = `${verb} ${name}`;
  return deedButton(`${what}-${isLocked ? 'unlock' : 'lock'}`, name, what === 'link' ? title : verb, title);
}

export function lockRow({ daemon }: Sight, what: 'package' | 'node', name: string): Markup | null {
  const lock = daemon.status.locks?.find((one) => one.what === what && one.name === name);
  if (lock === undefined) return null;
  return row('lock', [
    chip({ tone: 'warn', text: lock.owner }),
    lock.reason,
    lock.until === undefined ? null : markup`, until ${clock(lock.until)}`,
  ]);
}
