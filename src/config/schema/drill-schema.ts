/** Defines the schema of a package's `drill` section. */

import {
  DRILL_NOTICE_DEFAULT_MS,
  DRILL_STAY_DEFAULT_MS,
  DRILL_WAIT_MAX_MS,
  WEEKDAYS,
  type DrillPlan,
} from '../../base/model/drill-plan.js';
import { parseDurationWithDays, parseDuration } from '../values/duration.js';
import * as field from './value-schemas.js';
import { mapping } from './value-schemas.js';

const EVERY_MIN_MS = 5000;

const every = field.parsedString('a duration of 5s or more, such as 12h or 30d', (text) => {
  const ms = parseDurationWithDays(text);
  return ms !== null && ms >= EVERY_MIN_MS ? Math.round(ms) : null;
});

const within = field.parsedString('a duration above 0, such as 200ms or 30s', (text) => parseDuration(text) || null);

const wait = field.parsedString('a duration of at most 1h, such as 5s or 10m', (text) => {
  const ms = parseDuration(text);
  return ms !== null && ms <= DRILL_WAIT_MAX_MS ? ms : null;
});

const hours = field.parsedString(
  'a range of two different hours from 0 to 24, such as 9-17 or 22-4',
  (text): [number, number] | null => {
    const [from = NaN, to = NaN] = /^(\d\d?)-(\d\d?)$/.exec(text)?.slice(1).map(Number) ?? [];
    return from < 24 && to <= 24 && from !== to ? [from, to] : null;
  },
);

const days = field.oneOrMore(field.choice(...WEEKDAYS)).refine(({ length }) => length > 0, 'at least one day');

const zone = field.parsedString('a time zone such as UTC or Europe/Berlin', (timeZone) => {
  try {
    new Intl.DateTimeFormat('en', { timeZone });
    return timeZone;
  } catch {
    return null;
  }
});

/** The schemas of the drill durations, which the command line accepts in the same form. */
export const drillDurationSchemas = { within, notice: wait, stay: wait };

export const drillPlanSchema = mapping({
  every,
  within: within.optional(),
  notice: wait.default(DRILL_NOTICE_DEFAULT_MS),
  stay: wait.default(DRILL_STAY_DEFAULT_MS),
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
