/**
 * Resets the IPv6 connections that programs on this node had to a virtual IP before the node took it over. A tickle does
 * not reliably end them, because such a socket may send its answer along its cached route to the old node.
 */

import { remoteAddressOf, type ConnectionKey } from '../../../drivers/linux/connections/connection-key.js';
import { flowKey } from '../../../drivers/linux/netlink/conntrack.js';
import { destroyTcpConnections, listTcpConnections } from '../../../drivers/linux/netlink/sock-diag.js';
import type { Node } from '../../core/node.js';
import { resetPackages } from './reset-conditions.js';

/** `keys` are the connections as the old node has listed them. Rejects with a `NetlinkError`. */
export async function resetOwnIpv6Clients({ cluster, state }: Node, keys: readonly ConnectionKey[]): Promise<void> {
  const clients = new Set(keys.map(remoteAddressOf));
  const own = Object.values(state.host)
    .flatMap(({ addresses }) => addresses.filter(({ family, local }) => family === 6 && clients.has(local)))
    .map(({ local }) => local);
  if (own.length === 0) return;
  const virtual = new Set([...resetPackages(cluster).values()].flatMap(({ addresses }) => addresses));
  const listed = new Set(keys);
  const sockets = await listTcpConnections(own.filter((address) => !virtual.has(address)));
  await destroyTcpConnections(
    sockets.filter(({ localAddress, localPort, remoteAddress, remotePort }) =>
      listed.has(
        flowKey({
          localAddress: remoteAddress,
          localPort: remotePort,
          remoteAddress: localAddress,
          remotePort: localPort,
        }),
      ),
    ),
  );
}
