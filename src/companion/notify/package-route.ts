/** Finds out whether a delivery has failed only because this node is the standby of a package that supplies the route. */

import { createSocket } from 'node:dgram';
import { BlockList, isIP } from 'node:net';
import type { Package } from '../../base/cluster.js';
import { routeOfResource } from '../../config/host-commands.js';
import { parseRoute } from '../../config/values/route.js';
import type { DeliveryFailure } from './receiver.js';

/** Only a default route leads to these addresses, which RFC 5737 and RFC 3849 reserve for documentation. */
const REMOTE_ADDRESSES = ['192.0.2.1', '2001:db8::1'];

/** Returns the package among those on other nodes that would give this node a route to the receiver, if it has none. */
export async function findPackageWithRoute(
  standbyOf: readonly Package[],
  { unreachable }: DeliveryFailure,
): Promise<string | undefined> {
  if (unreachable === undefined) return undefined;
  const addresses = unreachable === 'resolver' ? REMOTE_ADDRESSES : unreachable;
  const found = standbyOf.find((pkg) => addresses.some((address) => suppliesRoute(pkg, address)));
  if (found === undefined || unreachable !== 'resolver') return found?.name;
  const supplied = addresses.filter((address) => suppliesRoute(found, address));
  return (await Promise.all(supplied.map(hasRoute))).includes(false) ? found.name : undefined;
}

function suppliesRoute({ resources }: Package, address: string): boolean {
  const family = isIP(address);
  const type = family === 6 ? 'ipv6' : 'ipv4';
  const routes = new BlockList();
  for (const resource of resources) {
    const text = routeOfResource(resource);
    const route = text === undefined ? undefined : parseRoute(text);
    const anywhere = route?.family === 6 ? '::/0' : '0.0.0.0/0';
    const destination =
      resource.kind === 'address'
        ? `${resource.address.address}/${resource.address.prefixLength}`
        : route?.destination.replace('default', anywhere);
    const [network = '', length = family === 6 ? 128 : 32] = destination?.split('/') ?? [];
    if (isIP(network) === family && Number(length) <= (family === 6 ? 128 : 32)) {
      routes.addSubnet(network, Number(length), type);
    }
  }
  return routes.check(address, type);
}

/** Connecting a UDP socket looks up the route, and sends nothing. */
function hasRoute(address: string): Promise<boolean> {
  const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
  return new Promise<boolean>((resolve) => {
    socket.once('error', () => resolve(false)).once('connect', () => resolve(true));
    socket.connect(9, address);
  }).finally(() => socket.close());
}
