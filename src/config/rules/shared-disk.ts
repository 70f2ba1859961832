/**
 * Finds the disks that two nodes could write to at once, because their package is not exclusive. A drain or a failover
 * starts such a package before its previous node has stopped it.
 */

import type { Cluster, Package, PackageProgram } from '../../base/cluster.js';
import { formatKeyPath, NEWER_RULE, type ConfigFinding, type ConfigKeyPath } from '../problem.js';
import { isProgramResource } from './storage-order.js';

/** Matches the name of a disk, as opposed to `tmpfs` or a file server. */
export const DISK_NAME = /^(?:\/dev\/|-[LU]|(?:PART)?(?:LABEL|UUID)=|ID=)/;
const DRBD_DEVICE = /^\/dev\/drbd/;
/** Matches the names that cannot belong to a DRBD device, or to a volume on one. */
const PHYSICAL_DISK =
  /^\/dev\/(?:(?:s|v|xv)d[a-z]+\d*$|nvme\d|rbd|mapper\/mpath|disk\/by-(?:path\/|id\/(?:scsi|wwn)-))/;
const CLUSTER_FILE_SYSTEMS = ['gfs', 'gfs2', 'ocfs2', 'cvfs', 'gpfs'];
const READ_ONLY_FILE_SYSTEMS = ['iso9660', 'squashfs', 'erofs'];
/** The OCF agents that assemble volumes from disks, and write their own metadata there. */
const VOLUME_AGENTS = ['LVM', 'LVM-activate', 'ZFS', 'Raid1', 'mdraid'];

/** A mount as the Filesystem agent's parameters or a mount unit describe it. */
export interface Mount {
  device: string;
  type: string;
  /** The options, separated by commas. */
  options: string;
}

export interface UnguardedDisk {
  package: string;
  program: PackageProgram;
  path: ConfigKeyPath;
  /** It is absent if the program activates volumes, and mounts nothing. */
  device?: string;
}

export const UNGUARDED_DISK_FIX = 'set exclusive: true or, if each node has a disk of its own, mount it outside baton';

export function describeUnguardedDisk(name: string, disk: string): string {
  return `package ${name} uses ${disk} but is not exclusive, so two nodes could write to it at once and destroy its data`;
}

export function mayRunOnTwoNodes({ exclusive, nodes }: Package): boolean {
  return !exclusive && nodes.length > 1;
}

function isOfDisk({ device, type, options }: Mount): boolean {
  return DISK_NAME.test(device) && type !== 'tmpfs' && !options.split(',').some((it) => /^r?bind$/.test(it));
}

function allowsSeveralNodes({ type, options }: Mount): boolean {
  const access = options.split(',').findLast((it) => it === 'ro' || it === 'rw');
  return access === 'ro' || CLUSTER_FILE_SYSTEMS.includes(type) || READ_ONLY_FILE_SYSTEMS.includes(type);
}

function mountOf({ ocf }: PackageProgram): Mount | null {
  if (ocf?.type !== 'Filesystem') return null;
  const { device = '', fstype = '', options = '' } = ocf.parameters;
  return { device, type: fstype, options };
}

/** DRBD gives each node a disk of its own, and only the primary node can open it. */
function usesDrbd(cluster: Cluster, { resources, dependsOn }: Package): boolean {
  const namesDrbd = ({ commands }: PackageProgram): boolean => commands.start.some((word) => word.includes('drbd'));
  return (
    resources.filter(isProgramResource).some(namesDrbd) ||
    cluster.packages.some((other) => dependsOn.includes(other.name) && usesDrbd(cluster, other))
  );
}

/** Returns whether the package could damage the file system by mounting it on two nodes. */
export function isUnguardedMount(cluster: Cluster, pkg: Package, mount: Mount): boolean {
  if (!mayRunOnTwoNodes(pkg) || !isOfDisk(mount) || allowsSeveralNodes(mount)) return false;
  if (DRBD_DEVICE.test(mount.device)) return false;
  return PHYSICAL_DISK.test(mount.device) || !usesDrbd(cluster, pkg);
}

/** Volumes are judged by the file systems on them, if the package mounts any. */
function isUnguardedVolume(cluster: Cluster, pkg: Package, { ocf }: PackageProgram): boolean {
  if (!VOLUME_AGENTS.includes(ocf?.type ?? '') || ocf!.parameters['activation_mode'] === 'shared') return false;
  const mounts = pkg.resources.filter(isProgramResource).flatMap((it) => mountOf(it) ?? []);
  return !mounts.some(isOfDisk) && !usesDrbd(cluster, pkg);
}

/** Lists what the configuration alone shows. The disk of a mount unit is known only on a host. */
export function findUnguardedDisks(cluster: Cluster): UnguardedDisk[] {
  return cluster.packages.filter(mayRunOnTwoNodes).flatMap((pkg) =>
    pkg.resources.flatMap((program, i): UnguardedDisk[] => {
      if (!isProgramResource(program)) return [];
      const found = { package: pkg.name, program, path: ['packages', pkg.name, 'resources', i] };
      const mount = mountOf(program);
      if (mount === null) return isUnguardedVolume(cluster, pkg, program) ? [found] : [];
      return isUnguardedMount(cluster, pkg, mount) ? [{ ...found, device: mount.device }] : [];
    }),
  );
}

export function unguardedDiskFinding({ package: name, program, path, device }: UnguardedDisk): ConfigFinding {
  const disk = device === undefined ? `the storage of ${program.name}` : `the disk ${device}`;
  return { path, text: `${describeUnguardedDisk(name, disk)}; ${UNGUARDED_DISK_FIX}`, ...NEWER_RULE };
}

/** Returns the unguarded disks that `active` lacks. The others must not block a start or an unrelated change. */
export function findNewUnguardedDisks(cluster: Cluster, active: Cluster | null): UnguardedDisk[] {
  const known = active === null ? [] : findUnguardedDisks(active);
  const identity = ({ device, program }: UnguardedDisk): string => device ?? program.id;
  return findUnguardedDisks(cluster).filter(
    (disk) => !known.some((it) => it.package === disk.package && identity(it) === identity(disk)),
  );
}

/** Returns the key paths of the unguarded disks that `active` has too. */
export function unchangedDiskPaths(cluster: Cluster, active: Cluster): string[] {
  const pathsOf = (disks: UnguardedDisk[]): string[] => disks.map(({ path }) => formatKeyPath(path));
  const added = pathsOf(findNewUnguardedDisks(cluster, active));
  return pathsOf(findUnguardedDisks(cluster)).filter((path) => !added.includes(path));
}
