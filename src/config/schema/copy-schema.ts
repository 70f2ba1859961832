/** The form of a package's `copy`. */
import type { z } from 'zod';
import type { CopyJob } from './copy-job.js';
import * as word from './words.js';
import { choice, mapping, oneOrMore, read } from './words.js';

const EVERY_MS = 300_000;

/** Without empty parts, and without a slash at either end. Null: nothing is left, or it has `.`, `..` or a control character. */
function plainPath(text: string): string | null {
  const parts = text.split('/').filter((part) => part !== '');
  return parts.length > 0 && parts.every((part) => !/^\.\.?$|\p{Cc}/u.test(part)) ? parts.join('/') : null;
}

const folder = read('the absolute path of a folder other than /, without . and .., such as /srv/www', (text) => {
  const path = plainPath(text);
  return text.startsWith('/') && path !== null ? `/${path}` : null;
});
const included = read('a path below the folder, such as nginx or "php/*/fpm", without ** and ..', (text) =>
  text.includes('**') ? null : plainPath(text),
);
const excluded = read('a pattern of rsync, such as "*.log" or /cache/', (text) =>
  /^\P{Cc}+$/u.test(text) ? text : null,
);
const timeOfDay = read('a time of day such as "02:30"', (text) => {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  return hours === undefined ? null : Number(hours) * 60 + Number(minutes);
});
const bandwidth = read('bytes a second, such as 500K or 20M', (text) => {
  const [, digits, unit = ''] = /^([1-9]\d{0,5})([KMG])$/.exec(text) ?? [];
  return digits === undefined ? null : Number(digits) * 1024 ** 'KMG'.indexOf(unit);
});

export const copyJob = mapping(
  {
    path: folder,
    include: oneOrMore(included).default([]),
    exclude: oneOrMore(excluded).default([]),
    delete: word.yesNo.default(false),
    does: choice('copy', 'compare').default('copy'),
    every: word.secondOrMore.optional(),
    at: oneOrMore(timeOfDay).default([]),
    when: word.program.optional(),
    ssh: word.program.default(['/usr/bin/ssh']),
    net: word.name.optional(),
    bandwidth: bandwidth.optional(),
    timeout: word.secondOrMore.refine((ms) => ms <= 168 * 3_600_000, 'at most 168h').default(3_600_000),
  },
  'a mapping such as { path: /srv/www, every: 5m }',
);

export function composeCopy(job: z.output<typeof copyJob>): CopyJob {
  const { every, when, net, bandwidth, timeout, ...rest } = job;
  const everyMs = every ?? (job.at.length === 0 ? EVERY_MS : undefined);
  return {
    ...rest,
    ...(everyMs !== undefined && { everyMs }),
    ...(when && { when }),
    ...(net !== undefined && { net }),
    ...(bandwidth !== undefined && { bandwidth }),
    timeoutMs: timeout,
  };
}
