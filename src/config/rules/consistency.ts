/**
 * Checks that the sections of a syntactically valid configuration are consistent with each other. Each rule is one
 * function.
 */

import type { Cluster, ClusterNode, NodeNet, Package, IpPrefix, PingTarget } from '../../base/cluster.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { isLinkLocal, withZone } from '../../base/ip.js';
import { leaseMs } from '../../base/lease-duration.js';
import { createUnknownNameDescriber, type ConfigKeyPath, type ConfigFinding } from '../problem.js';
import { prefixContains, isHostPrefix, firstPrefixPerSubnet, whyNotHostAddressInSubnets } from '../values/address.js';
import { formatConfigDuration } from '../values/duration.js';
import { checkArbiterOnFloatingAddress } from './arbiter-hosts.js';
import { checkHealthCheckNodes } from './check-rules.js';
import { checkCopyJobs } from './copy-rules.js';
import { checkDrainSettings } from './drain-rules.js';
import { checkFenceAgents } from './fence-parameters.js';
import { checkHooks } from './hook-rules.js';
import { checkAddressLabels } from './label-rules.js';
import { checkFloatingMacs } from './macs.js';
import { checkPackageConstraints, indexPackages } from './package-constraints.js';
import { checkNodePriorities } from './priority-rules.js';
import { checkProbePorts } from './probe-port-rules.js';
import { checkPackagePrograms } from './program-rules.js';
import { checkProviderAddresses } from './provider-rules.js';
import { checkRoutedNets } from './routed-rules.js';
import { whySerialTooSlow } from './serial-line.js';
import { checkStorageSettings } from './storage-rules.js';

const showPrefix = ({ address, prefixLength }: IpPrefix): string => `${address}/${prefixLength}`;

function checkNotEmpty(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  if (cluster.nets.length === 0) {
    found.push({ path: ['nets'], text: 'no network is defined; add at least one, such as { public: {} }' });
  }
  if (cluster.nodes.length === 0) found.push({ path: ['nodes'], text: 'no node is defined; add at least one' });
  return found;
}

/** Checks that each NIC is either the primary of one network or a standby for one or more networks. */
function checkNodeNics(node: ClusterNode): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  const seen = new Map<string, { as: string; net: string; standsBy: boolean }>();
  const claim = (nic: string, path: ConfigKeyPath, as: string, net: string, standsBy: boolean): void => {
    const before = seen.get(nic);
    if (before === undefined) {
      seen.set(nic, { as, net, standsBy });
    } else if (!before.standsBy || !standsBy || before.net === net) {
      found.push({
        path,
        text: `${nic} is already ${before.as} on ${node.name}; list each interface only once, unless it is a standby that several networks share`,
      });
    }
  };
  for (const { net, primary, standby } of node.nets) {
    const at: ConfigKeyPath = ['nodes', node.name, net];
    claim(primary, [...at, 'primary'], `the primary interface of network ${net}`, net, false);
    for (const [i, nic] of standby.entries()) {
      if (nic === primary) {
        found.push({
          path: [...at, 'standby', i],
          text: `${nic} is the primary interface and cannot also be its standby; choose another interface`,
        });
      } else {
        claim(nic, [...at, 'standby', i], `a standby interface of network ${net}`, net, true);
      }
    }
  }
  if (node.nets.length === 0) {
    found.push({
      path: ['nodes', node.name],
      atKey: true,
      text: `node ${node.name} is not on any network; add at least one network with its primary interface`,
    });
  }
  return found;
}

/**
 * The network settings that NIC monitoring applies to a NIC as a whole. Networks that share a NIC must therefore have
 * equal values for them.
 */
const PER_NIC_SETTINGS = ['failureDetection', 'upDelayMs', 'flapMax', 'flapWindowMs', 'quality', 'bondPorts'] as const;
const CONFIG_KEYS = {
  bondPorts: 'bondPorts',
  failureDetection: 'failureDetection',
  upDelayMs: 'upDelay',
  flapMax: 'flapMax',
  flapWindowMs: 'flapWindow',
  quality: 'quality',
};

/**
 * Checks the networks that share a standby NIC. That NIC must be on the same layer 2 segment as the primary NICs of
 * both, so the two networks are in effect bridged.
 */
function checkSharedStandbys(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  const reported = new Set<string>();
  for (const node of cluster.nodes) {
    for (const [i, nodeNet] of node.nets.entries()) {
      for (const other of node.nets.slice(i + 1)) {
        const at = other.standby.findIndex((nic) => nodeNet.standby.includes(nic));
        if (at < 0 || reported.has(`${nodeNet.net} ${other.net}`)) continue;
        reported.add(`${nodeNet.net} ${other.net}`);
        const path: ConfigKeyPath = ['nodes', node.name, other.net, 'standby', at];
        found.push(
          ...checkSharedSettings(cluster, `${other.standby[at]!} of ${node.name}`, [nodeNet.net, other.net], path),
        );
      }
    }
  }
  return found;
}

function checkSharedSettings(
  cluster: Cluster,
  nic: string,
  names: readonly [string, string],
  path: ConfigKeyPath,
): ConfigFinding[] {
  const [first, second] = names.map((name) => cluster.nets.find((net) => net.name === name));
  if (!first || !second) return [];
  const found: ConfigFinding[] = PER_NIC_SETTINGS.filter(
    (key) => JSON.stringify(first[key]) !== JSON.stringify(second[key]),
  ).map((key) => ({
    path,
    text: `${nic} is a standby for the networks ${first.name} and ${second.name}, which have different values for ${CONFIG_KEYS[key]}; use the same value in both`,
  }));
  const following = [first, second].find((net) => net.mac === 'follow');
  if (following) {
    found.push({
      path,
      text: `${nic} is a standby for the networks ${first.name} and ${second.name}, but the setting mac: follow on network ${following.name} needs a standby that is not shared; remove mac: follow, or give each network its own standby`,
    });
  }
  return found;
}

/** Checks that every address is valid for a host and appears only once in the file, or on its network if it is link-local. */
function addresses(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  const seen = new Map<string, string>();
  const claim = (prefix: IpPrefix, net: string, path: ConfigKeyPath, as: string, others: IpPrefix[] = []): void => {
    const id = withZone(prefix.address, net);
    const before = seen.get(id);
    if (before !== undefined) {
      found.push({ path, text: `${prefix.address} is already ${before}; each address can be used only once` });
    } else {
      seen.set(id, as);
    }
    const unfit = whyNotHostAddressInSubnets(prefix, others);
    if (unfit !== null) found.push({ path, text: `${unfit}; use an ordinary unicast host address` });
  };
  for (const node of cluster.nodes) {
    for (const { net, addresses: own } of node.nets) {
      for (const [i, prefix] of own.entries()) {
        const path = ['nodes', node.name, net, 'address', i];
        claim(prefix, net, path, `the address of node ${node.name} on network ${net}`);
        if (isLinkLocal(prefix.address)) {
          found.push({
            path,
            text: `${showPrefix(prefix)} is a link-local address; use an ordinary unicast host address`,
          });
        }
      }
    }
  }
  const subnets = new Map<string, IpPrefix[]>();
  for (const [name, i, resource] of addressResources(cluster)) {
    const path: ConfigKeyPath = ['packages', name, 'resources', i, 'address'];
    const { address, net } = resource;
    const key = `${net} ${address.family}`;
    const others = subnets.getOrInsertComputed(key, () =>
      firstPrefixPerSubnet(prefixesOn(cluster, net, address.family)),
    );
    claim(address, net, path, `a virtual IP of package ${name}`, others);
  }
  for (const { net, at, targets: listed } of pingTargetLists(cluster)) {
    for (const [i, target] of listed.entries()) {
      const before = seen.get(withZone(target.address, net));
      const path: ConfigKeyPath = [...at, i];
      if (before !== undefined) {
        found.push({
          path,
          text: `${target.address} is ${before}; a ping target must be a machine outside the cluster, such as the router`,
        });
      }
      if (listed.findIndex((other) => other.address === target.address) < i) {
        found.push({ path, text: `${target.address} is listed twice; remove one entry` });
      }
    }
  }
  return found;
}

/** Returns each list of ping targets in the file, with its network and its position. */
function pingTargetLists({ nets, nodes }: Cluster): { net: string; at: ConfigKeyPath; targets: PingTarget[] }[] {
  return [
    ...nets.map((net) => ({ net: net.name, at: ['nets', net.name, 'targets'], targets: net.targets })),
    ...nodes.flatMap((node) =>
      node.nets.map((own) => ({
        net: own.net,
        at: ['nodes', node.name, own.net, 'targets'],
        targets: own.targets ?? [],
      })),
    ),
  ];
}

function* addressResources(cluster: Cluster) {
  for (const { name, resources } of cluster.packages) {
    for (const [i, resource] of resources.entries()) {
      if (resource.kind === 'address') yield [name, i, resource] as const;
    }
  }
}

/** Checks that the interface on which a link-local virtual IP appears always tells which network it belongs to. */
function linkLocalAddresses(cluster: Cluster): ConfigFinding[] {
  const all = [...addressResources(cluster)].filter(([, , { address }]) => isLinkLocal(address.address));
  const shareStandby = (first: string, second: string): boolean =>
    cluster.nodes.some(({ nets }) => {
      const standbys = nets.flatMap(({ net, standby }) => (net === first || net === second ? standby : []));
      return new Set(standbys).size < standbys.length;
    });
  return all.flatMap(([name, i, resource], position): ConfigFinding[] => {
    const path = ['packages', name, 'resources', i, 'address'];
    const { net } = resource;
    const { address } = resource.address;
    if (isRoutedNet(cluster, net)) {
      return [
        {
          path,
          text: `${address} is link-local, so it cannot move on the routed network ${net}; use a routable address`,
        },
      ];
    }
    const twin = all.slice(0, position).find(([, , it]) => it.address.address === address && shareStandby(it.net, net));
    if (twin === undefined) return [];
    const text = `${address} is also on network ${twin[2].net}, which shares a standby with ${net}; use another address, or give each network its own standby`;
    return [{ path, text }];
  });
}

/**
 * Checks that each ping target is on-link, because a target behind a router proves nothing about the link. On a routed
 * network, the path through the router is what a node has to test.
 */
function targets(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  for (const { net, at, targets: listed } of pingTargetLists(cluster)) {
    for (const [i, target] of listed.entries()) {
      if (isLinkLocal(target.address)) continue;
      const path: ConfigKeyPath = [...at, i];
      const alone = { ...target, prefixLength: target.family === 4 ? 32 : 128 };
      const unfit = whyNotHostAddressInSubnets(alone, prefixesOn(cluster, net, target.family));
      if (unfit !== null) {
        found.push({ path, text: `${unfit}; use the address of another machine on the network, such as the router` });
      }
      if (at[0] === 'nodes' || isRoutedNet(cluster, net)) continue;
      for (const { name, nets } of cluster.nodes) {
        // Skip /32 and /128 addresses, because for them only the host's routes show what is on-link.
        const prefixes = prefixesOf(nets, net, target.family).filter((one) => !isHostPrefix(one));
        if (prefixes.length === 0 || prefixes.some((prefix) => prefixContains(prefix, target.address))) continue;
        const have = prefixes.map(showPrefix).join(', ');
        found.push({
          path,
          text: `the ping target ${target.address} is outside the subnet of node ${name} (${have}); choose a target in that subnet`,
        });
        break;
      }
    }
  }
  return found;
}

function prefixesOn({ nodes }: Cluster, net: string, family: 4 | 6): IpPrefix[] {
  return nodes.flatMap(({ nets }) => prefixesOf(nets, net, family));
}

function prefixesOf(nets: readonly NodeNet[], net: string, family: 4 | 6): IpPrefix[] {
  return nets.filter((it) => it.net === net).flatMap((it) => it.addresses.filter((prefix) => prefix.family === family));
}

function quorum(cluster: Cluster): ConfigFinding[] {
  const hasArbiter = typeof cluster.quorum === 'object' && cluster.quorum.arbiter !== undefined;
  if (cluster.nodes.length !== 2 || cluster.packages.length === 0 || hasArbiter || cluster.quorum === 'none') return [];
  return [
    {
      path: cluster.quorum === undefined ? ['packages'] : ['quorum'],
      atKey: true,
      text: `a two-node cluster with packages needs an arbiter (tie-breaker), because neither node has a majority alone; run "baton join ${cluster.nodes[0]!.name} --tie-breaker" on a third host, add quorum: { arbiter: ... }, or set quorum: none to accept split brain when the nodes lose contact`,
    },
  ];
}

/**
 * Checks that `quorum: none` is used with at most two nodes. With three or more, a majority can decide which node
 * serves.
 */
function checkQuorumNone(cluster: Cluster): ConfigFinding[] {
  if (cluster.quorum !== 'none' || cluster.nodes.length <= 2 || cluster.packages.length === 0) return [];
  const count = cluster.nodes.length;
  return [
    {
      path: ['quorum'],
      text: `quorum: none is allowed for at most two nodes, and this cluster has ${count}; remove it to use a majority of the nodes, or configure an arbiter`,
    },
  ];
}

/**
 * The minimum safety margin if the configuration has `fence: lifetime`, with which virtual IPs expire through their
 * address lifetimes. The kernel removes expired addresses at whole seconds, up to one second late.
 */
const LIFETIME_MARGIN_MIN_MS = 1100;

function checkLifetimeFence(cluster: Cluster): ConfigFinding[] {
  if (cluster.fence !== 'lifetime') return [];
  const { marginMs, nodeTimeoutMs, heartbeatMs } = cluster.timing;
  const path: ConfigKeyPath = ['fence'];
  if (marginMs < LIFETIME_MARGIN_MIN_MS) {
    const text = `fence: lifetime needs a timing margin of at least 1.1s, because the kernel can remove an expired address a second late, but margin is ${formatConfigDuration(marginMs)}; set timing: { margin: 1100ms, nodeTimeout: 3s } or longer`;
    return [{ path, text }];
  }
  const longestMs = leaseMs(cluster.timing);
  if (longestMs >= 1000 + 2 * heartbeatMs) return [];
  return [
    {
      path,
      text: `fence: lifetime needs a lease of at least one second plus two heartbeats (${formatConfigDuration(1000 + 2 * heartbeatMs)}), but nodeTimeout ${formatConfigDuration(nodeTimeoutMs)} and margin ${formatConfigDuration(marginMs)} give a lease of ${formatConfigDuration(Math.floor(longestMs))}; increase nodeTimeout`,
    },
  ];
}

type NameCheck = (name: string, path: ConfigKeyPath) => ConfigFinding[];

function createNameCheck(what: string, names: readonly string[]): NameCheck {
  const known = new Set(names);
  const describeUnknown = createUnknownNameDescriber();
  return (name, path) => (known.has(name) ? [] : [{ path, text: describeUnknown(what, name, names) }]);
}

function checkDuplicates(names: readonly string[], path: ConfigKeyPath): ConfigFinding[] {
  return names.flatMap((name, i) =>
    names.indexOf(name) < i ? [{ path: [...path, i], text: `${name} is listed twice; remove one entry` }] : [],
  );
}

function packages(cluster: Cluster): ConfigFinding[] {
  const all = indexPackages(cluster.packages);
  const checkNode = createNameCheck(
    'node',
    cluster.nodes.map(({ name }) => name),
  );
  const checkNet = createNameCheck(
    'network',
    cluster.nets.map(({ name }) => name),
  );
  const checkPackage = createNameCheck('package', [...all.keys()]);
  return cluster.packages.flatMap((candidate) => {
    const at: ConfigKeyPath = ['packages', candidate.name];
    return [
      ...checkDuplicates(candidate.nodes, [...at, 'nodes']),
      ...candidate.nodes.flatMap((node, i) => checkNode(node, [...at, 'nodes', i])),
      ...(['dependsOn', 'excludes'] as const).flatMap((key) =>
        candidate[key].flatMap((other, i) =>
          other === candidate.name
            ? [{ path: [...at, key, i], text: `package ${other} cannot list itself in ${key}; remove the entry` }]
            : checkPackage(other, [...at, key, i]),
        ),
      ),
      ...checkPackageConstraints(candidate, cluster, all, at),
      ...resourceNets(candidate, cluster, checkNet, at),
    ];
  });
}

function resourceNets(candidate: Package, cluster: Cluster, checkNet: NameCheck, at: ConfigKeyPath): ConfigFinding[] {
  return candidate.resources.flatMap((resource, i) => {
    if (resource.kind !== 'address') return [];
    const path: ConfigKeyPath = [...at, 'resources', i, 'net'];
    if (resource.net === '') {
      return [
        {
          path,
          text: `baton cannot tell the network of this virtual IP; add the net key, such as net: ${cluster.nets[0]?.name}`,
        },
      ];
    }
    const unknown = checkNet(resource.net, path);
    if (unknown.length > 0) return unknown;
    const without = cluster.nodes.find(
      ({ name, nets: has }) => !has.some(({ net }) => net === resource.net) && candidate.nodes.includes(name),
    );
    if (!without) return [];
    return [
      {
        path,
        text: `node ${without.name} is listed for package ${candidate.name} but has no interface on network ${resource.net}; add an interface, or remove the node from the package`,
      },
    ];
  });
}

function checkSerialSpeed(cluster: Cluster, { name, serial }: ClusterNode): ConfigFinding[] {
  const text = leaseMs(cluster.timing) > 0 ? whySerialTooSlow(cluster, serial!.baud) : null;
  return text === null ? [] : [{ path: ['nodes', name, 'serial'], text }];
}

function serialLines(cluster: Cluster): ConfigFinding[] {
  const withLine = cluster.nodes.filter(({ serial }) => serial);
  if (withLine.length === 0) return [];
  if (cluster.nodes.length !== 2) {
    return withLine.map(({ name }) => ({
      path: ['nodes', name, 'serial'],
      atKey: true,
      text: `a serial line can be used only in a two-node cluster, and this cluster has ${cluster.nodes.length}; remove serial`,
    }));
  }
  const [first, second] = cluster.nodes;
  const baud = { first: first?.serial?.baud, second: second?.serial?.baud };
  if (baud.first !== undefined && baud.second !== undefined && baud.first !== baud.second) {
    return [
      {
        path: ['nodes', second!.name, 'serial', 'baud'],
        text: `the serial line is set to ${baud.second} baud on ${second!.name} but ${baud.first} baud on ${first!.name}; use the same speed on both nodes`,
      },
    ];
  }
  const missing = cluster.nodes.find(({ serial }) => !serial);
  return missing
    ? [
        {
          path: ['nodes', missing.name],
          atKey: true,
          text: `node ${missing.name} has no serial line, but the other node has one; set serial on both nodes or on neither`,
        },
      ]
    : checkSerialSpeed(cluster, first!);
}

function switches(cluster: Cluster): ConfigFinding[] {
  const nics = cluster.nodes.flatMap((node) =>
    node.nets.flatMap(({ primary, standby }) => [primary, ...standby].map((nic) => `${node.name}.${nic}`)),
  );
  const seen = new Map<string, string>();
  const checkNic = createNameCheck('interface', nics);
  return Object.entries(cluster.switches ?? {}).flatMap(([name, ports]) =>
    ports.flatMap((port, i): ConfigFinding[] => {
      const path: ConfigKeyPath = ['switches', name, i];
      const before = seen.get(port);
      seen.set(port, before ?? name);
      if (before !== undefined) {
        return [
          {
            path,
            text: `${port} is already listed under switch ${before}; an interface can be connected to only one switch`,
          },
        ];
      }
      return checkNic(port, path);
    }),
  );
}

/** Returns all inconsistencies in the configuration. */
export function findInconsistencies(cluster: Cluster): ConfigFinding[] {
  return [
    ...checkNotEmpty(cluster),
    ...cluster.nodes.flatMap(checkNodeNics),
    ...checkSharedStandbys(cluster),
    ...addresses(cluster),
    ...linkLocalAddresses(cluster),
    ...checkFloatingMacs(cluster),
    ...checkAddressLabels(cluster),
    ...checkHealthCheckNodes(cluster),
    ...targets(cluster),
    ...checkRoutedNets(cluster),
    ...quorum(cluster),
    ...checkQuorumNone(cluster),
    ...checkArbiterOnFloatingAddress(cluster),
    ...checkLifetimeFence(cluster),
    ...packages(cluster),
    ...checkPackagePrograms(cluster),
    ...checkStorageSettings(cluster),
    ...checkCopyJobs(cluster),
    ...checkDrainSettings(cluster),
    ...checkProbePorts(cluster),
    ...checkHooks(cluster),
    ...checkProviderAddresses(cluster),
    ...checkNodePriorities(cluster),
    ...serialLines(cluster),
    ...checkFenceAgents(cluster),
    ...switches(cluster),
  ];
}
