/** Checks that the kernel accepts the label of each virtual IP on every interface that may hold the address. */

import type { Cluster, Package, PackageResource } from '../../base/cluster.js';
import { ADDRESS_LABEL_MAX, labelOnInterface } from '../../base/configured/address-label.js';
import type { ConfigFinding } from '../problem.js';

export function checkAddressLabels(cluster: Cluster): ConfigFinding[] {
  return cluster.packages.flatMap((pkg) =>
    pkg.resources.flatMap((resource, i): ConfigFinding[] => {
      const text = whyLabelIsUnusable(cluster, pkg, resource);
      return text === null ? [] : [{ path: ['packages', pkg.name, 'resources', i, 'label'], text }];
    }),
  );
}

function whyLabelIsUnusable(cluster: Cluster, pkg: Package, resource: PackageResource): string | null {
  if (resource.kind !== 'address' || resource.label === undefined) return null;
  if (resource.address.family === 6) return 'Linux supports labels only on IPv4 addresses; remove the label key';
  if (resource.mac !== undefined) {
    return 'a virtual IP with its own MAC address is on an interface that baton names, so it cannot have a label; remove the label key or the mac key';
  }
  for (const { name, nets } of cluster.nodes.filter(({ name }) => pkg.nodes.includes(name))) {
    const own = nets.find(({ net }) => net === resource.net);
    for (const nic of own ? [own.primary, ...own.standby] : []) {
      const label = labelOnInterface(cluster, resource.label, nic);
      if (label.length > ADDRESS_LABEL_MAX) {
        return `on interface ${nic} of ${name}, this label becomes ${label}, but Linux allows at most ${ADDRESS_LABEL_MAX} characters; shorten the part after the colon, or use a label that does not begin with an interface name`;
      }
    }
  }
  return null;
}
