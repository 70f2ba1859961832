/** Detects that the mount option `hidepid` of /proc hides other processes from this one (proc(5)). */

import { existsSync } from 'node:fs';
import type { ProcessHiding } from '../../src/core/reporting/alarm.js';
import { findMountOf } from '../keeper/mounts.js';

/** Returns null if this process can see the others. Process 1 stands for them, because it always exists. */
export function findProcessHiding(): ProcessHiding | null {
  if (existsSync('/proc/1/stat')) return null;
  const options = findMountOf('/proc')?.options ?? [];
  const valueOf = (name: string): string | undefined => options.find((it) => it.startsWith(`${name}=`))?.split('=')[1];
  const hidepid = valueOf('hidepid');
  return hidepid === undefined ? null : { hidepid, gid: Number(valueOf('gid') ?? 0) };
}
