/** Defines the schema of a package's `copy` list. */

import type { z } from 'zod';
import type { CopyJob } from '../../base/model/copy-job.js';
import * as field from './value-schemas.js';
import { choice, mapping, oneOrMore, parsedString } from './value-schemas.js';

const DEFAULT_INTERVAL_MS = 300_000;

/**
 * Removes empty components and leading and trailing slashes from a path. Returns null if nothing is left, or if the
 * path contains `.`, `..` or a control character.
 */
function normalizeRelativePath(text: string): string | null {
  const parts = text.split('/').filter((part) => part !== '');
  return parts.length > 0 && parts.every((part) => !/^\.\.?$|\p{Cc}/u.test(part)) ? parts.join('/') : null;
}

const folder = parsedString(
  'an absolute directory path such as /srv/www (not / itself, and without . or .. components)',
  (text) => {
    const path = normalizeRelativePath(text);
    return text.startsWith('/') && path !== null ? `/${path}` : null;
  },
);
const included = parsedString(
  'a path relative to the copied directory, such as nginx or "php/*/fpm" (** and .. are not allowed)',
  (text) => (text.includes('**') ? null : normalizeRelativePath(text)),
);
const excluded = parsedString('an rsync pattern such as "*.log" or /cache/', (text) =>
  /^\P{Cc}+$/u.test(text) ? text : null,
);
const timeOfDay = parsedString('a time of day such as "02:30"', (text) => {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  return hours === undefined ? null : Number(hours) * 60 + Number(minutes);
});
const bandwidth = parsedString('a rate in bytes per second, such as 500K or 20M', (text) => {
  const [, digits, unit = ''] = /^([1-9]\d{0,5})([KMG])$/.exec(text) ?? [];
  return digits === undefined ? null : Number(digits) * 1024 ** 'KMG'.indexOf(unit);
});

export const copyJobSchema = mapping(
  {
    path: folder,
    include: oneOrMore(included).default([]),
    exclude: oneOrMore(excluded).default([]),
    delete: field.booleanValue.default(false),
    does: choice('copy', 'compare').default('copy'),
    every: field.durationOfAtLeastOneSecond.optional(),
    at: oneOrMore(timeOfDay).default([]),
    when: field.program.optional(),
    ssh: field.program.default(['/usr/bin/ssh']),
    net: field.name.optional(),
    bandwidth: bandwidth.optional(),
    timeout: field.durationOfAtLeastOneSecond
      .refine((ms) => ms <= 168 * 3_600_000, 'a duration of at most 168h')
      .default(3_600_000),
  },
  'a mapping such as { path: /srv/www, every: 5m }',
);

export function buildCopyJobFromConfig(job: z.output<typeof copyJobSchema>): CopyJob {
  const { every, when, net, bandwidth, timeout, ...rest } = job;
  const everyMs = every ?? (job.at.length === 0 ? DEFAULT_INTERVAL_MS : undefined);
  return {
    ...rest,
    ...(everyMs !== undefined && { everyMs }),
    ...(when && { when }),
    ...(net !== undefined && { net }),
    ...(bandwidth !== undefined && { bandwidth }),
    timeoutMs: timeout,
  };
}
