/** Checks that each probe port belongs to one package, and that the gate can guard it. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';

export function checkProbePorts(cluster: Cluster): ConfigFinding[] {
  return cluster.packages.flatMap((pkg): ConfigFinding[] => {
    const text = pkg.probePort === undefined ? null : describeProblem(cluster, pkg);
    return text === null ? [] : [{ path: ['packages', pkg.name, 'probePort'], text }];
  });
}

function describeProblem(cluster: Cluster, { name, probePort, resources }: Package): string | null {
  if (!resources.some(({ kind }) => kind === 'address')) {
    return `probePort needs a virtual IP in package ${name}; add the load balancer's frontend address as an address resource`;
  }
  const first = cluster.packages.find((other) => other.probePort === probePort)!;
  if (first.name !== name) {
    return `port ${probePort!} is already the probe port of package ${first.name}; choose another port`;
  }
  if (probePort === cluster.port || cluster.console?.listen.endsWith(`:${probePort!}`)) {
    return `baton already uses port ${probePort!} for its heartbeats or its web console; choose another port`;
  }
  return null;
}
