/**
 * Adds a router to the simulated topology if a network is routed or a provider moves addresses. The router is on the
 * central switch of each such network, and its clients have addresses outside all subnets, so they can use only the router.
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { providerSchema, routerSchema } from '../../../drivers/scenario/scenario.js';
import type { Cluster, Package } from '../../base/cluster.js';
import { traitsOfCheck } from '../../base/configured/check-kinds.js';
import { clientNetsByPackage } from '../../base/configured/client-nets.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import { floatingAddresses, floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import type { InferredWiring, NetworkSegment } from './wiring.js';

type Topology = Scenario['topology'];

/** Returns an address with its prefix length from the ranges for benchmarks (RFC 2544, RFC 5180). `n` is at most 99. */
export function remoteAddress(family: 4 | 6, n: number): string {
  return family === 4 ? `198.19.255.${n}/32` : `2001:2::${n}/128`;
}

export function isRoutedSegment(cluster: Cluster, { nets }: NetworkSegment): boolean {
  return nets.some((net) => isRoutedNet(cluster, net));
}

/** Returns the names under which the simulator knows the package's provider addresses that are not virtual IPs. */
export function translatedAddresses(cluster: Cluster, { name, providerAddresses = [] }: Package): string[] {
  const floating = floatingAddressesOfPackage(cluster, name).map(({ prefix }) => prefix.address);
  return providerAddresses.map(({ label }) => label).filter((label) => !floating.includes(label));
}

/** Returns the packages whose virtual IPs are routed, and that neither a provider nor a load balancer directs clients to. */
function packagesUsingBgp(cluster: Cluster): Package[] {
  return cluster.packages.filter(({ name, providerAddresses, probePort }) => {
    const isRouted = floatingAddressesOfPackage(cluster, name).some(({ net }) => isRoutedNet(cluster, net));
    return isRouted && providerAddresses === undefined && probePort === undefined;
  });
}

/** Returns whether the node advertises virtual IPs. The router has a session with it only if its own address is known. */
export function runsRoutingDaemon(cluster: Cluster, node: string): boolean {
  const routed = cluster.nodes.find(({ name }) => name === node)?.nets.filter(({ net }) => isRoutedNet(cluster, net));
  const hasSession = routed?.some(({ addresses }) => addresses.length > 0) === true;
  return hasSession && packagesUsingBgp(cluster).some(({ nodes }) => nodes.includes(node));
}

/** Matches a health check that mentions BIRD, FRR or BGP, or that connects to the BGP port. */
const ROUTING_DAEMON_CHECK = /bird|frr|vtysh|bgp|"port":179\b/i;

export const BGP_CHECK_ADVICE =
  "Give the package a health check for each BGP session, such as: { command: [/bin/sh, -c, '/usr/sbin/birdc show protocols uplink4 | grep -q Established'] }";

/** Returns the packages that check the routing daemon, but only in ways that cannot ask it for its sessions. */
export function packagesBlindToBgpSessions(cluster: Cluster): Package[] {
  return packagesUsingBgp(cluster).filter(({ checks = [] }) => {
    const ofDaemon = checks.filter(({ target }) => ROUTING_DAEMON_CHECK.test(JSON.stringify(target)));
    return ofDaemon.length > 0 && ofDaemon.every(({ target }) => traitsOfCheck(target).shows === 'presence');
  });
}

/** Returns the faults that make the health checks of the node's routing daemon fail. */
export function routingDaemonCheckFaults({ packages }: Cluster, node: string): string[] {
  return packages.flatMap(({ name, checks = [] }) =>
    checks.flatMap(({ target }, i) =>
      ROUTING_DAEMON_CHECK.test(JSON.stringify(target)) ? [`service-off ${node} ${name} ${i + 1}`] : [],
    ),
  );
}

export function packagesUsingProvider({ packages }: Cluster): Package[] {
  return packages.filter(({ providerAddresses }) => providerAddresses !== undefined);
}

/**
 * Returns the addresses that clients reach through the router, each with its network. A provider address that is not a
 * virtual IP arrives on its package's client network. Routes to whole subnets are left out.
 */
export function addressesBehindRouter(cluster: Cluster): { address: string; net: string }[] {
  const provided = cluster.packages.flatMap(({ name, providerAddresses = [] }) =>
    providerAddresses.map((it) => ({ ...it, net: clientNetsByPackage(cluster)[name]?.[0] ?? cluster.nets[0]!.name })),
  );
  const floating = floatingAddresses(cluster).map(({ prefix: { address }, net }) => ({ address, net }));
  const translated = provided
    .filter(({ address, routeTable }) => routeTable === undefined && !address.includes('/'))
    .filter(({ address }) => !floating.some((one) => one.address === address));
  return [
    ...floating.filter(
      ({ address, net }) => isRoutedNet(cluster, net) || provided.some((it) => it.address === address),
    ),
    ...translated.map(({ address, net }) => ({ address, net })),
  ];
}

/** Returns the router and the nodes' routes to it. It adds the router's clients to `clients`. */
export function withRouter(
  cluster: Cluster,
  { segments }: InferredWiring,
  clients: Topology['clients'],
  assumed: string[],
): Partial<Pick<Topology, 'router' | 'provider' | 'routes'>> {
  const behind = addressesBehindRouter(cluster);
  const isPrivate = ({ nets }: NetworkSegment): boolean =>
    cluster.nets.every(({ name, heartbeat }) => !nets.includes(name) || heartbeat === 'private');
  const served = segments
    .filter((segment) => isRoutedSegment(cluster, segment) || behind.some(({ net }) => segment.nets.includes(net)))
    .sort((a, b) => Number(isPrivate(a)) - Number(isPrivate(b)));
  const router = routerSchema.parse({ ports: {} });
  const provider = packagesUsingProvider(cluster).length > 0 && { provider: providerSchema.parse({}) };
  assumed.push(...describeDelays(cluster));
  if (served.length === 0) return { ...provider };
  const routes: Topology['routes'] = {};
  for (const [i, segment] of served.entries()) {
    const { hub, nets } = segment;
    const gateway = `169.254.${i}.1`;
    router.ports[hub] = [`${gateway}/32`, 'fe80::1/64'];
    const own = cluster.nodes.flatMap(({ name, nets: mine }) =>
      mine.filter(({ net }) => nets.includes(net)).map((net) => ({ node: name, ...net })),
    );
    const stationary = own.flatMap(({ addresses }) => addresses.map(({ address }) => address));
    // Without the nodes' own addresses, the router has no next hop. The outage is then measured at the nodes.
    const isComplete = own.every(({ addresses }) => addresses.length > 0);
    const probes = [
      ...behind.flatMap(({ address, net }) => (isComplete && nets.includes(net) ? [address] : [])),
      ...(isRoutedSegment(cluster, segment) && !isPrivate(segment) ? stationary : []),
    ];
    const addresses = [remoteAddress(4, i + 10), remoteAddress(6, i + 10)];
    const name = 'client' in clients ? `remote${i + 1}` : 'client';
    if (probes.length > 0) clients[name] = { switch: hub, addresses, probes, tcp: [], stuck: false };
    const hosts = Object.values(clients).flatMap((one) => (one.switch === hub ? one.addresses : []));
    for (const address of new Set([...stationary, ...hosts.map((one) => one.split('/')[0]!)])) {
      router.routes.push(`${address} dev ${hub} metric ${i + 1}`);
    }
    for (const { node, primary } of own.filter((one, n) => own.findIndex((it) => it.node === one.node) === n)) {
      (routes[node] ??= []).push(
        `${gateway} dev ${primary}`,
        ...[gateway, 'fe80::1'].map((via) => `default via ${via} dev ${primary} metric ${i + 1} onlink`),
      );
    }
  }
  return { router, routes, ...provider };
}

function describeDelays(cluster: Cluster): string[] {
  const show = formatConfigDuration;
  const names = (packages: readonly Package[]): string => packages.map(({ name }) => name).join(', ');
  const [advertised, provided] = [names(packagesUsingBgp(cluster)), names(packagesUsingProvider(cluster))];
  const { updateDelay } = routerSchema.parse({ ports: {} });
  const { answersIn, takes } = providerSchema.parse({});
  const balanced = names(cluster.packages.filter(({ probePort }) => probePort !== undefined));
  return [
    balanced !== '' &&
      `the load balancer of ${balanced} is assumed to follow the probe port at once (add the time that its health probe needs to each outage)`,
    advertised !== '' &&
      `a routing daemon on each node is assumed to advertise the virtual IPs of ${advertised} with baton's metric, and the routers to follow a change within ${show(updateDelay)}`,
    provided !== '' &&
      `the provider of ${provided} is assumed to answer each command in about ${show(answersIn)}, and to move an address about ${show(takes)} after it has accepted the claim (add any extra time that your provider needs to each outage)`,
  ].filter((text) => text !== false);
}
