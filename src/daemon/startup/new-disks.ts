/**
 * Finds the disks that a starting daemon would expose to two writers for the first time. It runs in the reader
 * process.
 */

import { existsSync } from 'node:fs';
import { parseCluster } from '../../config/parse.js';
import { findNewUnguardedDisks, unguardedDiskFinding, type UnguardedDisk } from '../../config/rules/shared-disk.js';
import { checkMountUnits } from '../../host/programs/mount-units.js';
import type { NewDisksRequest } from './reader.js';

/** Matches a whole disk or a partition, which no resource of a package creates. */
const KERNEL_DISK = /^\/dev\/(?:s|v|xv)d[a-z]+\d*$/;

/** A disk that this host does not have proves no danger, and must not keep the other packages from starting. */
function isAbsent({ device }: UnguardedDisk): boolean {
  return device !== undefined && KERNEL_DISK.test(device) && !existsSync(device);
}

/** Returns a message for each such disk. */
export async function describeNewUnguardedDisks({ cluster, self, earlier }: NewDisksRequest): Promise<string[]> {
  const active = earlier === null ? null : parseCluster(earlier);
  const named = findNewUnguardedDisks(cluster, active).filter((disk) => !isAbsent(disk));
  const known = active === null ? [] : (await checkMountUnits(active, self)).map(({ text }) => text);
  const ofUnits = (await checkMountUnits(cluster, self)).filter(({ text }) => !known.includes(text));
  return [
    ...named.map((disk) => unguardedDiskFinding(disk).text),
    ...ofUnits.map(({ text, fix }) => `${text}; ${fix}`),
  ];
}
