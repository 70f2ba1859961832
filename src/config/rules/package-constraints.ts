/** Checks a package's `dependsOn` and `excludes`. Together with its `weight`, they must be satisfiable on some node. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ConfigKeyPath, ConfigFinding } from '../problem.js';

/** The packages by name, each with its position in the file. */
type PackageIndex = ReadonlyMap<string, Package & { position: number }>;

export function indexPackages(packages: readonly Package[]): PackageIndex {
  return new Map(packages.map((pkg, position) => [pkg.name, { ...pkg, position }]));
}

export function checkPackageConstraints(
  candidate: Package,
  cluster: Pick<Cluster, 'nodes'>,
  all: PackageIndex,
  at: ConfigKeyPath,
): ConfigFinding[] {
  const group = withDependencies(candidate, all);
  return [
    ...checkDependsAndExcludes(candidate, at),
    ...checkCommonNode(candidate, group, at),
    ...checkCycle(candidate, all, at),
    ...checkWeight(group, cluster, at),
  ];
}

function checkDependsAndExcludes({ dependsOn, excludes }: Package, at: ConfigKeyPath): ConfigFinding[] {
  return excludes.flatMap((other, i) =>
    dependsOn.includes(other)
      ? [
          {
            path: [...at, 'excludes', i],
            text: `package ${other} is listed in both dependsOn and excludes; remove it from one of them`,
          },
        ]
      : [],
  );
}

/**
 * Returns the package and all of its direct and indirect dependencies. They run on the same node, so one node must suit
 * them all.
 */
function withDependencies(candidate: Package, all: PackageIndex): Package[] {
  if (candidate.dependsOn.length === 0) return [candidate];
  const needed = new Set([candidate.name]);
  for (const name of needed) for (const other of all.get(name)?.dependsOn ?? []) needed.add(other);
  return [...needed].flatMap((name) => all.get(name) ?? []).sort((a, b) => a.position - b.position);
}

function checkWeight(group: readonly Package[], { nodes }: Pick<Cluster, 'nodes'>, at: ConfigKeyPath): ConfigFinding[] {
  if (nodes.every(({ capacity }) => capacity === undefined)) return [];
  const suiting = nodes.filter(({ name }) => group.every((pkg) => pkg.nodes.includes(name)));
  const most = Math.max(...suiting.map(({ capacity }) => capacity ?? Infinity));
  const weight = group.reduce((sum, pkg) => sum + pkg.weight, 0);
  if (suiting.length === 0 || weight <= most) return [];
  const names = group.map(({ name }) => name).join(', ');
  const what =
    group.length === 1
      ? `package ${names} has a weight of`
      : `packages ${names} must run on the same node and have a total weight of`;
  return [
    {
      path: [...at, 'weight'],
      text: `${what} ${weight}, but the largest capacity of an eligible node is ${most}; lower the weight or raise the capacity`,
    },
  ];
}

function checkCommonNode(candidate: Package, group: readonly Package[], at: ConfigKeyPath): ConfigFinding[] {
  if (group.length < 2) return [];
  const names = group.map(({ name }) => name).join(', ');
  const members = new Set(group.map(({ name }) => name));
  for (const { name, excludes, dependsOn } of group) {
    for (const other of excludes) {
      if (members.has(other) && !dependsOn.includes(other)) {
        return [
          {
            path: [...at, 'dependsOn'],
            atKey: true,
            text: `packages ${names} must run on the same node because of dependsOn, but ${name} excludes ${other}; remove the dependency or the exclusion`,
          },
        ];
      }
    }
  }
  if (candidate.nodes.some((node) => group.every(({ nodes }) => nodes.includes(node)))) return [];
  return [
    {
      path: [...at, 'dependsOn'],
      atKey: true,
      text: `packages ${names} must run on the same node because of dependsOn, but their nodes lists have no node in common; add a common node`,
    },
  ];
}

/** Finds a circular dependency between packages. It is reported once, at the package that comes first in the file. */
function checkCycle(start: Package, all: PackageIndex, at: ConfigKeyPath): ConfigFinding[] {
  const { position } = all.get(start.name)!;
  const chain = [start.name];
  const tried = new Set(chain);
  let found: string[] | null = null;
  const walk = (from: Package): void => {
    for (const name of from.dependsOn) {
      if (found) return;
      if (name === start.name) found = [...chain, name];
      const next = all.get(name);
      if (!next || tried.has(name) || next.position < position) continue;
      tried.add(name);
      chain.push(name);
      walk(next);
      chain.pop();
    }
  };
  walk(start);
  const steps = found as string[] | null;
  if (!steps || steps.length < 3) return [];
  return [
    {
      path: [...at, 'dependsOn'],
      atKey: true,
      text: `the packages have a circular dependency: ${steps.join(' → ')}; remove one of these dependencies`,
    },
  ];
}
