/** Keeps a test's systemd from doing the work of a boot on this host, whose files it shares. */
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/version.js';

/** A unit with default dependencies starts the first, and that the others, which empty /tmp. Masked, such a unit fails instead. */
const MASKED = [
  'sysinit.target',
  'systemd-tmpfiles-setup.service',
  'systemd-tmpfiles-setup-dev.service',
  'systemd-tmpfiles-clean.service',
];

/** Shell commands before it begins. Of the host's /tmp it sees only these folders, and the tree of baton without the right to write. */
export function sheltered(folders: readonly string[]): string {
  const tree = fileURLToPath(packageRoot());
  const shared = [tree, ...folders];
  return [
    'set -e',
    ...MASKED.map((unit) => `ln -sf /dev/null /run/systemd/system/${unit}`),
    ...shared.map((path, i) => `mkdir /run/shared${i}; mount --bind '${path}' /run/shared${i}`),
    'mount -t tmpfs none /tmp',
    ...shared.map((path, i) => `mkdir -p '${path}'; mount --bind /run/shared${i} '${path}'; umount /run/shared${i}`),
    `mount -o remount,bind,ro '${tree}'`,
  ].join('\n');
}
