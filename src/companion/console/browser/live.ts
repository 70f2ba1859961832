/** Keeps the present on the page, and says so at once when it cannot. */
import type { Frame } from '../wire.js';
import { element, field, fill, time, writeTimes } from './element.js';
import { followPast } from './past.js';
import { frames, hasToken, reasonOf, Refusal } from './server.js';

/** A node that has lost its power closes no connection. */
const CUT_OFF_AFTER_MS = 3000;
const AGAIN_MS = 1000;

let connection = new AbortController();
let timer: number | undefined;

function become(state: 'waiting' | 'login' | 'live' | 'silent' | 'cut-off', title: string): void {
  document.body.dataset['state'] = state;
  document.title = title;
}

/** Ends the former connection. A tab that nobody sees has none, since a browser opens only six to one server. */
export function connect(): void {
  connection.abort();
  clearTimeout(timer);
  if (!hasToken()) return become('login', 'baton');
  if (document.hidden) return become('waiting', 'baton');
  connection = new AbortController();
  void watch(connection.signal);
}

async function watch(signal: AbortSignal): Promise<void> {
  const expect = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => cutOff('It has fallen silent.'), CUT_OFF_AFTER_MS);
  };
  try {
    expect();
    for await (const frame of frames(field('name').value, signal)) {
      if (signal.aborted) return;
      show(frame);
      expect();
    }
    cutOff('It has closed the connection.');
  } catch (error) {
    if (signal.aborted) return;
    if (!(error instanceof Refusal && error.status === 401)) return cutOff(reasonOf(error));
    clearTimeout(timer);
    element('refused').textContent = 'That is no token of this cluster, or its key was replaced.';
    become('login', 'baton');
  }
}

function cutOff(why: string): void {
  connection.abort();
  clearTimeout(timer);
  const last =
    time.wallMs === 0 ? '' : ` What stands below is from ${new Date(time.wallMs).toTimeString().slice(0, 8)}.`;
  element('why').textContent = why + last;
  become('cut-off', 'No word · baton');
  timer = setTimeout(connect, AGAIN_MS);
}

function show({ now, wallMs, title, isSilent, isLarge, maySteer, pastVersion, regions }: Frame): void {
  Object.assign(time, { now, wallMs });
  for (const [name, html] of Object.entries(regions)) fill(element(name), html);
  writeTimes(document);
  document.body.classList.toggle('large', isLarge);
  document.body.classList.toggle('may-steer', maySteer);
  become(isSilent ? 'silent' : 'live', title);
  followPast(pastVersion);
}
