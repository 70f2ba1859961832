/** Checks `dependsOn`, `excludes` and `weight` of packages: there must be a node that can meet them all. */
import type { Cluster, Package } from './cluster.js';
import type { FilePath, Finding } from './problem.js';

export function bonds(candidate: Package, all: readonly Package[], at: FilePath): Finding[] {
  return [...both(candidate, at), ...unplaceable(candidate, all, at), ...circle(candidate, all, at)];
}

function both({ dependsOn, excludes }: Package, at: FilePath): Finding[] {
  return excludes.flatMap((other, i) =>
    dependsOn.includes(other)
      ? [{ path: [...at, 'excludes', i], text: `${other} is also in dependsOn; expected one of the two` }]
      : [],
  );
}

/** The package and all that it needs, directly or not. They run on one node, so there must be a node that suits them all. */
function withNeeded(candidate: Package, all: readonly Package[]): Package[] {
  if (candidate.dependsOn.length === 0) return [candidate];
  const needed = new Set([candidate.name]);
  for (const name of needed) for (const other of all.find((it) => it.name === name)?.dependsOn ?? []) needed.add(other);
  return all.filter(({ name }) => needed.has(name));
}

export function tooHeavy(candidate: Package, { nodes, packages }: Cluster, at: FilePath): Finding[] {
  const group = withNeeded(candidate, packages);
  const suiting = nodes.filter(({ name }) => group.every((one) => one.nodes.includes(name)));
  const most = Math.max(...suiting.map(({ capacity }) => capacity ?? Infinity));
  const weight = group.reduce((sum, one) => sum + one.weight, 0);
  if (suiting.length === 0 || weight <= most) return [];
  const names = group.map(({ name }) => name).join(', ');
  const what = group.length === 1 ? `${names} weighs` : `${names} run on one node and weigh`;
  return [{ path: [...at, 'weight'], text: `${what} ${weight}, but no node for that takes more than ${most}` }];
}

function unplaceable(candidate: Package, all: readonly Package[], at: FilePath): Finding[] {
  const group = withNeeded(candidate, all);
  if (group.length < 2) return [];
  const names = group.map(({ name }) => name).join(', ');
  for (const { name, excludes } of group)
    for (const other of excludes)
      if (group.some((it) => it.name === other) && !group.find((it) => it.name === name)!.dependsOn.includes(other))
        return [
          { path: [...at, 'dependsOn'], atKey: true, text: `${names} run on one node, but ${name} excludes ${other}` },
        ];
  if (candidate.nodes.some((node) => group.every(({ nodes }) => nodes.includes(node)))) return [];
  return [
    {
      path: [...at, 'dependsOn'],
      atKey: true,
      text: `${names} run on one node, but there is none on which all of them may run`,
    },
  ];
}

/** Finds packages that depend on each other in a circle. It is reported once, at the one that comes first in the file. */
function circle(start: Package, all: readonly Package[], at: FilePath): Finding[] {
  const order = all.map(({ name }) => name);
  const way = [start.name];
  const tried = new Set(way);
  let found: string[] | null = null;
  const walk = (from: Package): void => {
    for (const name of from.dependsOn) {
      if (found) return;
      if (name === start.name) found = [...way, name];
      const next = all.find((it) => it.name === name);
      if (!next || tried.has(name) || order.indexOf(name) < order.indexOf(start.name)) continue;
      tried.add(name);
      way.push(name);
      walk(next);
      way.pop();
    }
  };
  walk(start);
  const steps = found as string[] | null;
  if (!steps || steps.length < 3) return [];
  return [
    {
      path: [...at, 'dependsOn'],
      atKey: true,
      text: `packages depend on each other in a circle: ${steps.join(' → ')}`,
    },
  ];
}
