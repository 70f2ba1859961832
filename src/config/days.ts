/** Durations of the calendar, which may also be given in days: `30d`. */
import type { Ms } from '../time.js';
import { parseDuration } from './duration.js';

export const DAY_MS: Ms = 86_400_000;

/** Null if the text is no duration. */
export function parseDays(text: string): Ms | null {
  return /^\d{1,5}d$/.test(text) ? parseInt(text) * DAY_MS : parseDuration(text);
}
