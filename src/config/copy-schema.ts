/** The form of a package's `copy`. */
import type { z } from 'zod';
import type { CopyJob } from './copy-job.js';
import * as word from './words.js';
import { mapping } from './words.js';

export const copyJob = mapping({ path: word.absolutePath });

export function composeCopy(job: z.output<typeof copyJob>): CopyJob {
  return job;
}
