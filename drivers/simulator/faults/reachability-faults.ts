/** Injects the faults that cut off clients or probes, while every link, daemon and local health check still works. */

import { MAC_ZERO } from '../../../src/core/wire/mac.js';
import type { ReachabilityFault } from '../../scenario/scenario.js';
import type { Client } from '../clients/client.js';
import { clientAddressesOf } from '../clients/service-ports.js';
import type { Timer } from '../clock.js';
import type { Host, PacketFilter } from '../host/host.js';
import { NUD } from '../kernel/neighbours.js';
import type { Network } from '../network/network.js';
import type { SimulatedRouter } from '../network/router.js';
import type { HealFault, Packet } from '../wire.js';
import { hostNamed } from './net-faults.js';

const FLOOD_EVERY_MS = 50;

export function injectReachabilityFault(network: Network, fault: ReachabilityFault): HealFault {
  const heal = inject(network, fault);
  network.sim.changed();
  return () => {
    heal();
    network.sim.changed();
  };
}

function addPort(ports: Set<number>, port: number): HealFault {
  ports.add(port);
  return () => ports.delete(port);
}

function repeat({ sim }: Network, everyMs: number, act: () => void): HealFault {
  let timer: Timer;
  const next = (): void => {
    act();
    timer = sim.clock.after(everyMs, next);
  };
  next();
  return () => (timer.cancelled = true);
}

function inject(network: Network, fault: ReachabilityFault): HealFault {
  switch (fault.fault) {
    case 'block-service': {
      const host = hostNamed(network, fault.node);
      const addresses = packageAddressesOn(network, fault.node);
      return addFilter([host], (packet, hook) => {
        const isRequest = packet.what === 'echo' || packet.segment?.isFromServer === false;
        return hook === 'input' && isRequest && addresses.has(packet.destination);
      });
    }
    case 'block-port':
      return dropRequests(
        hostNamed(network, fault.node),
        ({ check, destination }) => check?.port === fault.port && (fault.address ?? destination) === destination,
      );
    case 'unbind-service': {
      const { services } = hostNamed(network, fault.node);
      services.isUnbound = true;
      return () => (services.isUnbound = false);
    }
    case 'unbind-port':
      return addPort(hostNamed(network, fault.node).services.unboundPorts, fault.port);
    case 'mute-port':
      return addPort(hostNamed(network, fault.node).services.mutePorts, fault.port);
    case 'forward-port':
      return addPort(hostNamed(network, fault.node).services.forwardedPorts, fault.port);
    case 'use-port': {
      const { ports } = clientNamed(network, fault.client);
      const { address, protocol, port, everyMs } = fault;
      return repeat(network, Math.max(1, everyMs), () => ports.requestOnce({ address, protocol, port }));
    }
    case 'block-pings': {
      const addresses = packageAddressesOn(network, fault.node);
      return addFilter(
        [hostNamed(network, fault.node)],
        ({ what, destination }, hook) => hook === 'input' && what === 'echo-answer' && addresses.has(destination),
      );
    }
    case 'deny-health-url': {
      const { services } = hostNamed(network, fault.node);
      services.deniesHealthUrl = true;
      return () => (services.deniesHealthUrl = false);
    }
    case 'ban-client': {
      const { host } = clientNamed(network, fault.client);
      return dropRequests(hostNamed(network, fault.node), ({ source }) => host.owns(source));
    }
    case 'syn-flood': {
      const { ports } = clientNamed(network, fault.client);
      return repeat(network, FLOOD_EVERY_MS, () => ports.openHalfway(fault.address));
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

function packageAddressesOn({ daemons }: Network, node: string): ReadonlySet<string> {
  return new Set(daemons.get(node)!.cluster.packages.flatMap(clientAddressesOf));
}

function clientNamed({ clients }: Network, name: string): Client {
  const client = clients.get(name);
  if (!client) throw new Error(`the topology has no client "${name}"`);
  return client;
}

function dropRequests(host: Host, matches: (packet: Packet) => boolean): HealFault {
  return addFilter(
    [host],
    (packet, hook) => hook === 'input' && packet.segment?.isFromServer === false && matches(packet),
  );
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
