/**
 * The dialog for admin commands. It shows a dry run of the values in its fields, and only that dry run can be
 * confirmed.
 */

import type { AdminActionRequest, ActionResult } from '../protocol.js';
import { postJson, requestErrorText, ServerError } from './api.js';
import { elementById, inputById } from './dom.js';

const TYPING_DELAY_MS = 300;

const dialog = elementById<HTMLDialogElement>('action-dialog');
const confirmButton = elementById<HTMLButtonElement>('confirm');
const FIELDS = ['by', 'to', 'reason', 'lasts'] as const;

let subject: Pick<AdminActionRequest, 'kind' | 'name'>;
let confirmation: string | undefined;
/** A counter that increases with each request, so that the response to an earlier request is not shown. */
let requestCounter = 0;
let typing: number | undefined;

export function openActionDialog(button: HTMLElement): void {
  const { action, name = '', choices = '' } = button.dataset;
  subject = { kind: action as AdminActionRequest['kind'], name };
  elementById('action-head').textContent = confirmButton.textContent = button.ariaLabel ?? '';
  const options = choices.split(' ').flatMap((choice) => (choice === '' ? [] : new Option(choice)));
  elementById('to').replaceChildren(new Option('Let baton choose', ''), ...options);
  const isLock = subject.kind.endsWith('-lock');
  const isShown = { by: true, to: options.length > 0, reason: isLock, lasts: isLock };
  for (const id of FIELDS) {
    Object.assign(inputById(id), { value: id === 'by' ? inputById('name').value : '', disabled: false });
    inputById(id).parentElement!.hidden = !isShown[id];
  }
  elementById('cancel').textContent = 'Cancel';
  dialog.showModal();
  scheduleDryRun(0);
}

function show(step: string, text: string, tone: string, confirmable?: string): void {
  elementById('step').textContent = step;
  Object.assign(elementById('outcome'), { textContent: text, className: tone });
  confirmation = confirmable;
  confirmButton.disabled = confirmable === undefined;
}

function scheduleDryRun(ms: number): void {
  const requestNumber = ++requestCounter;
  clearTimeout(typing);
  if (inputById('by').value.trim() === '') {
    return show('Dry run', 'Enter your name first. The event log records who made each change.', 'quiet');
  }
  show('Dry run', 'Checking …', 'quiet');
  const request = { ...subject, ...Object.fromEntries(FIELDS.map((id) => [id, inputById(id).value])) };
  const run = async (): Promise<void> => {
    const outcome = await postJson<ActionResult>('dry-run', request).catch((error: unknown): ActionResult => ({
      ok: false,
      text: requestErrorText(error),
    }));
    if (requestNumber === requestCounter) {
      show('Dry run', outcome.text, outcome.ok ? 'quiet' : 'bad', outcome.confirmation);
    }
  };
  typing = setTimeout(() => void run(), ms);
}

async function confirm(): Promise<void> {
  const requestNumber = ++requestCounter;
  const asked = postJson<ActionResult>('confirm', { confirmation });
  show(
    'In progress',
    'The action continues if you close this dialog. Its result will appear in the event list.',
    'warn',
  );
  for (const id of FIELDS) inputById(id).disabled = true;
  elementById('cancel').textContent = 'Close';
  // A second press of Enter must not close the dialog before it shows the result.
  elementById('outcome').focus();
  try {
    const { ok, text } = await asked;
    if (requestNumber === requestCounter) show(ok ? 'Done' : 'Failed', text, ok ? 'good' : 'bad');
  } catch (error) {
    const isRefused = error instanceof ServerError && error.status < 500;
    if (requestNumber === requestCounter) {
      show(isRefused ? 'Refused' : 'Result unknown', requestErrorText(error), 'bad');
    }
  }
}

/** Attaches the dialog's event listeners. `onName` is called when the user enters a name in the dialog. */
export function initActionDialog(onName: (name: string) => void): void {
  elementById('action-form').addEventListener('input', () => scheduleDryRun(TYPING_DELAY_MS));
  elementById('action-form').addEventListener('submit', (event) => event.preventDefault());
  elementById('by').addEventListener('change', () => onName(inputById('by').value));
  // The dialog changes its size after a confirmation, which can put this button under the second half of a double click.
  elementById('cancel').addEventListener('click', ({ detail }) => detail <= 1 && dialog.close());
  confirmButton.addEventListener('click', () => void confirm());
}
