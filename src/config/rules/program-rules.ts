/** Checks the settings that a package with programs must have, and that a package without programs must not have. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';
import { isStorageResource } from '../schema/program-schema.js';

export function checkPackagePrograms({ packages }: Cluster): ConfigFinding[] {
  return [
    ...packages.flatMap(checkProgramKeys),
    ...packages.flatMap(checkWarmPrograms),
    ...checkSharedUnits(packages),
    ...checkHostnames(packages),
  ];
}

function checkProgramKeys(pkg: Package): ConfigFinding[] {
  const at = ['packages', pkg.name];
  if (pkg.resources.every(({ kind }) => kind === 'address')) {
    return (['exclusive', 'answers', 'onFailure'] as const)
      .filter((key) => pkg[key] !== undefined)
      .map((key) => ({
        path: [...at, key],
        atKey: true,
        text: `${key} applies only to programs, and package ${pkg.name} has none; remove the key`,
      }));
  }
  if (pkg.exclusive !== undefined) return [];
  const text = `package ${pkg.name} has programs, so it needs the exclusive key; set exclusive: false if they can safely run on two nodes for a moment (a web server), or exclusive: true if they cannot (a database, a shared disk)`;
  return [{ path: at, atKey: true, text }];
}

/** Checks that no systemd unit belongs to two packages, because stopping one package would stop the other's unit. */
function checkSharedUnits(packages: readonly Package[]): ConfigFinding[] {
  const owners = new Map<string, string>();
  return packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource, i): ConfigFinding[] => {
      if (resource.kind !== 'systemd') return [];
      const unit = resource.commands.start.at(-1)!.replace(/\.service$/, '');
      const owner = owners.get(unit);
      owners.set(unit, owner ?? name);
      if (owner === undefined) return [];
      return [
        {
          path: ['packages', name, 'resources', i, 'systemd'],
          text: `the systemd unit ${unit} already belongs to package ${owner}; list each unit only once`,
        },
      ];
    }),
  );
}

function checkWarmPrograms({ name, resources }: Package): ConfigFinding[] {
  return resources.flatMap((resource, i): ConfigFinding[] => {
    if (resource.kind === 'address' || !resource.warm) return [];
    const path = ['packages', name, 'resources', i, 'warm'];
    if (isStorageResource(resource)) {
      return [
        {
          path,
          text: 'a storage resource cannot have warm: true, because that setting keeps it active on all nodes at once; remove the warm key',
        },
      ];
    }
    const isFirst = !resource.deferred && resources.slice(0, i).every((it) => it.kind !== 'address' && it.warm);
    return isFirst
      ? []
      : [
          {
            path,
            text: 'a program with warm: true also runs on standby nodes, so it must start first; move it to the top of the resources list, and do not set deferred: true on it',
          },
        ];
  });
}

/** Checks that two packages that set the host name cannot run on the same node, because a host has only one name. */
function checkHostnames(packages: readonly Package[]): ConfigFinding[] {
  const naming = packages.filter(({ resources }) => resources.some((it) => 'hostname' in it));
  const mayMeet = (a: Package, b: Package): boolean =>
    a.nodes.some((node) => b.nodes.includes(node)) && !a.excludes.includes(b.name) && !b.excludes.includes(a.name);
  return naming.flatMap((pkg, i): ConfigFinding[] => {
    const other = naming.slice(0, i).find((it) => mayMeet(pkg, it))?.name;
    const text = `packages ${pkg.name} and ${other} both set the host name and could run on the same node; add excludes: [${other}]`;
    return other === undefined ? [] : [{ path: ['packages', pkg.name], atKey: true, text }];
  });
}
