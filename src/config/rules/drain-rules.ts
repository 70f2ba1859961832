/** Checks that a package with `drain` is one whose connections can stay on the old node during a planned move. */

import type { Cluster, Package } from '../../base/cluster.js';
import { isLinkLocal } from '../../base/ip.js';
import type { ConfigFinding } from '../problem.js';

export function checkDrainSettings({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, drainMs, onDrain, exclusive, resources }): ConfigFinding[] => {
    const at = (key: string, text: string): ConfigFinding[] => [{ path: ['packages', name, key], atKey: true, text }];
    if (drainMs === undefined) {
      return onDrain
        ? at('onDrain', 'onDrain runs only when a drain begins; add the drain key, such as drain: 30s')
        : [];
    }
    if (exclusive) {
      return at(
        'drain',
        `package ${name} is exclusive, so it cannot be drained, because both nodes serve clients during a drain; remove the drain key`,
      );
    }
    if (resources.some(({ kind }) => kind === 'address')) return [];
    return at('drain', `drain applies only to virtual IPs, and package ${name} has none; remove the key`);
  });
}

/** Warns about settings with which a planned move falls back to stopping the package before starting it elsewhere. */
export function warnUnusableDrains(cluster: Cluster): ConfigFinding[] {
  return cluster.packages.flatMap((pkg): ConfigFinding[] => {
    const reason = pkg.drainMs === undefined ? null : whyDrainIsUnusable(cluster, pkg);
    if (reason === null) return [];
    const text = `drain has no effect, because ${reason}`;
    return [{ path: ['packages', pkg.name, 'drain'], atKey: true, text, hasNoEffect: true }];
  });
}

function whyDrainIsUnusable(
  { fence, nets, packages }: Cluster,
  { name, resources, dependsOn, answers }: Package,
): string | null {
  if (fence !== 'gate') return `it needs the nftables rules of fence: gate, and this cluster has fence: ${fence}`;
  const unrelayed = nets.find(
    (net) => net.relay === false && resources.some((it) => it.kind === 'address' && it.net === net.name),
  );
  if (unrelayed !== undefined) {
    return `the nodes must forward packets to each other during a drain, and network ${unrelayed.name} has relay: false, so a planned move ends the open connections; remove one of the two keys`;
  }
  if (resources.some((resource) => resource.kind === 'address' && resource.mac !== undefined)) {
    return `a virtual IP of package ${name} has its own MAC address, which only one node can use at a time; remove the mac key or the drain key`;
  }
  if (resources.every((resource) => resource.kind !== 'address' || isLinkLocal(resource.address.address))) {
    return `package ${name} has only link-local virtual IPs, which cannot be relayed; remove the drain key`;
  }
  if (answers === 'in-order') {
    return 'the virtual IPs can only be relayed together, and answers: in-order starts them one by one; remove one of the two keys';
  }
  const dependent = packages.find((other) => other.dependsOn.includes(name));
  const [upper, lower] = dependent ? [dependent.name, name] : [name, dependsOn[0]];
  if (lower === undefined) return null;
  return `package ${upper} depends on package ${lower}, so they stop before they move; merge them into one package, or remove the drain key`;
}
