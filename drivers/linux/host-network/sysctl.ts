/** Reads and writes the per-interface sysctls under /proc/sys/net. */

import { readFileSync, writeFileSync } from 'node:fs';
import { NetlinkError } from '../netlink/message.js';

/** The only sysctls that baton may write: the per-interface `conf` and `neigh` settings of IPv4 and IPv6. */
const WRITABLE = /^(ipv4|ipv6)\/(conf|neigh)\/([^/]+)\/[a-z0-9_]+$/;

export function isWritableSysctl(name: string): boolean {
  const nic = WRITABLE.exec(name)?.[3];
  return nic !== undefined && nic !== '.' && nic !== '..';
}

/**
 * Reads the named sysctls for one NIC, replacing `{nic}` with its name. Sysctls that do not exist, as on a kernel
 * without IPv6, are omitted.
 */
export function readNicSysctls(nic: string, names: readonly string[]): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const name of names) {
    try {
      settings[name] = readFileSync(`/proc/sys/net/${name.replace('{nic}', nic)}`, 'utf8').trim();
    } catch {
      continue;
    }
  }
  return settings;
}

/**
 * Writes a sysctl. Throws a `NetlinkError` with EPERM if baton must not change it, and otherwise passes on any file
 * error.
 */
export function writeSysctl(name: string, value: string): void {
  if (!isWritableSysctl(name)) {
    throw new NetlinkError('EPERM', `${name} is not a per-interface sysctl, so baton does not change it`);
  }
  writeFileSync(`/proc/sys/net/${name}`, value);
}
