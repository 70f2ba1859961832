/** Checks that a health check with `nodes` names only nodes of its package. */
import type { Cluster } from '../cluster.js';
import type { ConfigFinding } from '../problem.js';

export function checkHealthCheckNodes({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, nodes: allowed, checks = [] }) =>
    checks.flatMap(({ nodes = [] }, i) =>
      nodes.flatMap((node, j): ConfigFinding[] => {
        if (allowed.includes(node)) return [];
        const text = `${node} is not a node of package ${name}, so the check cannot run there; choose from ${allowed.join(', ')}`;
        return [{ path: ['packages', name, 'checks', i, 'nodes', j], text }];
      }),
    ),
  );
}
