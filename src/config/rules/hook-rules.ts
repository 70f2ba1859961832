/** Checks that each hook names only nodes of its package. */

import type { Cluster } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';

export function checkHooks({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, nodes, hooks = [] }) =>
    hooks.flatMap((hook, i) =>
      (hook.nodes ?? [])
        .filter((node) => !nodes.includes(node))
        .map((node) => ({
          path: ['packages', name, 'hooks', i, 'nodes'],
          text: `${node} is not a node of package ${name}, so the hook would never run there; use one of: ${nodes.join(', ')}`,
        })),
    ),
  );
}
