/** Injects the faults that cut off clients or probes, while every link, daemon and local health check still works. */
import { MAC_ZERO } from '../../src/core/wire/mac.js';
import type { ReachabilityFault } from '../scenario/scenario.js';
import type { Host, PacketFilter } from './host.js';
import { NUD } from './neighbours.js';
import { hostNamed } from './net-faults.js';
import type { Network } from './network.js';
import { clientAddressesOf } from './probes.js';
import type { SimulatedRouter } from './router.js';
import type { HealFault } from './wire.js';

export function injectReachabilityFault(network: Network, fault: ReachabilityFault): HealFault {
  const heal = inject(network, fault);
  network.sim.changed();
  return () => {
    heal();
    network.sim.changed();
  };
}

function inject(network: Network, fault: ReachabilityFault): HealFault {
  switch (fault.fault) {
    case 'block-service': {
      const host = hostNamed(network, fault.node);
      const addresses = new Set(network.daemons.get(fault.node)!.cluster.packages.flatMap(clientAddressesOf));
      return addFilter([host], (packet, hook) => {
        const isRequest = packet.what === 'echo' || packet.segment?.isFromServer === false;
        return hook === 'input' && isRequest && addresses.has(packet.destination);
      });
    }
    case 'block-checks':
      return addFilter(
        [hostNamed(network, fault.node)],
        ({ segment }, hook) => hook === 'output' && segment?.isFromServer === false,
      );
    case 'block-probes':
      return addFilter([...network.hosts.values()], ({ isProbe }) => isProbe === true);
    case 'ignore-announcements': {
      const { neighbours } = outsideHost(network, fault.host);
      neighbours.ignoresAnnouncements = true;
      return () => (neighbours.ignoresAnnouncements = false);
    }
    case 'static-neighbor':
      return pinNeighbour(outsideHost(network, fault.host), fault.address);
    case 'stale-route': {
      const { staleRoutes } = routerOf(network);
      staleRoutes.set(fault.address, fault.node);
      return () => staleRoutes.delete(fault.address);
    }
    case 'swap-provider-ids': {
      const { swappedNodes } = routerOf(network);
      swappedNodes.set(fault.from, fault.to).set(fault.to, fault.from);
      return () => [fault.from, fault.to].forEach((node) => swappedNodes.delete(node));
    }
  }
}

function addFilter(hosts: readonly Host[], filter: PacketFilter): HealFault {
  for (const { filters } of hosts) filters.add(filter);
  return () => hosts.forEach(({ filters }) => filters.delete(filter));
}

/** Makes the host's present entry permanent. Without one, it gets the all-zero MAC, which no host has. */
function pinNeighbour({ name, routes, neighbours }: Host, address: string): HealFault {
  const nic = routes.lookup(address)?.nic.name;
  if (nic === undefined) throw new Error(`${name} has no route to ${address}`);
  neighbours.set(nic, address, neighbours.of(nic, address)?.mac ?? MAC_ZERO, NUD.permanent);
  return () => neighbours.delete(nic, address);
}

function outsideHost(network: Network, name: string): Host {
  return (network.clients.get(name) ?? routerOf(network)).host;
}

function routerOf({ router }: Network): SimulatedRouter {
  if (router === null) throw new Error('the topology has no router');
  return router;
}
