/** The warnings of `check`: settings that are valid, but probably do not do what was meant. */
import { contains, isSingle, oneOfEach, subnetOf } from './address.js';
import type { Cluster, Net, Prefix } from './cluster.js';
import { mortalArbiter } from './etcd-hosts.js';
import { followingMacs, silentMacs } from './macs.js';
import type { Finding } from './problem.js';
import { storageDoubts } from './storage-rules.js';

function nicsOf(cluster: Cluster, net: Net): string[] {
  return cluster.nodes.flatMap((node) =>
    node.nets
      .filter((it) => it.net === net.name)
      .flatMap(({ primary, standby }) => [primary, ...standby].map((nic) => `${node.name}/${nic}`)),
  );
}

/** Nets on which a NIC that falls silent could never be proven broken. */
function unprovable(cluster: Cluster, net: Net): Finding[] {
  if (net.targets.length > 0) return [];
  const path = ['nets', net.name];
  const nodes = cluster.nodes.filter((node) => node.nets.some((it) => it.net === net.name));
  const nics = nicsOf(cluster, net);
  const cure = 'give it targets, such as targets: [the router]';
  if (nodes.length === 0) return [{ path, atKey: true, text: 'no node has a NIC on this net' }];
  if (nodes.length === 1) {
    return [
      {
        path,
        atKey: true,
        text: `one node and no target: only a lost carrier can be proven here, never a silent NIC; ${cure}`,
      },
    ];
  }
  // Without a standby there is nowhere to switch to: two private NICs on one cable are as they should be.
  const standbys = nodes.some((node) => node.nets.some((it) => it.net === net.name && it.standby.length > 0));
  if (nics.length === 2 && (standbys || net.heartbeat !== 'private')) {
    return [
      {
        path,
        atKey: true,
        text: `two NICs in the whole net (${nics.join(', ')}) and no target: when they stop hearing each other nothing can be proven; ${cure}`,
      },
    ];
  }
  return [];
}

function heartbeats(cluster: Cluster): Finding[] {
  if (cluster.nodes.length < 2) return [];
  const carrying = cluster.nets.filter((net) => net.heartbeat !== undefined);
  if (carrying.length === 0) {
    if (cluster.packages.length === 0) return [];
    return [
      { path: ['nets'], atKey: true, text: 'packages, but no net carries heartbeats; give one heartbeat: private' },
    ];
  }
  return carrying.flatMap((net) =>
    cluster.nodes.flatMap((node): Finding[] => {
      const mine = node.nets.find((it) => it.net === net.name);
      if (!mine)
        return [
          { path: ['nodes', node.name], atKey: true, text: `no NIC on net ${net.name}, which carries heartbeats` },
        ];
      if (mine.addresses.length > 0) return [];
      return [
        {
          path: ['nodes', node.name, net.name],
          text: `no address on net ${net.name}, which carries heartbeats to addresses`,
        },
      ];
    }),
  );
}

/**
 * Pairs of nodes between which heartbeats have no way. Each node is reported once, with the first such node before it in the
 * file.
 */
function parted(cluster: Cluster, { name: net, heartbeat }: Net): Finding[] {
  if (heartbeat === undefined) return [];
  const ends = cluster.nodes.flatMap(({ name, nets }) => {
    const addresses = nets.find((it) => it.net === net)?.addresses ?? [];
    return addresses.length === 0 ? [] : [{ name, addresses }];
  });
  const subnets = new Map(ends.flatMap(({ addresses }) => addresses.map((one) => [one, subnetOf(one)])));
  return ends.flatMap(({ name, addresses }, i): Finding[] => {
    const path = ['nodes', name, net, 'address'];
    for (const other of ends.slice(0, i)) {
      const pair = pairOf(addresses, other.addresses);
      if (pair === null) {
        const [here, there] = [addresses, other.addresses].map(([first]) => `IPv${first!.family}`);
        const text = `only ${here} here, only ${there} at ${other.name}: no heartbeats between the two over net ${net}`;
        return [{ path, text }];
      }
      const [own, its] = pair;
      if (subnets.get(own) === subnets.get(its)) continue;
      if (contains(own, its.address) && contains(its, own.address)) continue;
      const [from, to] = pair.map(({ address, prefixLength }) => `${address}/${prefixLength}`);
      const text = `heartbeats over net ${net} go between ${from} and ${to} of ${other.name}, which are not in one prefix`;
      return [{ path, text }];
    }
    return [];
  });
}

/** Between which addresses heartbeats go: the first of each in the first family that both have. */
function pairOf(own: readonly Prefix[], others: readonly Prefix[]): [Prefix, Prefix] | null {
  for (const family of [4, 6]) {
    const [from, to] = [own, others].map((all) => all.find((one) => one.family === family));
    if (from && to) return [from, to];
  }
  return null;
}

function votes(cluster: Cluster): Finding[] {
  if (cluster.quorum !== 'none' || cluster.nodes.length < 2) return [];
  return [
    { path: ['quorum'], text: 'none: two nodes that do not hear each other may both serve; an arbiter prevents it' },
  ];
}

function floatingAddresses(cluster: Cluster): Finding[] {
  const subnets = new Map<string, Prefix[]>();
  const subnetsOn = (net: string, family: 4 | 6): Prefix[] => {
    const known = subnets.get(`${net} ${family}`);
    if (known) return known;
    const prefixes = cluster.nodes
      .flatMap((node) => node.nets.filter((it) => it.net === net))
      .flatMap((it) => it.addresses.filter((prefix) => prefix.family === family && !isSingle(prefix)));
    const distinct = oneOfEach(prefixes);
    subnets.set(`${net} ${family}`, distinct);
    return distinct;
  };
  return cluster.packages.flatMap((candidate) =>
    candidate.resources.flatMap((resource, i): Finding[] => {
      if (resource.kind !== 'address') return [];
      const { address, family } = resource.address;
      const prefixes = subnetsOn(resource.net, family);
      const path = ['packages', candidate.name, 'resources', i];
      const found: Finding[] = [];
      if (prefixes.length > 0 && !prefixes.some((prefix) => contains(prefix, address))) {
        const example = `${address}/${family === 4 ? 24 : 64}`;
        const cure = `; for clients in a subnet of its own give its prefix length, as in ${example}`;
        const text = `${address} is in no prefix of net ${resource.net}: clients on it need a route`;
        found.push({ path: [...path, 'address'], text: isSingle(resource.address) ? text + cure : text });
      }
      if (resource.source && family === 4) {
        const text = `does nothing for IPv4, where the route names the source: ip route ... src ${address}, or let the program bind to it`;
        found.push({ path: [...path, 'source'], text, hasNoEffect: true });
      }
      return found;
    }),
  );
}

/** A switch that inspects ARP shuts the port at 15 a second. */
function announcements(cluster: Cluster): Finding[] {
  return cluster.nets.flatMap((net): Finding[] => {
    if (net.announceRate === undefined || net.announceRate <= 15) return [];
    return [
      {
        path: ['nets', net.name, 'announceRate'],
        text: `${net.announceRate} a second; switches that inspect ARP shut an untrusted port at 15`,
      },
    ];
  });
}

export function doubts(cluster: Cluster): Finding[] {
  return [
    ...cluster.nets.flatMap((net) => unprovable(cluster, net)),
    ...heartbeats(cluster),
    ...cluster.nets.flatMap((net) => parted(cluster, net)),
    ...votes(cluster),
    ...mortalArbiter(cluster),
    ...floatingAddresses(cluster),
    ...announcements(cluster),
    ...silentMacs(cluster),
    ...followingMacs(cluster),
    ...storageDoubts(cluster),
  ];
}
