/** Hides this host's /tmp from a test's systemd. `IsolatedSystemd` has already masked the units that would empty it. */

import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../../src/config/version.js';

/**
 * Returns shell commands to run before systemd starts. From the host's /tmp, it then sees only these folders and a
 * read-only view of baton's tree.
 */
export function privateTmpScript(folders: readonly string[]): string {
  const tree = fileURLToPath(packageRoot());
  const shared = [tree, ...folders];
  return [
    'set -e',
    ...shared.map((path, i) => `mkdir /run/shared${i}; mount --bind '${path}' /run/shared${i}`),
    'mount -t tmpfs none /tmp',
    ...shared.map((path, i) => `mkdir -p '${path}'; mount --bind /run/shared${i} '${path}'; umount /run/shared${i}`),
    `mount -o remount,bind,ro '${tree}'`,
  ].join('\n');
}
