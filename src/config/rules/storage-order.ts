/** Warns about resources that would start without the volume group or the file system that they use. */

import type { Cluster, Package, PackageProgram, PackageResource } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';
import { isPathWithin } from './copy-rules.js';

/** The OCF agents whose data must move with the package, each with the parameter that names the directory. */
const DATA_PARAMETERS: Readonly<Record<string, string>> = {
  pgsql: 'pgdata',
  mysql: 'datadir',
  nfsserver: 'nfs_shared_infodir',
  exportfs: 'directory',
};
const VOLUME_GROUP_PARAMETERS: Readonly<Record<string, string>> = { 'LVM-activate': 'vgname', LVM: 'volgrpname' };

export const isProgramResource = (resource: PackageResource): resource is PackageProgram => resource.kind !== 'address';

/** Returns the package's resources, including its addresses, in the order in which they start. */
export function resourcesInStartOrder({ resources }: Package): PackageResource[] {
  const isDeferred = (resource: PackageResource): boolean => isProgramResource(resource) && resource.deferred;
  return [...resources.filter((it) => !isDeferred(it)), ...resources.filter(isDeferred)];
}

export function resourceFinding(pkg: Package, resource: PackageResource, text: string): ConfigFinding {
  return { path: ['packages', pkg.name, 'resources', pkg.resources.indexOf(resource)], text };
}

export const haveCommonNode = (a: Package, b: Package): boolean => a.nodes.some((node) => b.nodes.includes(node));

/** Returns the packages that `pkg` depends on, directly or indirectly. */
export function dependenciesOf({ packages }: Cluster, pkg: Package): Package[] {
  const names = new Set(pkg.dependsOn);
  for (const name of names) packages.find((it) => it.name === name)?.dependsOn.forEach((other) => names.add(other));
  return packages.filter((it) => it !== pkg && names.has(it.name));
}

/** Returns the directories in which a known OCF agent keeps its data. Only exportfs accepts more than one. */
export function dataDirectoriesOf({ ocf }: PackageProgram): string[] {
  const value = ocf?.parameters[DATA_PARAMETERS[ocf.type] ?? ''] ?? '';
  return (ocf?.type === 'exportfs' ? value.split(/\s+/) : [value]).filter((path) => path.startsWith('/'));
}

export function volumeGroupOf({ ocf }: PackageProgram): string | undefined {
  return ocf?.parameters[VOLUME_GROUP_PARAMETERS[ocf.type] ?? ''];
}

/** Returns whether `provider` activates the logical volume that `user` mounts. */
function activatesDeviceOf(provider: PackageProgram, user: PackageProgram): boolean {
  const [group, volume] = [volumeGroupOf(provider), provider.ocf?.parameters['lvname']];
  if (group === undefined || user.ocf?.type !== 'Filesystem') return false;
  const device = user.ocf.parameters['device'] ?? '';
  // In the name of a mapped device, a single hyphen separates the two names, and their own hyphens are doubled.
  const mapped = /^\/dev\/mapper\/((?:[^-]|--)+)-(?!-)(.+)$/.exec(device)?.map((it) => it.replaceAll('--', '-'));
  const [, deviceGroup, deviceVolume] = mapped ?? /^\/dev\/([^/]+)\/([^/]+)$/.exec(device) ?? [];
  return group === deviceGroup && (volume ?? deviceVolume) === deviceVolume;
}

/** Describes what `user` needs from `provider`, or returns null if it needs nothing. */
function describeNeed(user: PackageProgram, provider: PackageProgram): string | null {
  if (activatesDeviceOf(provider, user)) return `the volume group ${volumeGroupOf(provider)}`;
  const { mountPoint } = provider;
  if (mountPoint === undefined || user === provider) return null;
  const isNested = user.mountPoint !== undefined && !isPathWithin(mountPoint, user.mountPoint);
  const paths = [...dataDirectoriesOf(user), ...(isNested ? [user.mountPoint!] : [])];
  return paths.some((path) => isPathWithin(path, mountPoint)) ? `the file system on ${mountPoint}` : null;
}

export function warnStorageOrder(cluster: Cluster): ConfigFinding[] {
  const providers = cluster.packages.flatMap((owner) =>
    owner.resources
      .filter(isProgramResource)
      .filter((it) => it.mountPoint !== undefined || volumeGroupOf(it) !== undefined)
      .map((provider) => ({ owner, provider })),
  );
  if (providers.length === 0) return [];
  return cluster.packages.flatMap((pkg) => {
    const programs = resourcesInStartOrder(pkg).filter(isProgramResource);
    return programs.flatMap((program, i) => {
      const needs = providers.flatMap(({ owner, provider }) => {
        const need = describeNeed(program, provider);
        return need !== null && haveCommonNode(owner, pkg) ? { owner, provider, need } : [];
      });
      const text =
        whyStorageIsLate(cluster, pkg, program, programs.slice(0, i), needs) ??
        (needs.length === 0 ? whyDataStaysBehind(pkg, program, programs) : null);
      return text === null ? [] : resourceFinding(pkg, program, text);
    });
  });
}

interface StorageNeed {
  owner: Package;
  provider: PackageProgram;
  need: string;
}

function whyStorageIsLate(
  cluster: Cluster,
  pkg: Package,
  { name }: PackageProgram,
  earlier: readonly PackageProgram[],
  needs: readonly StorageNeed[],
): string | null {
  const dependencies = needs.length === 0 ? [] : dependenciesOf(cluster, pkg);
  const met = needs.filter(({ owner, provider }) => earlier.includes(provider) || dependencies.includes(owner));
  const unmet = needs.find(({ need }) => !met.some((it) => it.need === need));
  if (unmet === undefined) return null;
  const { owner, provider, need } = unmet;
  return owner === pkg
    ? `${name} starts before ${need}, which it needs; list it after ${provider.name}`
    : `${name} needs ${need}, which package ${owner.name} may have on another node; add dependsOn: [${owner.name}]`;
}

/** Judges only packages whose file systems are all known, because a script or a ZFS pool can mount anything. */
function whyDataStaysBehind(pkg: Package, program: PackageProgram, programs: readonly PackageProgram[]): string | null {
  const [directory] = dataDirectoriesOf(program);
  const mounts = programs.flatMap(({ mountPoint }) => mountPoint ?? []);
  const mayMountMore = ({ ocf, mountPoint }: PackageProgram): boolean =>
    mountPoint === undefined && (ocf === undefined || ocf.type === 'ZFS');
  // An export outside the mounts can be the empty root of an NFS 4 tree.
  if (directory === undefined || program.ocf!.type === 'exportfs' || program.warm || pkg.nodes.length < 2) return null;
  if (mounts.length === 0 || pkg.dependsOn.length > 0) return null;
  if (programs.slice(0, programs.indexOf(program)).some(mayMountMore)) return null;
  return `${directory} is not on a file system that package ${pkg.name} mounts, so its data would not move with the package; set ${DATA_PARAMETERS[program.ocf!.type]} to a directory under ${mounts[0]}`;
}
