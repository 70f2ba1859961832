/** Warns about packages of the kernel's NFS server whose clients would get errors or lose their locks in a failover. */

import { basename } from 'node:path';
import type { Cluster, Package, PackageProgram, PackageResource } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';
import { parseAddress, parsePrefix, prefixContains } from '../values/address.js';
import { isPathWithin } from './copy-rules.js';
import {
  dataDirectoriesOf,
  haveCommonNode,
  isProgramResource,
  resourceFinding,
  resourcesInStartOrder,
} from './storage-order.js';

/** Returns whether the shell functions of the OCF agents take this value as true. */
export const isOcfTrue = (value = ''): boolean => /^(?:yes|true|1|on|ja)$/i.test(value);

const usesAgent = (resource: PackageResource, type: string): resource is PackageProgram =>
  isProgramResource(resource) && resource.ocf?.type === type;

/** Splits the resource's start command into arguments. An inline shell script is split too. */
const startWords = (resource: PackageResource): string[] =>
  isProgramResource(resource) ? resource.commands.start.flatMap((it) => it.split(/[\s;&|'"]+/)) : [];

const runsTool = (resource: PackageResource, tool: string): boolean =>
  startWords(resource).some((word) => basename(word) === tool);

export function findNfsWarnings(cluster: Cluster): ConfigFinding[] {
  const moving = cluster.packages.filter(({ nodes }) => nodes.length > 1);
  return [
    ...moving.flatMap((pkg) => [...warnStartOrder(pkg), ...warnServerState(pkg), ...warnNotification(cluster, pkg)]),
    ...moving.flatMap(warnExportOptions),
    ...warnDuplicateFsids(cluster),
  ];
}

/** Resources stop in reverse order, so an address that starts before an export still answers after the export is gone. */
function warnStartOrder(pkg: Package): ConfigFinding[] {
  const order = resourcesInStartOrder(pkg);
  const isNfs = (resource: PackageResource): boolean =>
    runsTool(resource, 'exportfs') || usesAgent(resource, 'nfsserver');
  const [last, server] = [order.findLastIndex(isNfs), order.findIndex((it) => usesAgent(it, 'nfsserver'))];
  const hasLaterAddress = order.slice(last + 1).some(({ kind }) => kind === 'address');
  return order.slice(0, Math.max(last, 0)).flatMap((resource, i) => {
    if (i < server && usesAgent(resource, 'exportfs')) {
      const text = `${resource.name} starts before the NFS server, which then replaces the table of exports; list it after nfsserver`;
      return resourceFinding(pkg, resource, text);
    }
    if (resource.kind !== 'address') return [];
    // If the NFS clients have an address of their own, this one can belong to the service that follows it.
    const next = order.slice(i).find(isProgramResource)!;
    if (hasLaterAddress && !isNfs(next) && next.mountPoint === undefined) return [];
    const { name, deferred } = order[last] as PackageProgram;
    const fix = deferred ? `remove deferred from ${name}, and list the address after it` : `list it after ${name}`;
    const text = `the address ${resource.address.address} starts before ${name} and stops after it, so NFS clients can get errors such as "Permission denied" during a move; ${fix}`;
    return resourceFinding(pkg, resource, text);
  });
}

/** Returns the NFS server that moves with the package. One with `warm: true` runs on every node, and keeps its state there. */
function movingServerOf({ resources }: Package): PackageProgram | undefined {
  return resources.filter((it) => usesAgent(it, 'nfsserver')).find(({ warm }) => !warm);
}

function warnServerState(pkg: Package): ConfigFinding[] {
  const server = movingServerOf(pkg);
  if (server === undefined) return [];
  const { parameters } = server.ocf!;
  const order = resourcesInStartOrder(pkg);
  const earlier = order.slice(0, order.indexOf(server)).filter(isProgramResource);
  const texts: string[] = [];
  // The default scope is the host name.
  if (!parameters['nfs_server_scope'] && !earlier.some(({ hostname }) => hostname)) {
    texts.push(
      `without nfs_server_scope, NFS 4 clients take each node for a different server, and lose their locks in a failover; add the parameter nfs_server_scope: ${pkg.name}`,
    );
  }
  const mountsState = earlier.some(({ mountPoint = '/' }) => isPathWithin(mountPoint, '/var/lib/nfs'));
  if (!parameters['nfs_shared_infodir'] && !mountsState) {
    texts.push(
      'without nfs_shared_infodir, the list of clients stays on the failed node, so they lose their locks in a failover; set that parameter to a directory on the shared disk',
    );
  }
  return texts.map((text) => resourceFinding(pkg, server, text));
}

/** Returns the source addresses of the reboot notifications that the program sends, or null if it is not known to send any. */
function notificationSources(program: PackageProgram): string[] | null {
  if (program.ocf?.type === 'nfsnotify') return program.ocf.parameters['source_host']?.split(',') ?? [];
  if (!runsTool(program, 'sm-notify')) return null;
  return [
    ...startWords(program)
      .join(' ')
      .matchAll(/ -[dfn]*v ?(\S+)/g),
  ].map(([, source]) => source!);
}

/** NFS 3 clients reclaim their locks only after a reboot notification (sm-notify) from the address that they have mounted. */
function warnNotification({ packages }: Cluster, pkg: Package): ConfigFinding[] {
  const server = movingServerOf(pkg);
  if (server === undefined || isOcfTrue(server.ocf!.parameters['nfsv4_only'])) return [];
  const order = [pkg, ...packages.filter(({ dependsOn }) => dependsOn.includes(pkg.name))].flatMap(
    resourcesInStartOrder,
  );
  const addressesBefore = (resource?: PackageResource): string[] =>
    order
      .slice(0, resource && order.indexOf(resource))
      .flatMap((it) => (it.kind === 'address' ? it.address.address : []));
  const all = addressesBefore();
  if (all.length === 0) return [];
  const lost = 'so NFS 3 clients lose their locks in a failover';
  const add = `add the agent ocf:heartbeat:nfsnotify with source_host: ${all[0]} after the address (docs/recipes/nfs.md)`;
  const programs = order.filter(isProgramResource);
  const hasNotifier = programs.some((it) => notificationSources(it) !== null);
  const { nfs_no_notify: isSilent, nfs_ip: serverSource } = server.ocf!.parameters;
  const found: ConfigFinding[] = [];
  if (!isOcfTrue(isSilent) && (hasNotifier || !serverSource || addressesBefore(server).length === 0)) {
    const text = `the reboot notification of nfsserver does not come from the virtual IP, ${lost}; set nfs_no_notify: true${hasNotifier ? '' : `, and ${add}`}`;
    found.push(resourceFinding(pkg, server, text));
  }
  // A script or a unit after the address may send the notification.
  const mayNotify = programs.some((it) => it.ocf === undefined && addressesBefore(it).length > 0);
  if (isOcfTrue(isSilent) && !hasNotifier && !mayNotify) {
    found.push(resourceFinding(pkg, server, `no resource sends a reboot notification, ${lost}; ${add}`));
  }
  for (const program of pkg.resources.filter(isProgramResource)) {
    const sources = notificationSources(program);
    if (sources === null) continue;
    const addresses = sources.flatMap((it) => parseAddress(it)?.address ?? []);
    const ready = addressesBefore(program);
    if (sources.length === 0 || addresses.some((it) => !all.includes(it))) {
      const fix = program.ocf ? `set source_host: ${all[0]}` : `run sm-notify with -v ${all[0]}`;
      found.push(
        resourceFinding(pkg, program, `the reboot notification does not come from the virtual IP, ${lost}; ${fix}`),
      );
    } else if (ready.length === 0 || addresses.some((it) => !ready.includes(it))) {
      const text = `${program.name} sends the reboot notification before the virtual IP exists, ${lost}; list it after the address`;
      found.push(resourceFinding(pkg, program, text));
    }
  }
  return found;
}

function warnExportOptions(pkg: Package): ConfigFinding[] {
  return pkg.resources
    .filter((it) => usesAgent(it, 'exportfs'))
    .flatMap((program) => {
      const { fsid, options = '' } = program.ocf!.parameters;
      const texts = [
        !fsid &&
          'the export has no fsid parameter, which keeps the file handles of clients valid on every node; add a number that no other export has, such as fsid: 1',
        options.split(',').includes('async') &&
          'with the option async, the server confirms writes before they are on the disk, so a power loss loses them; use sync',
      ];
      return texts.flatMap((text) => (text ? resourceFinding(pkg, program, text) : []));
    });
}

function warnDuplicateFsids({ packages }: Cluster): ConfigFinding[] {
  const exports = packages.flatMap((pkg) =>
    pkg.resources
      .filter((it) => usesAgent(it, 'exportfs'))
      .flatMap((program) => {
        const { fsid = '', clientspec = '' } = program.ocf!.parameters;
        const first = fsid === 'root' ? '0' : fsid;
        // The agent numbers several directories consecutively.
        return dataDirectoriesOf(program).map((directory, i) => ({
          pkg,
          program,
          clientspec,
          directory: directory.replace(/(?<=.)\/+$/, ''),
          fsid: /^\d+$/.test(first) ? String(Number(first) + i) : first,
        }));
      }),
  );
  return exports.flatMap(({ pkg, program, clientspec, directory, fsid }, i) => {
    const other = exports.find(
      (it, k) =>
        k < i &&
        it.fsid === fsid &&
        it.directory !== directory &&
        haveCommonNode(it.pkg, pkg) &&
        mayShareClients(it.clientspec, clientspec),
    );
    if (other === undefined || fsid === '') return [];
    const text = `${directory} has the same fsid (${fsid}) as ${other.directory} of package ${other.pkg.name}, so clients can get the files of the wrong export; give each export its own fsid`;
    return resourceFinding(pkg, program, text);
  });
}

function mayShareClients(first: string, second: string): boolean {
  const [a, b] = [parsePrefix(first, true), parsePrefix(second, true)];
  return !a || !b || prefixContains(a, b.address) || prefixContains(b, a.address);
}
