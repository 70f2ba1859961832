/** Hides this host's /tmp from a test's systemd. The units that would empty it are masked, too, by `Systemd` before this runs. */
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/version.js';

/** Shell commands before it begins. Of the host's /tmp it sees only these folders, and the tree of baton without the right to write. */
export function sheltered(folders: readonly string[]): string {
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
