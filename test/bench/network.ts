/** The address of alpha. This file defines the benchmark networks as scenarios without steps. */

import { scenarioSchema, type Scenario } from '../../drivers/scenario/scenario.js';
import type { TimingProfileName } from './figures.js';

export const ALPHA_ADDRESS = '10.77.0.1';
export const GATEWAY = '10.77.0.254';
export const PREFIX_LENGTH = 24;

export function scenario(name: string, topology: object, cluster: object): Scenario {
  const parsed = scenarioSchema.parse({ title: `bench: ${name}`, topology, cluster, steps: [], until: '1s' });
  return { ...parsed, name };
}

/**
 * client 10.77.0.254 ── left ═══ right        spare
 *                            │  │     │  │          │
 *              10.77.0.1 eth0a  eth0b eth1a eth1b   eth9a
 *
 * The client is the gateway and the ping target. It pings every millisecond and keeps a TCP connection open. A carrier
 * change on eth9 makes the kernel delay the next carrier event of a `physical` NIC.
 */
export function switchNetwork(cards: 'plain' | 'physical', timing: TimingProfileName, mac?: 'follow'): Scenario {
  const node = (address: string) => ({ public: { primary: 'eth0', standby: ['eth1'], address } });
  return scenario(
    'local-switch',
    {
      switches: ['left', 'right', 'spare'],
      trunks: ['left-right'],
      nodes: {
        alpha: { eth0: 'left', eth1: 'right', eth9: 'spare' },
        beta: { eth0: 'left', eth1: 'right' },
      },
      clients: {
        client: {
          switch: 'left',
          addresses: [`${GATEWAY}/${PREFIX_LENGTH}`],
          probes: [ALPHA_ADDRESS],
          tcp: [ALPHA_ADDRESS],
        },
      },
      cards,
      routes: { alpha: [`default via ${GATEWAY}`] },
    },
    {
      timing,
      nets: { public: { targets: [GATEWAY], upDelay: '300ms', flapMax: 1000, ...(mac && { mac }) } },
      nodes: { alpha: node(`${ALPHA_ADDRESS}/${PREFIX_LENGTH}`), beta: node(`10.77.0.2/${PREFIX_LENGTH}`) },
    },
  );
}

/**
 * Builds enough networks to give each node `nics` NICs, with `nicsPerNet` NICs per node on each network and one switch
 * per network.
 */
export function idleNetwork(nics: number, nicsPerNet: number, nodes: number, timing: TimingProfileName): Scenario {
  const names = ['alpha', 'beta', 'gamma'].slice(0, nodes);
  const nets = Array.from({ length: nics / nicsPerNet }, (_, i) => i);
  const nicsOf = (net: number) => Array.from({ length: nicsPerNet }, (_, i) => `n${net * nicsPerNet + i}`);
  const wiring = nets.flatMap((net) => nicsOf(net).map((nic) => [nic, `s${net}`]));
  const nodeNets = (n: number) =>
    nets.map((net) => {
      const [primary, ...standby] = nicsOf(net);
      return [`net${net}`, { primary, standby, address: `10.${net >> 8}.${net & 255}.${n + 1}/24` }];
    });
  return scenario(
    'idle',
    {
      switches: nets.map((net) => `s${net}`),
      nodes: Object.fromEntries(names.map((name) => [name, Object.fromEntries(wiring)])),
    },
    {
      timing,
      nets: Object.fromEntries(nets.map((net) => [`net${net}`, {}])),
      nodes: Object.fromEntries(names.map((name, n) => [name, Object.fromEntries(nodeNets(n))])),
    },
  );
}

/** The settings that give baton and keepalived the same failure detection time. */
export interface TakeoverTiming {
  name: string;
  nodeTimeoutMs: number;
  /** The `timing` value of the configuration file. */
  cluster: string | Record<string, string>;
  /** Seconds between keepalived's advertisements. */
  keepalivedS: number;
  isKeepalivedRealTime?: true;
}

export function floatingAddresses(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `10.77.${1 + (i >> 8)}.${i & 255}`);
}

/** Returns `count` virtual IPs, of which the first half are IPv4 addresses and the others are IPv6 addresses. */
export function dualStackAddresses(count: number): string[] {
  const ipv6 = Array.from({ length: count >> 1 }, (_, i) => `fd77::1:${i.toString(16)}`);
  return [...floatingAddresses(count - ipv6.length), ...ipv6];
}

/**
 * client 10.77.0.254/16, pings every virtual IP
 *       │
 *     ┌─┴──── left ────────┐        ┌──── heart ───────┐
 *     eth0     eth0     eth0        hb0     hb0     hb0
 *     alpha    beta     gamma       alpha   beta    gamma
 *
 * `addresses` is a list of virtual IPs, or a number of IPv4 ones. The hosts have IPv6 addresses if a virtual IP needs them.
 */
export function takeoverNetwork(
  timing: TakeoverTiming,
  addresses: number | readonly string[],
  mac?: string,
  nodes = ['alpha', 'beta', 'gamma'],
): Scenario {
  const floating = typeof addresses === 'number' ? floatingAddresses(addresses) : addresses;
  const ipv6 = (address: string): string[] => (floating.some((one) => one.includes(':')) ? [address] : []);
  const resources = floating.map((address) => ({ address, net: 'public', ...(mac !== undefined && { mac }) }));
  return scenario(
    'takeover',
    {
      switches: ['left', 'heart'],
      nodes: Object.fromEntries(nodes.map((name) => [name, { eth0: 'left', hb0: 'heart' }])),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/16', ...ipv6('fd77::fe/64')], probes: floating } },
    },
    {
      timing: timing.cluster,
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] }, private1: { heartbeat: 'private' } },
      nodes: Object.fromEntries(
        nodes.map((name, n) => [
          name,
          {
            public: { primary: 'eth0', address: [`10.77.0.${n + 1}/16`, ...ipv6(`fd77::${n + 1}/64`)] },
            private1: { primary: 'hb0', address: `10.78.0.${n + 1}/24` },
          },
        ]),
      ),
      ...(nodes.length === 2 && { quorum: 'none' }),
      packages: { web: { nodes, resources } },
    },
  );
}

/**
 * Two nodes with a primary and a standby interface, a private heartbeat network and one package, all with default settings.
 * The client pings each virtual IP every millisecond. `eth9` has the same purpose as in `switchNetwork`.
 */
export function standbyNetwork(cards: 'plain' | 'physical', families: 'ipv4' | 'dual-stack'): Scenario {
  const ipv6 = (address: string): string[] => (families === 'dual-stack' ? [address] : []);
  const floating = [...floatingAddresses(1), ...ipv6('fd77::100')];
  const wiring = { eth0: 'left', eth1: 'right', hb0: 'heart' };
  const node = (n: number) => ({
    public: { primary: 'eth0', standby: ['eth1'], address: [`10.77.0.${n}/16`, ...ipv6(`fd77::${n}/64`)] },
    private1: { primary: 'hb0', address: `10.78.0.${n}/24` },
  });
  return scenario(
    'standby',
    {
      switches: ['left', 'right', 'heart', 'spare'],
      trunks: ['left-right'],
      nodes: { alpha: { ...wiring, eth9: 'spare' }, beta: wiring },
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/16`, ...ipv6('fd77::fe/64')], probes: floating } },
      cards,
    },
    {
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] }, private1: { heartbeat: 'private' } },
      nodes: { alpha: node(1), beta: node(2) },
      quorum: 'none',
      packages: {
        web: { nodes: ['alpha', 'beta'], resources: floating.map((address) => ({ address, net: 'public' })) },
      },
    },
  );
}

export interface SingleInterfaceOptions {
  hasHeartbeatLink: boolean;
  timing: TimingProfileName;
}

/** The nodes, the client and the virtual IPs of a dual-stack `standbyNetwork`, with one public interface on each node. */
export function singleInterfaceNetwork({ hasHeartbeatLink, timing }: SingleInterfaceOptions): Scenario {
  const floating = [...floatingAddresses(1), 'fd77::100'];
  const wiring = { eth0: 'left', ...(hasHeartbeatLink && { hb0: 'heart' }) };
  const node = (n: number) => ({
    public: { primary: 'eth0', address: [`10.77.0.${n}/16`, `fd77::${n}/64`] },
    ...(hasHeartbeatLink && { private1: { primary: 'hb0', address: `10.78.0.${n}/24` } }),
  });
  return scenario(
    'single-interface',
    {
      switches: Object.values(wiring),
      nodes: { alpha: wiring, beta: wiring },
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/16`, 'fd77::fe/64'], probes: floating } },
    },
    {
      timing,
      nets: {
        public: { heartbeat: 'public', targets: [GATEWAY] },
        ...(hasHeartbeatLink && { private1: { heartbeat: 'private' } }),
      },
      nodes: { alpha: node(1), beta: node(2) },
      quorum: 'none',
      packages: {
        web: { nodes: ['alpha', 'beta'], resources: floating.map((address) => ({ address, net: 'public' })) },
      },
    },
  );
}

/** The virtual IP of the only package in `scaleNetwork`. */
const SCALE_VIRTUAL_IP = '10.77.0.200';

/**
 * Builds nodes with two NICs on the public network and one on a private network. The first four nodes may run the
 * package.
 */
export function scaleNetwork(nodes: number): Scenario {
  const names = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const node = (n: number) => ({
    public: { primary: 'eth0', standby: ['eth1'], address: `10.77.0.${n + 1}/24` },
    private1: { primary: 'hb0', address: `10.78.0.${n + 1}/24` },
  });
  return scenario(
    'scale',
    {
      switches: ['left', 'heart'],
      nodes: Object.fromEntries(names.map((name) => [name, { eth0: 'left', eth1: 'left', hb0: 'heart' }])),
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/24`] } },
    },
    {
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] }, private1: { heartbeat: 'private' } },
      nodes: Object.fromEntries(names.map((name, n) => [name, node(n)])),
      packages: { web: { nodes: names.slice(0, 4), resources: [{ address: SCALE_VIRTUAL_IP, net: 'public' }] } },
      // Two nodes without an arbiter cannot form a majority once one of them fails.
      ...(nodes === 2 && { quorum: 'none' }),
    },
  );
}

/** Builds nodes with one NIC each and a client that pings `probes`. `file` holds additional configuration keys. */
export function plainNetwork(nodes: readonly string[], probes: string[], file: object): Scenario {
  const each = (of: (n: number) => object): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  return scenario(
    'plain',
    {
      switches: ['left'],
      nodes: each(() => ({ eth0: 'left' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24'], probes } },
    },
    {
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms' } },
      nodes: each((n) => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } })),
      ...file,
    },
  );
}

/**
 * Builds two nodes with one NIC each and default settings. The ping target is a router, which the client does not need.
 * `extras` holds further keys of the package.
 */
export function outageNetwork(address: string, quorum: unknown, extras: { resources?: object[] } = {}): Scenario {
  const node = (n: number) => ({ public: { primary: 'eth0', address: `10.77.0.${n}/24` } });
  const resources = [{ address, net: 'public' }, ...(extras.resources ?? [])];
  return scenario(
    'outages',
    {
      switches: ['left'],
      nodes: { alpha: { eth0: 'left' }, beta: { eth0: 'left' } },
      clients: {
        client: { switch: 'left', addresses: ['10.77.0.50/24'], probes: [address] },
        router: { switch: 'left', addresses: [`${GATEWAY}/24`] },
      },
    },
    {
      nets: { public: { heartbeat: 'public', targets: [GATEWAY] } },
      nodes: { alpha: node(1), beta: node(2) },
      quorum,
      packages: { web: { nodes: ['alpha', 'beta'], ...extras, resources } },
    },
  );
}

/** Returns the configuration of `manyPackagesNetwork`, with `count` packages. Each has an address, a check and a program. */
export function manyPackagesConfig(count: number, timing?: string): object {
  const nodes = ['alpha', 'beta', 'gamma'];
  const packages = floatingAddresses(count).map((address, i): [string, object] => [
    `p${i}`,
    {
      nodes: ['alpha', 'beta'],
      exclusive: false,
      checks: [{ file: '/bin/sh' }],
      resources: [{ address, net: 'public' }, { service: ['/bin/sleep', '86400'] }],
    },
  ]);
  return {
    ...(timing && { timing }),
    nets: { public: { heartbeat: 'public', targets: [GATEWAY] } },
    nodes: Object.fromEntries(
      nodes.map((name, n) => [name, { public: { primary: 'eth0', address: `10.77.0.${n + 1}/16` } }]),
    ),
    packages: Object.fromEntries(packages),
  };
}

/** Builds three nodes. The packages prefer alpha, and fail over to beta. */
export function manyPackagesNetwork(count: number, probes: string[] = [], timing?: string): Scenario {
  return scenario(
    'packages',
    {
      switches: ['left'],
      nodes: { alpha: { eth0: 'left' }, beta: { eth0: 'left' }, gamma: { eth0: 'left' } },
      clients: { client: { switch: 'left', addresses: [`${GATEWAY}/16`], probes } },
    },
    manyPackagesConfig(count, timing),
  );
}
