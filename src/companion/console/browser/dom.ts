/** Looks up the page's elements, and updates them with the HTML that the server renders. */

import { formatTimeSpan } from '../../../render/text/words.js';

export function elementById<Kind extends HTMLElement = HTMLElement>(id: string): Kind {
  return document.getElementById(id) as Kind;
}

export const inputById = elementById<HTMLInputElement>;

/** The node's monotonic clock and wall clock, from the latest update. The browser's own clock may be wrong. */
export const serverTime = { now: 0, wallMs: 0 };

/**
 * Updates an element to the given HTML. It changes only what differs, so that focus, selection, scroll position and
 * open cards are preserved.
 */
export function patchHtml(target: Element, html: string): void {
  const template = document.createElement('template');
  template.innerHTML = html;
  refreshDisplayedTimestamps(template.content);
  patchChildren(target, template.content);
}

export function refreshDisplayedTimestamps(root: ParentNode): void {
  const write = (element: Element, text: string): void =>
    void (element.textContent !== text && (element.textContent = text));
  for (const element of root.querySelectorAll<HTMLElement>('[data-since]')) {
    write(element, formatTimeSpan(Math.max(1000, serverTime.now - Number(element.dataset['since']))));
  }
  for (const element of root.querySelectorAll<HTMLElement>('[data-at]:empty')) {
    const moment = new Date(serverTime.wallMs - serverTime.now + Number(element.dataset['at']));
    const fraction = 'exact' in element.dataset ? `.${String(moment.getMilliseconds()).padStart(3, '0')}` : '';
    write(element, 'exact' in element.dataset ? timeOfDay(moment) + fraction : formatMoment(moment, serverTime.wallMs));
  }
}

const timeOfDay = (moment: Date): string => moment.toTimeString().slice(0, 8);

/** Returns the local time, with its date unless that is the date of `todayMs`. */
export function formatMoment(moment: Date, todayMs: number): string {
  if (moment.toDateString() === new Date(todayMs).toDateString()) return timeOfDay(moment);
  const local = new Date(moment.getTime() - 60_000 * moment.getTimezoneOffset());
  return `${local.toISOString().slice(0, 10)} ${timeOfDay(moment)}`;
}

function nodeKey(node: Node): string {
  return `${node.nodeName} ${node instanceof Element ? (node.getAttribute('data-key') ?? '') : ''}`;
}

function patchChildren(present: Node, wanted: Node): void {
  let next = present.firstChild;
  for (const child of [...wanted.childNodes]) {
    let match = next;
    while (match !== null && nodeKey(match) !== nodeKey(child)) match = match.nextSibling;
    if (match === null) {
      present.insertBefore(child, next);
      continue;
    }
    while (next !== match) next = removeAndGetNext(next!);
    patchNode(match, child);
    next = match.nextSibling;
  }
  while (next !== null) next = removeAndGetNext(next);
}

/** Removes the node and returns its next sibling. */
function removeAndGetNext(node: ChildNode): ChildNode | null {
  const { nextSibling } = node;
  node.remove();
  return nextSibling;
}

function patchNode(present: Node, wanted: Node): void {
  if (present.isEqualNode(wanted)) return;
  if (!(present instanceof Element && wanted instanceof Element)) return void (present.nodeValue = wanted.nodeValue);
  for (const name of new Set([...present.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    // The user decides whether a card is open, so that attribute is left alone.
    if (name === 'open' || value === present.getAttribute(name)) continue;
    if (value === null) present.removeAttribute(name);
    else present.setAttribute(name, value);
  }
  patchChildren(present, wanted);
}
