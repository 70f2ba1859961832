/** Derives the reachability probes from the configuration. Every node derives the same list, in the same order. */

import type { CheckTarget, Cluster, OutsideCheck, Package, PackageResource } from '../../base/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';
import { destinationOfCheck } from '../../base/configured/check-kinds.js';
import { clientNetsByPackage } from '../../base/configured/client-nets.js';
import { pingTargetsOf } from '../../base/configured/routed.js';
import { REDACTED_PLACEHOLDER, redactUrlQuery } from '../../base/configured/secret.js';
import { formatIp, parseIp, isLinkLocal } from '../../base/ip.js';
import type { Ms } from '../../base/time.js';
import type { ServicePort } from '../io/probe-io.js';

/** A ping from one virtual IP to one target. */
export interface PingProbe {
  kind: 'ping';
  address: string;
  net: string;
  /** The target on each node. On a routed network, the nodes have different routers. */
  targets: Record<string, string | undefined>;
}

/** A check of the service that other nodes run. */
export interface CheckProbe extends OutsideCheck {
  kind: 'check';
  /** The check as messages name it. */
  shown: CheckTarget;
  /** The interval after a failed attempt. */
  retryMs: Ms;
  /** The local health check that this one repeats. While that fails too, the failure is not one of reachability. */
  control?: CheckTarget;
  /** The virtual IP and port to which the check connects, if it does. */
  listener?: ServicePort;
}

export type Probe = (PingProbe | CheckProbe) & { index: number };

export interface ProbedPackage {
  pkg: Package;
  nets: readonly string[];
  probes: readonly Probe[];
  addresses: readonly string[];
  /** The ports that the package or its checks name, on its virtual IPs. */
  ports: readonly (ServicePort & { origin: 'configured' | 'check' })[];
  /** The ports that the checks use, such as `53/udp`. */
  checkedPorts: ReadonlySet<string>;
}

type VirtualIp = Extract<PackageResource, { kind: 'address' }>;

/** A link-local virtual IP is not probed, because clients only use it as their next hop, and sockets would need its zone. */
export function isProbedIp(resource: PackageResource): resource is VirtualIp {
  return resource.kind === 'address' && !isLinkLocal(resource.address.address);
}

/** The limits of a repeated local check, which make it at least as patient as the original, and cheaper. */
const REPEATED = { everyMs: 4000, retryMs: 1000, timeoutMs: 1000, fall: 3 };
const LOOPBACK_HOST = /^(?:127(?:\.\d+){3}|0\.0\.0\.0|localhost|::1)$/;
const LOOPBACK_URL = /^(https?:\/\/)(127(?:\.\d+){3}|localhost|\[::1\])(:\d+)?(\/.*)?$/;

export const probedPackages = memoizeByObject((cluster: Cluster): readonly ProbedPackage[] => {
  let index = 0;
  return cluster.packages.flatMap((pkg) => {
    const { ping = true, checks } = pkg.reachability ?? {};
    if (!ping && checks?.length === 0 && pkg.ports === undefined) return [];
    const ips = pkg.resources.filter(isProbedIp);
    const probes = [
      ...(checks?.map((check) => configuredCheck(check, ips)) ?? repeatedLocalChecks(pkg, ips)),
      ...(ping ? ips.flatMap((ip) => pingProbes(cluster, pkg, ip)) : []),
    ];
    const nets = clientNetsByPackage(cluster)[pkg.name]!;
    const addresses = ips.map(({ address }) => address.address);
    const numbered = probes.map((probe) => ({ ...probe, index: index++ }));
    return { pkg, nets, probes: numbered, addresses, ...namedPorts(pkg, addresses) };
  });
});

/** Lists the probed virtual IPs in configuration order, with their packages, and the networks that have any. */
export const virtualIps = memoizeByObject(({ packages }: Cluster) => {
  const list = packages
    .flatMap(({ name, nodes, resources }) =>
      resources.flatMap((it) => (isProbedIp(it) ? { name, nodes, net: it.net, address: it.address.address } : [])),
    )
    .map((ip, index) => ({ ...ip, index }));
  return { list, byAddress: new Map(list.map((ip) => [ip.address, ip])), nets: new Set(list.map(({ net }) => net)) };
});

/** Returns whether baton has chosen the probe, and not the operator. */
export const isDerived = (probe: Probe): boolean => probe.kind === 'ping' || probe.control !== undefined;

const probesByAddress = memoizeByObject(({ probes }: ProbedPackage) =>
  Map.groupBy(probes, (probe) => (probe.kind === 'ping' ? probe.address : probe.listener?.address)),
);

export function pingsOf(probed: ProbedPackage, address: string): Probe[] {
  return (probesByAddress(probed).get(address) ?? []).filter(({ kind }) => kind === 'ping');
}

/** Returns the outside checks that connect to that port. */
export function checksOf(probed: ProbedPackage, { address, protocol, port }: ServicePort): Probe[] {
  return (probesByAddress(probed).get(address) ?? []).filter(
    (probe) => probe.kind === 'check' && probe.listener?.port === port && probe.listener.protocol === protocol,
  );
}

function namedPorts(pkg: Package, addresses: readonly string[]): Pick<ProbedPackage, 'ports' | 'checkedPorts'> {
  const checks = [...(pkg.checks ?? []), ...(pkg.reachability?.checks ?? [])];
  const checked = checks.flatMap(({ target }) => localPortOf(target, addresses) ?? []);
  const named = new Map<string, Omit<ProbedPackage['ports'][number], 'address'>>();
  for (const [origin, ports] of [
    ['configured', pkg.ports ?? []],
    ['check', checked],
  ] as const) {
    for (const { protocol, port } of ports) {
      if (!named.has(`${port}/${protocol}`)) named.set(`${port}/${protocol}`, { protocol, port, origin });
    }
  }
  return {
    ports: addresses.flatMap((address) => [...named.values()].map((port) => ({ address, ...port }))),
    checkedPorts: new Set(checked.map(({ protocol, port }) => `${port}/${protocol}`)),
  };
}

/** Returns the port of a check that connects to the loopback interface or to one of the package's virtual IPs. */
export function localPortOf(target: CheckTarget, addresses: readonly string[]): ServicePort | null {
  const endpoint = endpointOf(target);
  return endpoint && (LOOPBACK_HOST.test(endpoint.address) || addresses.includes(endpoint.address)) ? endpoint : null;
}

function pingProbes(cluster: Cluster, { nodes }: Package, { net, address: ip }: VirtualIp): PingProbe[] {
  const probes: PingProbe[] = [];
  for (const node of nodes) {
    // The reversal puts the shared targets first, so that each has the same position on every node.
    const targets = pingTargetsOf(cluster, node, net).filter(({ family }) => family === ip.family);
    for (const [i, { address }] of targets.reverse().entries()) {
      (probes[i] ??= { kind: 'ping', address: ip.address, net, targets: {} }).targets[node] = address;
    }
  }
  return probes;
}

function configuredCheck(check: OutsideCheck, ips: readonly VirtualIp[]): CheckProbe {
  const listener = endpointOf(check.target);
  const isOwn = ips.some(({ address }) => address.address === listener?.address);
  return {
    kind: 'check',
    ...check,
    shown: check.target,
    retryMs: check.everyMs,
    ...(listener && isOwn && { listener }),
  };
}

/** Returns the host and port to which a check connects, or null if it opens no connection. */
function endpointOf(target: CheckTarget): ServicePort | null {
  const destination = destinationOfCheck(target);
  if (destination === null) return null;
  const { host, port } = 'url' in destination ? hostAndPortOfUrl(destination.url) : destination;
  const ip = parseIp(host);
  return { address: ip ? formatIp(ip) : host, protocol: destination.protocol, port };
}

function hostAndPortOfUrl(url: string): { host: string; port: number } {
  const [, scheme, hostname = '', port] = /^(https?):\/\/(\[.*?\]|[^:/?#]*)(?::(\d+))?/.exec(url) ?? [];
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) || (scheme === 'https' ? 443 : 80) };
}

/**
 * Repeats the first local HTTP check and the first local DNS check against a virtual IP. A TCP check is never repeated,
 * because some servers ban a host that connects without logging in. A weighted check is not, because its failure must
 * only change a priority.
 */
function repeatedLocalChecks({ checks = [] }: Package, ips: readonly VirtualIp[]): CheckProbe[] {
  const probes: CheckProbe[] = [];
  for (const { target: control, weight, nodes, everyMs, timeoutMs, fall } of checks) {
    if (weight !== undefined || nodes !== undefined || probes.some((it) => it.target.kind === control.kind)) continue;
    const target = redirectToVirtualIp(control, ips);
    if (target === null) continue;
    const check: OutsideCheck = {
      target,
      everyMs: Math.max(everyMs, REPEATED.everyMs),
      timeoutMs: Math.max(timeoutMs, REPEATED.timeoutMs),
      fall: Math.max(fall, REPEATED.fall),
    };
    const shown: CheckTarget = target.kind === 'http' ? { kind: 'http', url: target.url } : target;
    probes.push({ ...configuredCheck(check, ips), shown, retryMs: REPEATED.retryMs, control });
  }
  return probes;
}

/** Returns null unless the check is an HTTP or DNS check of the loopback interface. */
function redirectToVirtualIp(target: CheckTarget, ips: readonly VirtualIp[]): CheckTarget | null {
  const ipOfFamily = (family: 4 | 6): VirtualIp['address'] | undefined =>
    (ips.find(({ address }) => address.family === family) ?? ips[0])?.address;
  if (target.kind === 'dns') {
    const ip = ipOfFamily(target.host === '::1' ? 6 : 4);
    return ip && (target.host === '::1' || target.host.startsWith('127.')) ? { ...target, host: ip.address } : null;
  }
  // A token that was meant for the loopback interface must stay there.
  if (target.kind !== 'http' || redactUrlQuery(target.url).includes(REDACTED_PLACEHOLDER)) return null;
  const [, scheme, host, port = '', path = '/'] = LOOPBACK_URL.exec(target.url) ?? [];
  const ip = ipOfFamily(host === '[::1]' ? 6 : 4);
  if (host === undefined || ip === undefined) return null;
  const url = `${scheme}${ip.family === 6 ? `[${ip.address}]` : ip.address}${port}${path}`;
  return { kind: 'http', url, host: target.host ?? host + port };
}
