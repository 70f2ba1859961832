/** The dialog for read-only queries: the cause of an event, the connectivity matrix, what-if analysis and audit. */

import type { HtmlFragment, ActionResult } from '../protocol.js';
import { postJson, requestErrorText } from './api.js';
import { elementById, patchHtml } from './dom.js';

const dialog = elementById<HTMLDialogElement>('answer');
const body = elementById('answer-body');
let pendingRequest = new AbortController();

// Abort the request when the dialog closes, so that the server stops a simulation that nobody is waiting for.
dialog.addEventListener('close', () => dialog.open || pendingRequest.abort());

export function showDialog(title: string, content: Node): void {
  pendingRequest.abort();
  elementById('answer-head').textContent = title;
  body.replaceChildren(content);
  if (!dialog.open) dialog.showModal();
}

export async function showQueryResult(title: string, waitingText: string, path: string, query: object): Promise<void> {
  const pre = Object.assign(document.createElement('pre'), { textContent: waitingText });
  showDialog(title, pre);
  const { signal } = (pendingRequest = new AbortController());
  let seconds = 0;
  const progress = setInterval(() => (pre.textContent = `${waitingText} ${++seconds} s`), 1000);
  try {
    const answer = await postJson<HtmlFragment | ActionResult>(path, query, signal);
    if ('html' in answer) patchHtml(body, answer.html);
    else Object.assign(pre, { textContent: answer.text, className: answer.ok ? 'quiet' : 'bad' });
  } catch (error) {
    Object.assign(pre, { textContent: requestErrorText(error), className: 'bad' });
  } finally {
    clearInterval(progress);
  }
}
