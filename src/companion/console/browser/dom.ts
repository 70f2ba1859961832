/** The page's elements, and how what the server draws gets into them. */
import { span } from '../../cli/output/words.js';

export function element<Kind extends HTMLElement = HTMLElement>(id: string): Kind {
  return document.getElementById(id) as Kind;
}

export const field = element<HTMLInputElement>;

/** The node's two clocks, as the last frame told them. The browser's own may be wrong. */
export const time = { now: 0, wallMs: 0 };

/** Changes only what differs, so that focus, selection, scrolling and open cards stay as they are. */
export function fill(target: Element, html: string): void {
  const template = document.createElement('template');
  template.innerHTML = html;
  writeTimes(template.content);
  alignChildren(target, template.content);
}

export function writeTimes(root: ParentNode): void {
  const write = (one: Element, text: string): void => void (one.textContent !== text && (one.textContent = text));
  for (const one of root.querySelectorAll<HTMLElement>('[data-since]'))
    write(one, span(Math.max(1000, time.now - Number(one.dataset['since']))));
  for (const one of root.querySelectorAll<HTMLElement>('[data-at]:empty')) {
    const moment = new Date(time.wallMs - time.now + Number(one.dataset['at']));
    const fraction = 'exact' in one.dataset ? `.${String(moment.getMilliseconds()).padStart(3, '0')}` : '';
    write(one, moment.toTimeString().slice(0, 8) + fraction);
  }
}

function keyOf(node: Node): string {
  return `${node.nodeName} ${node instanceof Element ? (node.getAttribute('data-key') ?? '') : ''}`;
}

function alignChildren(present: Node, wanted: Node): void {
  let next = present.firstChild;
  for (const child of [...wanted.childNodes]) {
    let match = next;
    while (match !== null && keyOf(match) !== keyOf(child)) match = match.nextSibling;
    if (match === null) {
      present.insertBefore(child, next);
      continue;
    }
    while (next !== match) next = removed(next!);
    align(match, child);
    next = match.nextSibling;
  }
  while (next !== null) next = removed(next);
}

/** Returns the one after it. */
function removed(node: ChildNode): ChildNode | null {
  const { nextSibling } = node;
  node.remove();
  return nextSibling;
}

function align(present: Node, wanted: Node): void {
  if (present.isEqualNode(wanted)) return;
  if (!(present instanceof Element && wanted instanceof Element)) return void (present.nodeValue = wanted.nodeValue);
  for (const name of new Set([...present.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    // Whether a card is open is the watcher's choice.
    if (name === 'open' || value === present.getAttribute(name)) continue;
    if (value === null) present.removeAttribute(name);
    else present.setAttribute(name, value);
  }
  alignChildren(present, wanted);
}
