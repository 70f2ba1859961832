/**
 * Keeps a backup default route usable. Under baton's drop-in, a primary interface keeps its routes without a carrier. If the
 * standby interface is also down, the kernel still selects these routes, although another interface has a default route.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeNet } from '../../../base/cluster.js';
import { readFileOrNull } from '../../host-files.js';
import { listInterfacesWithDropIn } from './drop-ins.js';

/** Lists the interfaces that have an IPv4 default route in the main table. `root` is the root directory of the host. */
export function listDefaultRouteInterfaces(root = '/'): string[] {
  const routes = readFileOrNull(join(root, 'proc/net/route')) ?? '';
  return Array.from(routes.matchAll(/^(\S+)\t00000000\t/gm), ([, nic]) => nic!);
}

/** Lets the kernel skip the routes of such a primary, if the host has another way out. Throws `NodeJS.ErrnoException`. */
export function keepBackupRoutesUsable(nets: readonly Pick<NodeNet, 'primary' | 'standby'>[], root = '/'): void {
  const [covered, exits] = [listInterfacesWithDropIn(root), listDefaultRouteInterfaces(root)];
  for (const { primary, standby } of nets) {
    const hasBackup = exits.some((nic) => nic !== primary && !standby.includes(nic));
    if (!covered.includes(primary) || !hasBackup) continue;
    for (const family of ['ipv4', 'ipv6']) {
      const path = join(root, 'proc/sys/net', family, 'conf', primary, 'ignore_routes_with_linkdown');
      if (readFileOrNull(path) === '0\n') writeFileSync(path, '1');
    }
  }
}
