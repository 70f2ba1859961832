/** Keeps other users from reading the credentials in a configuration file that has been applied. */

import { chmod, stat } from 'node:fs/promises';
import type { Cluster } from '../../base/cluster.js';
import { listCredentials } from '../../config/redaction/secrets.js';
import { replaceFile } from '../../config/replace-file.js';

/**
 * Returns the bits of its mode that the file keeps under this configuration. A group that may read the credentials that
 * `isKnown` accepts must not learn a new one.
 */
export function keptModeBits(cluster: Cluster, isKnown: (secret: string) => boolean): number {
  const secrets = listCredentials(cluster).map(({ secret }) => secret);
  if (secrets.length === 0) return 0o7777;
  return secrets.every(isKnown) ? 0o770 : 0o700;
}

/** Restricts a file that already has the credentials of `next`, such as the one that was edited. `text` is its content. */
export async function protectCredentials(path: string, text: string, before: Cluster, next: Cluster): Promise<void> {
  if (!listCredentials(next).some(({ secret }) => text.includes(secret))) return;
  const known = listCredentials(before).map(({ secret }) => secret);
  const keptBits = keptModeBits(next, (secret) => known.includes(secret));
  const mode = (await stat(path)).mode & 0o7777;
  if ((mode & keptBits) === mode) return;
  // Changing the mode of another user's file needs CAP_FOWNER, which batond lacks.
  await chmod(path, mode & keptBits).catch(() => replaceFile(path, text, { keptBits }));
}
