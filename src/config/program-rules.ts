/** What a package with programs must say, and what one without must not. */
import type { Cluster, Package } from './cluster.js';
import type { Finding } from './problem.js';

export function programFindings({ packages }: Cluster): Finding[] {
  return [...packages.flatMap(keysOf), ...sharedUnits(packages)];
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
