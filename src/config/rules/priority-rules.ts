/** Checks `nodePriorities`, the weights of health checks, and the keys of failback. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';

/** A heartbeat has a bit mask of fixed size for the results of a package's weighted checks. */
const WEIGHTED_CHECKS_MAX = 23;

export function checkNodePriorities({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap((pkg) => (pkg.nodePriorities ? checkPriorityList(pkg) : checkWeightsHavePriorities(pkg)));
}

/** There is no default, because the gaps between the base priorities decide whether a weight moves the package. */
function checkWeightsHavePriorities({ name, nodes, checks = [] }: Package): ConfigFinding[] {
  const index = checks.findIndex(({ weight }) => weight !== undefined);
  if (index < 0) return [];
  const example = nodes.map((node, i) => `${node}: ${Math.max(1, 100 - i)}`).join(', ');
  const text = `a weight changes a node's base priority, and package ${name} has none; add nodePriorities: { ${example} } to the package`;
  return [{ path: ['packages', name, 'checks', index, 'weight'], atKey: true, text }];
}

function checkPriorityList({ name, nodes, failover, nodePriorities = {}, checks = [] }: Package): ConfigFinding[] {
  const at = (text: string, ...keys: string[]): ConfigFinding => ({
    path: ['packages', name, 'nodePriorities', ...keys],
    atKey: true,
    text,
  });
  if (failover === 'manual' || failover === 'never') {
    return [at(`with failover: ${failover}, baton never chooses a node by priority; remove one of the two keys`)];
  }
  if (checks.filter(({ weight }) => weight !== undefined).length > WEIGHTED_CHECKS_MAX) {
    return [at(`a package can have at most ${WEIGHTED_CHECKS_MAX} checks with a weight; combine some in one command`)];
  }
  const unlistedNodes = Object.keys(nodePriorities).filter((node) => !nodes.includes(node));
  if (unlistedNodes.length > 0) {
    return unlistedNodes.map((node) =>
      at(`${node} is not in the node list of package ${name}; add it to nodes, or remove its priority`, node),
    );
  }
  const missing = nodes.filter((node) => nodePriorities[node] === undefined);
  if (missing.length === 0) return [];
  return [at(`every node of package ${name} needs a priority; add one for ${missing.join(', ')}`)];
}

export function warnUnusedFailbackDelays({ packages }: Cluster): ConfigFinding[] {
  return packages
    .filter(({ failback, failbackDelayMs }) => failbackDelayMs !== undefined && failback !== 'automatic')
    .map(({ name }) => ({
      path: ['packages', name, 'failbackDelay'],
      atKey: true,
      text: 'failbackDelay has no effect, because the package does not fail back automatically; add failback: automatic, or remove the key',
      hasNoEffect: true,
    }));
}

/** A package with a leader check never fails back. Its weighted checks still need `failback: automatic` to move it. */
export function warnFailbackWithLeaderCheck({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, failback, failbackDelayMs, checks = [] }): ConfigFinding[] => {
    if (failback !== 'automatic' || !checks.some(({ leader }) => leader)) return [];
    const hasWeights = checks.some(({ weight }) => weight !== undefined);
    const keys = [...(hasWeights ? [] : ['failback']), ...(failbackDelayMs === undefined ? [] : ['failbackDelay'])];
    return keys.map((key) => ({
      path: ['packages', name, key],
      atKey: true,
      text: `${key} has no effect, because a package with a leader check never fails back: a former leader may return with stale data; remove the key`,
      hasNoEffect: true,
    }));
  });
}
