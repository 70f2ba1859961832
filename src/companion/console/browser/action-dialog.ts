/** The dialog that steers: it shows the dry run of what its fields say, and only that can be confirmed. */
import type { Deed, Outcome } from '../wire.js';
import { element, field } from './element.js';
import { ask, reasonOf, Refusal } from './server.js';

const TYPING_MS = 300;

const dialog = element<HTMLDialogElement>('deed');
const confirmButton = element<HTMLButtonElement>('confirm');
const FIELDS = ['by', 'to', 'reason', 'lasts'] as const;

let subject: Pick<Deed, 'kind' | 'name'>;
let confirmation: string | undefined;
/** Rises with each question, so that the answer to an earlier one is not shown. */
let turn = 0;
let typing: number | undefined;

export function openDeed(button: HTMLElement): void {
  const { deed, name = '', choices = '' } = button.dataset;
  subject = { kind: deed as Deed['kind'], name };
  element('deed-head').textContent = confirmButton.textContent = button.ariaLabel ?? '';
  const options = choices.split(' ').flatMap((choice) => (choice === '' ? [] : new Option(choice)));
  element('to').replaceChildren(new Option('the best one', ''), ...options);
  const isLock = subject.kind.endsWith('-lock');
  const isShown = { by: true, to: options.length > 0, reason: isLock, lasts: isLock };
  for (const id of FIELDS) {
    Object.assign(field(id), { value: id === 'by' ? field('name').value : '', disabled: false });
    field(id).parentElement!.hidden = !isShown[id];
  }
  element('cancel').textContent = 'Cancel';
  confirmButton.hidden = false;
  dialog.showModal();
  dryRunIn(0);
}

function show(step: string, text: string, tone: string, confirmable?: string): void {
  element('step').textContent = step;
  Object.assign(element('outcome'), { textContent: text, className: tone });
  confirmation = confirmable;
  confirmButton.disabled = confirmable === undefined;
}

function dryRunIn(ms: number): void {
  const mine = ++turn;
  clearTimeout(typing);
  if (field('by').value.trim() === '')
    return show('Dry run', 'Give your name first: the journal says who did what.', 'quiet');
  show('Dry run', 'Asking …', 'quiet');
  const deed = { ...subject, ...Object.fromEntries(FIELDS.map((id) => [id, field(id).value])) };
  const run = async (): Promise<void> => {
    const outcome = await ask<Outcome>('dry-run', deed).catch((error: unknown): Outcome => ({
      ok: false,
      text: reasonOf(error),
    }));
    if (mine === turn) show('Dry run', outcome.text, outcome.ok ? 'quiet' : 'bad', outcome.confirmation);
  };
  typing = setTimeout(() => void run(), ms);
}

async function confirm(): Promise<void> {
  const mine = ++turn;
  const asked = ask<Outcome>('confirm', { confirmation });
  show('Under way', 'It goes on if you close this; the events tell what becomes of it.', 'warn');
  for (const id of FIELDS) field(id).disabled = true;
  confirmButton.hidden = true;
  element('cancel').textContent = 'Close';
  element('cancel').focus();
  try {
    const { ok, text } = await asked;
    if (mine === turn) show(ok ? 'Done' : 'Failed', text, ok ? 'good' : 'bad');
  } catch (error) {
    const isRefused = error instanceof Refusal && error.status < 500;
    if (mine === turn) show(isRefused ? 'Refused' : 'Not known whether it was done', reasonOf(error), 'bad');
  }
}

/** `onName`: the watcher has given a name here. */
export function wireDeed(onName: (name: string) => void): void {
  element('deed-form').addEventListener('input', () => dryRunIn(TYPING_MS));
  element('deed-form').addEventListener('submit', (event) => event.preventDefault());
  element('by').addEventListener('change', () => onName(field('by').value));
  element('cancel').addEventListener('click', () => dialog.close());
  confirmButton.addEventListener('click', () => void confirm());
}
