/** What a package with programs must say, and what one without must not. */
import type { Cluster, Package } from './cluster.js';
import type { Finding } from './problem.js';
import { isStorage } from './program-schema.js';

export function programFindings({ packages }: Cluster): Finding[] {
  return [
    ...packages.flatMap(keysOf),
    ...packages.flatMap(warmPrograms),
    ...sharedUnits(packages),
    ...hostnames(packages),
  ];
}

function keysOf(one: Package): Finding[] {
  const at = ['packages', one.name];
  if (one.resources.every(({ kind }) => kind === 'address'))
    return (['exclusive', 'answers', 'onFailure'] as const)
      .filter((key) => one[key] !== undefined)
      .map((key) => ({ path: [...at, key], atKey: true, text: `${key} is about programs, and ${one.name} has none` }));
  if (one.exclusive !== undefined) return [];
  const text = `${one.name} has programs, so it must say whether they may run on two nodes for a moment; expected exclusive: false if that does no harm (a web server), true if it does (a database, a shared disk)`;
  return [{ path: at, atKey: true, text }];
}

/** Halting the one package would stop the unit under the other. */
function sharedUnits(packages: readonly Package[]): Finding[] {
  const owners = new Map<string, string>();
  return packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource, i): Finding[] => {
      if (resource.kind !== 'systemd') return [];
      const unit = resource.commands.start.at(-1)!.replace(/\.service$/, '');
      const owner = owners.get(unit);
      owners.set(unit, owner ?? name);
      if (owner === undefined) return [];
      return [
        { path: ['packages', name, 'resources', i, 'systemd'], text: `the unit ${unit} belongs to ${owner} already` },
      ];
    }),
  );
}

function warmPrograms({ name, resources }: Package): Finding[] {
  return resources.flatMap((resource, i): Finding[] => {
    if (resource.kind === 'address' || !resource.warm) return [];
    const path = ['packages', name, 'resources', i, 'warm'];
    if (isStorage(resource)) return [{ path, text: 'storage cannot be warm: that would use it on all nodes at once' }];
    const isFirst = !resource.deferred && resources.slice(0, i).every((it) => it.kind !== 'address' && it.warm);
    return isFirst ? [] : [{ path, text: 'a warm program runs before all else: put it first, and do not defer it' }];
  });
}

/** A host has one name. */
function hostnames(packages: readonly Package[]): Finding[] {
  const naming = packages.filter(({ resources }) => resources.some((it) => 'hostname' in it));
  const mayMeet = (a: Package, b: Package): boolean =>
    a.nodes.some((node) => b.nodes.includes(node)) && !a.excludes.includes(b.name) && !b.excludes.includes(a.name);
  return naming.flatMap((one, i): Finding[] => {
    const other = naming.slice(0, i).find((it) => mayMeet(one, it))?.name;
    const text = `${other} sets the host name, too; expected excludes: [${other}]`;
    return other === undefined ? [] : [{ path: ['packages', one.name], atKey: true, text }];
  });
}
