/** The form of a package's `drill`. */
import { parseDays } from './days.js';
import { NOTICE_MS, STAY_MS, WAIT_MAX_MS, WEEKDAYS, type DrillPlan } from './drill-plan.js';
import { parseDuration } from './duration.js';
import * as word from './words.js';
import { mapping } from './words.js';

const EVERY_MIN_MS = 5000;

const every = word.read('a duration of 5s or more, such as 12h or 30d', (text) => {
  const ms = parseDays(text);
  return ms !== null && ms >= EVERY_MIN_MS ? Math.round(ms) : null;
});

const within = word.read('a duration above 0, such as 200ms or 30s', (text) => parseDuration(text) || null);

const wait = word.read('a duration of at most 1h, such as 5s or 10m', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms <= WAIT_MAX_MS ? ms : null;
});

const hours = word.read('two different hours from 0 to 24, such as 9-17 or 22-4', (text): [number, number] | null => {
  const [from = NaN, to = NaN] = /^(\d\d?)-(\d\d?)$/.exec(text)?.slice(1).map(Number) ?? [];
  return from < 24 && to <= 24 && from !== to ? [from, to] : null;
});

const days = word.oneOrMore(word.choice(...WEEKDAYS)).refine(({ length }) => length > 0, 'at least one day');

const zone = word.read('a time zone such as UTC or Europe/Berlin', (timeZone) => {
  try {
    new Intl.DateTimeFormat('en', { timeZone });
    return timeZone;
  } catch {
    return null;
  }
});

/** The command line takes these in the same form. */
export const drillTimes = { within, notice: wait, stay: wait };

export const drillPlan = mapping({
  every,
  within: within.optional(),
  notice: wait.default(NOTICE_MS),
  stay: wait.default(STAY_MS),
  days: days.optional(),
  hours: hours.optional(),
  zone: zone.default('UTC'),
}).transform((given): DrillPlan => ({
  everyMs: given.every,
  ...(given.within !== undefined && { withinMs: given.within }),
  noticeMs: given.notice,
  stayMs: given.stay,
  ...(given.days && { days: WEEKDAYS.filter((day) => given.days?.includes(day)) }),
  ...(given.hours && { hours: given.hours }),
  zone: given.zone,
}));
