/** Finds out whether baton runs in a container, where the kernel belongs to a host that needs its own commands. */

import { existsSync } from 'node:fs';
import { readFileOrNull } from './host-files.js';

/** Root in a `user-namespace`, such as an unprivileged LXC container, cannot be granted any privilege on the host. */
export type Confinement = 'none' | 'container' | 'user-namespace';

/**
 * Podman and systemd create these files, and baton's image sets the variable `container`. Docker's /.dockerenv proves
 * nothing, because it stays in the disks of virtual machines that were built from an image.
 */
const CONTAINER_MARKS = ['/run/.containerenv', '/run/systemd/container'];
/** The initial user namespace maps all user IDs to themselves (user_namespaces(7)). */
const ALL_USERS = /^\s*0\s+0\s+4294967295\s*$/;

export function detectConfinement(): Confinement {
  const users = readFileOrNull('/proc/self/uid_map');
  if (users !== null && !ALL_USERS.test(users)) return 'user-namespace';
  return process.env['container'] || CONTAINER_MARKS.some((path) => existsSync(path)) ? 'container' : 'none';
}

export function isContainerWithoutSystemd(): boolean {
  return detectConfinement() !== 'none' && !existsSync('/run/systemd/system');
}

/** Returns the words that say where a command for the kernel has to run, with a leading space. */
export function onTheHost(confinement: Confinement): string {
  return confinement === 'none' ? '' : " on the container's host";
}
