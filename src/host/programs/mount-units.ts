/** Judges the mount units of packages that are not exclusive, whose disks the configuration does not name. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import {
  describeUnguardedDisk,
  isUnguardedMount,
  mayRunOnTwoNodes,
  UNGUARDED_DISK_FIX,
  type Mount,
} from '../../config/rules/shared-disk.js';
import { readFileOrNull } from '../host-files.js';
import { valuesOf } from '../systemd-file.js';
import type { ProgramFinding } from './program-finding.js';
import { membersOf, querySystemdUnitProperties, unitNamesIn, type UnitProperties } from './unit-graph.js';

const PROPERTIES = ['Type', 'ConsistsOf', 'FragmentPath', 'DropInPaths'];

export async function checkMountUnits(cluster: Cluster, self: ClusterNode): Promise<ProgramFinding[]> {
  const found: ProgramFinding[] = [];
  for (const pkg of cluster.packages.filter((it) => mayRunOnTwoNodes(it) && it.nodes.includes(self.name))) {
    for (const { commands } of programsInStartOrder(pkg).filter(({ kind }) => kind === 'systemd')) {
      const [unit] = (await querySystemdUnitProperties(commands.start.slice(-1), PROPERTIES)).units;
      if (unit?.['Id'] === undefined) continue;
      for (const each of [unit, ...(await membersOf(unit, PROPERTIES))]) {
        const mount = each['Id']!.endsWith('.mount') ? readMountUnit(each) : null;
        if (mount === null || !isUnguardedMount(cluster, pkg, mount)) continue;
        const text = describeUnguardedDisk(pkg.name, `the disk ${mount.device} of ${each['Id']}`);
        found.push({ severity: 'error', text, fix: UNGUARDED_DISK_FIX });
      }
    }
  }
  return found;
}

/** The files are read because systemd shows the kernel's view of an active unit, in which a bind mount looks like its disk. */
function readMountUnit(unit: UnitProperties): Mount {
  const text = unitNamesIn(unit, 'FragmentPath', 'DropInPaths')
    .map((path) => readFileOrNull(path) ?? '')
    .join('\n');
  const setting = (name: string): string => valuesOf(text, name).at(-1) ?? '';
  return { device: setting('What'), type: setting('Type'), options: setting('Options') };
}
