/** Warns if the Node.js that runs baton no longer receives security fixes. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../config/version.js';
import { describeNodeEndOfLife } from '../../host/node-support.js';
import type { Diagnosis } from './diagnosis.js';

export function diagnoseNodeVersion(
  version: string = process.versions.node,
  executable: string = process.execPath,
  now: Date = new Date(),
): Diagnosis[] {
  const text = describeNodeEndOfLife(version, now);
  if (text === null) return [];
  const isEmbedded = executable === join(fileURLToPath(packageRoot()), 'bin/node');
  const fix = isEmbedded
    ? 'This Node.js is part of the baton package. Build the package with a supported version, as "npm run package" does, and install it.'
    : `Replace ${executable} with a supported version of Node.js, then reinstall baton and restart batond.`;
  return [{ what: 'node-end-of-life', severity: 'warning', text, fix }];
}
