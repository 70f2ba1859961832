/** The lanes and events of the stretch of time that the watcher has chosen. */
import { span } from '../../cli/output/words.js';
import type { PastAnswer, Stretch } from '../wire.js';
import { element, field, fill, time } from './element.js';
import { ask } from './server.js';

const HOUR_MS = 3_600_000;
/** While nothing happens the lanes move on in steps of this share of their length, and not more often than this. */
const STEP = { share: 1 / 150, minMs: 1000 };
const ANSWER_WITHIN_MS = 5000;
const LABELS_PX = 132;

/** Null: it follows the present. */
let until: number | null = null;
let drawn = { version: -1, at: -Infinity };
let isAsking = false;
let isWanted = false;

const spanMs = (): number => Number(field('span').value);

export function followPast(version: number): void {
  showPlace();
  const isDue = until === null && Math.abs(time.now - drawn.at) >= Math.max(STEP.minMs, spanMs() * STEP.share);
  if (version === drawn.version && !isDue) return;
  drawn = { version, at: time.now };
  void draw();
}

/** By so many halves of what is shown; forwards if above 0. */
export function scrollBy(halves: number): void {
  scrollTo((until ?? time.now) + (halves * spanMs()) / 2);
}

export function scrollTo(moment: number): void {
  until = moment >= time.now ? null : Math.max(moment, time.now - HOUR_MS);
  showPlace();
  void draw();
}

function showPlace(): void {
  const backMs = time.now - (until ?? time.now);
  field('back').value = String(-backMs / 1000);
  field('back').ariaValueText = until === null ? 'now' : `${span(backMs)} ago`;
  element('now').ariaPressed = String(until === null);
}

/** One question at a time; what is wanted meanwhile is asked after it. */
async function draw(): Promise<void> {
  isWanted = true;
  if (isAsking) return;
  isAsking = true;
  while (isWanted) {
    isWanted = false;
    try {
      const { lanes, events } = await ask<PastAnswer>('past', stretch(), AbortSignal.timeout(ANSWER_WITHIN_MS));
      fill(element('events'), events);
      fill(element('lanes'), lanes);
    } catch {
      // The next frame asks again; if none comes, the page says that it is cut off.
      drawn.version = -1;
    }
  }
  isAsking = false;
}

function stretch(): Stretch {
  const lanes = element('lanes');
  const labelsPx = lanes.querySelector('.labels')?.clientWidth || LABELS_PX;
  return {
    spanMs: spanMs(),
    until,
    widthPx: Math.max(100, lanes.clientWidth - labelsPx),
    zoneMs: -60_000 * new Date().getTimezoneOffset(),
    isAll: field('all').checked,
    find: field('find').value,
  };
}

export function wirePast(): void {
  for (const id of ['span', 'all', 'find']) element(id).addEventListener('input', () => void draw());
  element('back').addEventListener('input', () => scrollTo(time.now + Number(field('back').value) * 1000));
  element('now').addEventListener('click', () => scrollTo(Infinity));
  new ResizeObserver(() => time.wallMs > 0 && void draw()).observe(element('lanes'));
}
