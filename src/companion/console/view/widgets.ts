/** Provides the small HTML elements from which the page is built. */

import type { Ms } from '../../../base/time.js';
import { markup, trustedMarkup, type MarkupContent, type Markup } from '../../../render/html/markup.js';
import { colorNameForNode, type PaletteColorName } from '../../../render/html/palette.js';
import type { AdminActionRequest } from '../protocol.js';
import type { ConsoleSnapshot, DisplayState } from '../snapshot.js';

/** Each color has its own icon, so that no meaning depends on color alone. */
const STATUS_ICONS: Readonly<Record<DisplayState['tone'], string>> = { good: '✓', warn: '!', bad: '✕', quiet: '·' };

export function statusIcon(tone: DisplayState['tone']): Markup {
  return markup`<span class="sign ${tone}" aria-hidden="true">${STATUS_ICONS[tone]}</span>`;
}

export function statusChip({ tone, text }: DisplayState, tooltip?: string): Markup {
  const mark = tone === 'quiet' ? null : markup`<span aria-hidden="true">${STATUS_ICONS[tone]} </span>`;
  return markup`<span class="chip ${tone}"${tooltip === undefined ? null : markup` title="${tooltip}"`}>${mark}${text}</span>`;
}

export function nodeDisplayColor({ cluster }: ConsoleSnapshot, node: string): PaletteColorName {
  return colorNameForNode(
    cluster.nodes.map(({ name }) => name),
    node,
  );
}

/** Shows the parts of the text that are in backquotes as code. */
export function renderBackquotesAsCode(text: string): MarkupContent {
  return text.split('`').map((part, i) => (i % 2 === 1 ? markup`<code>${part}</code>` : part));
}

/**
 * Renders the time elapsed since `at`. The browser keeps it up to date, so that the region need not be sent every
 * second.
 */
export function elapsedTime(at: Ms): Markup {
  return markup`<span data-since="${Math.round(at)}"></span>`;
}

/** Renders a timestamp, which the browser formats as a time of day in its own time zone. */
export function timeOfDay(at: Ms): Markup {
  return markup`<time data-at="${Math.round(at)}"></time>`;
}

/** Renders one row of a card, or returns null if there is no content. */
export function detailRow(name: string, content: readonly MarkupContent[]): Markup | null {
  return content.length === 0 ? null : markup`<dt>${name}</dt><dd>${content}</dd>`;
}

export function htmlOpenAttribute(isOpen: boolean): Markup | null {
  return isOpen ? trustedMarkup(' open') : null;
}

/**
 * Renders a button for an admin command. `title` is the dialog's heading, and also the accessible label for users who
 * cannot see which card the button is on. `choices` lists the possible targets.
 */
export function actionButton(
  kind: AdminActionRequest['kind'],
  name: string,
  label: string,
  title: string,
  choices: string[] = [],
): Markup {
  return markup`<button type="button" class="admin-action" data-action="${kind}" data-name="${name}" data-choices="${choices.join(' ')}" aria-label="${title}">${label}</button>`;
}

export function lockButton(what: 'package' | 'node' | 'link', name: string, isLocked: boolean): Markup {
  const verb = isLocked ? 'Unlock' : 'Lock';
  const title = `${verb} ${name}`;
  return actionButton(`${what}-${isLocked ? 'unlock' : 'lock'}`, name, what === 'link' ? title : verb, title);
}

export function renderLockStatusRow(
  { daemon }: ConsoleSnapshot,
  what: 'package' | 'node',
  name: string,
): Markup | null {
  const lock = daemon.status.locks?.find((one) => one.what === what && one.name === name);
  if (lock === undefined) return null;
  return detailRow('Locked by', [
    statusChip({ tone: 'warn', text: lock.owner }),
    lock.reason,
    lock.until === undefined ? null : markup`, until ${timeOfDay(lock.until)}`,
  ]);
}
