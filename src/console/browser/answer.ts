/** The dialog for questions that change nothing: the cause of an event, the hearing, what-if and audit. */
import type { Fragment, Outcome } from '../wire.js';
import { element, fill } from './element.js';
import { ask, reasonOf } from './server.js';

const dialog = element<HTMLDialogElement>('answer');
const body = element('answer-body');
let asking = new AbortController();

// The server ends a rehearsal that nobody waits for.
dialog.addEventListener('close', () => dialog.open || asking.abort());

export function showAnswer(title: string, content: Node): void {
  asking.abort();
  element('answer-head').textContent = title;
  body.replaceChildren(content);
  if (!dialog.open) dialog.showModal();
}

export async function showQuestion(title: string, meanwhile: string, path: string, question: object): Promise<void> {
  const pre = Object.assign(document.createElement('pre'), { textContent: meanwhile });
  showAnswer(title, pre);
  const { signal } = (asking = new AbortController());
  let seconds = 0;
  const progress = setInterval(() => (pre.textContent = `${meanwhile} ${++seconds} s`), 1000);
  try {
    const answer = await ask<Fragment | Outcome>(path, question, signal);
    if ('html' in answer) fill(body, answer.html);
    else Object.assign(pre, { textContent: answer.text, className: answer.ok ? 'quiet' : 'bad' });
  } catch (error) {
    Object.assign(pre, { textContent: reasonOf(error), className: 'bad' });
  } finally {
    clearInterval(progress);
  }
}
