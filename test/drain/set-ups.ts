/**
 * Configures the hosts of a kernel lab in the ways that a drain must cope with. Each node has a guest, which it routes
 * or bridges.
 *
 *     outside ── switch ──┬── alpha ── alphaguest        10.77.0.0/24 is the shared network,
 *                         └── beta ─── betaguest         and 10.78.N.0/24 lies behind node N.
 */

import { loadNftRules, runIpBatch, setSysctls } from '../../drivers/namespaces/shell.js';
import { SWITCH_BRIDGE_NAME, type NamespaceResolver } from '../../drivers/namespaces/topology.js';
import { addNamespace } from '../kit/namespace.js';

export const NODES = ['alpha', 'beta'] as const;
export const BOND_MODES = ['active-backup', '802.3ad', 'balance-alb'] as const;
/** The IPv4 and the IPv6 virtual IP of the package without `drain`, and of the one with it. */
export const VIRTUAL_IPS = { plain: ['10.77.0.100', 'fd77::100'], drained: ['10.77.0.101', 'fd77::101'] } as const;
export const CONTAINER_IPS = ['10.79.0.2', 'fd79::2'] as const;

export type BondMode = (typeof BOND_MODES)[number];

export interface LabNode {
  name: string;
  /** The last part of the node's addresses. */
  number: number;
  /** The names of the switch ports that the node's NICs are connected to. */
  ports: string[];
  namespaceOf: NamespaceResolver;
}

export interface HostSetUp {
  /** The node's addresses are on a bridge, which also connects its guest to the shared network. */
  isBridged?: true;
  /** The server runs in a container, and not on the node. */
  hasContainer?: true;
  /** The network does not let the nodes relay packets, so that no drain is possible. */
  blocksRelay?: true;
  apply?: (node: LabNode) => Promise<void>;
}

export const SET_UPS = {
  plain: {},
  'stateful firewall': { apply: loadFirewall },
  'DNAT to a container': { hasContainer: true, apply: publishContainer },
  'bridge with guests': { isBridged: true },
  'anti-spoofing': { blocksRelay: true, apply: filterSourceAddresses },
} satisfies Record<string, HostSetUp>;

export type SetUpName = keyof typeof SET_UPS;
export const SET_UP_NAMES = Object.keys(SET_UPS) as SetUpName[];

export const guestOf = (node: string): string => `${node}guest`;
export const containerOf = (node: string): string => `${node}container`;
export const nodeAddresses = (number: number): string[] => [`10.77.0.${number}/24`, `fd77::${number}/64`];

const uplinkOf = (bond?: BondMode): string => (bond === undefined ? 'eth0' : 'bond0');
export const interfaceOf = ({ isBridged }: HostSetUp, bond?: BondMode): string => (isBridged ? 'br0' : uplinkOf(bond));

const addAddresses = (nic: string, addresses: string[]): string[] =>
  addresses.map((address) => `address add ${address} dev ${nic}${address.includes(':') ? ' nodad' : ''}`);

function bondCommands(name: string, mode: BondMode, members: string[]): string[] {
  return [
    `link add name ${name} type bond mode ${mode} miimon 100${mode === '802.3ad' ? ' lacp_rate fast' : ''}`,
    ...members.flatMap((member) => [`link set ${member} down nomaster`, `link set ${member} master ${name}`]),
    `link set ${name} up`,
  ];
}

async function createBond({ name, ports, namespaceOf }: LabNode, mode: BondMode): Promise<void> {
  await runIpBatch(namespaceOf(name), bondCommands('bond0', mode, ['eth0', 'eth1']));
  if (mode !== '802.3ad') return;
  const channel = bondCommands(name, mode, ports);
  await runIpBatch(namespaceOf('switch'), [...channel, `link set dev ${name} master ${SWITCH_BRIDGE_NAME}`]);
}

/** Creates a host whose `eth0` is connected to the interface `nic` of the node. */
async function attachHost({ name, namespaceOf }: LabNode, host: string, nic: string): Promise<void> {
  addNamespace(namespaceOf(host));
  await setSysctls(namespaceOf(host), { 'net/ipv6/conf/default/accept_dad': 0 });
  await runIpBatch(namespaceOf(name), [`link add name ${nic} up type veth peer name eth0 netns ${namespaceOf(host)}`]);
  await runIpBatch(namespaceOf(host), ['link set lo up', 'link set eth0 up']);
}

/** Creates a host behind the node. In the networks that begin with `ipv4` and `ipv6`, the node is 1 and the host is 2. */
async function routeHost(node: LabNode, host: string, nic: string, ipv4: string, ipv6: string): Promise<void> {
  await attachHost(node, host, nic);
  await setSysctls(node.namespaceOf(node.name), { 'net/ipv4/ip_forward': 1, 'net/ipv6/conf/all/forwarding': 1 });
  await runIpBatch(node.namespaceOf(node.name), addAddresses(nic, [`${ipv4}1/24`, `${ipv6}1/64`]));
  await runIpBatch(node.namespaceOf(host), [
    ...addAddresses('eth0', [`${ipv4}2/24`, `${ipv6}2/64`]),
    ...[ipv4, ipv6].map((network) => `route add default via ${network}1`),
  ]);
}

async function addRoutedGuest(node: LabNode): Promise<void> {
  const peer = 3 - node.number;
  await routeHost(node, guestOf(node.name), 'guest', `10.78.${node.number}.`, `fd78:${node.number}::`);
  await runIpBatch(node.namespaceOf(node.name), [
    `route add 10.78.${peer}.0/24 via 10.77.0.${peer}`,
    `route add fd78:${peer}::/64 via fd77::${peer}`,
  ]);
}

async function addBridgedGuest(node: LabNode): Promise<void> {
  await attachHost(node, guestOf(node.name), 'guest');
  await runIpBatch(node.namespaceOf(node.name), ['link set guest master br0']);
  await runIpBatch(node.namespaceOf(guestOf(node.name)), addAddresses('eth0', nodeAddresses(10 + node.number)));
}

/** Like ufw and firewalld, the firewall drops invalid packets. It also accepts a connection only from its SYN. */
async function loadFirewall({ name, namespaceOf }: LabNode): Promise<void> {
  // ICMP and ICMPv6 are given by number, because a guest has no /etc/protocols.
  const known = 'ct state established,related accept; meta l4proto { 1, 58 } accept; ct state invalid drop';
  const service = 'tcp dport 7000 tcp flags & (syn | ack) == syn accept; udp dport { 7000, 7789 } accept';
  await loadNftRules(
    namespaceOf(name),
    `table inet firewall {
      chain input { type filter hook input priority 0; policy drop; iif lo accept; ${known}; ${service}; }
      chain forward { type filter hook forward priority 0; policy drop; ${known}; iifname guest accept; }
    }`,
  );
}

/** Publishes the server's port and masquerades the guest, as a container engine does. */
async function publishContainer(node: LabNode): Promise<void> {
  await routeHost(node, containerOf(node.name), 'container', '10.79.0.', 'fd79::');
  const published = 'fib daddr type local meta l4proto { tcp, udp } th dport 7000';
  const tables = ['ip', 'ip6'].map(
    (family, i) => `table ${family} containers {
      chain prerouting { type nat hook prerouting priority -100; ${published} dnat to ${CONTAINER_IPS[i]}; }
      chain output { type nat hook output priority -100; ${published} dnat to ${CONTAINER_IPS[i]}; }
      chain postrouting { type nat hook postrouting priority 100; iifname guest oifname != container masquerade; }
    }`,
  );
  await loadNftRules(node.namespaceOf(node.name), tables.join('\n'));
}

/** Lets a node send only from its own addresses, those of its guest and the virtual IPs, as OpenStack does. */
async function filterSourceAddresses({ number, ports, namespaceOf }: LabNode): Promise<void> {
  const { plain, drained } = VIRTUAL_IPS;
  const chains = ports.map(
    (port) => `chain ${port} {
      type filter hook ingress device ${port} priority 0
      ip saddr != { 10.77.0.${number}, 10.78.${number}.2, ${plain[0]}, ${drained[0]} } drop
      ip6 saddr != { fd77::${number}, fd78:${number}::2, ${plain[1]}, ${drained[1]}, fe80::/10, :: } drop
    }`,
  );
  await loadNftRules(namespaceOf('switch'), `table netdev guard {\n${chains.join('\n')}\n}`);
}

/** Configures a node whose NICs are up and have no addresses. */
export async function configureNode(node: LabNode, setUp: HostSetUp, bond?: BondMode): Promise<void> {
  const namespace = node.namespaceOf(node.name);
  await setSysctls(namespace, {
    'net/ipv4/ip_nonlocal_bind': 1,
    'net/ipv6/ip_nonlocal_bind': 1,
    'net/ipv6/conf/default/accept_dad': 0,
  });
  if (bond !== undefined) await createBond(node, bond);
  if (setUp.isBridged) {
    await runIpBatch(namespace, [
      `link add name br0 address 02:ba:70:00:0${node.number}:00 up type bridge forward_delay 0 mcast_snooping 0`,
      `link set ${uplinkOf(bond)} master br0`,
    ]);
  }
  await runIpBatch(namespace, addAddresses(interfaceOf(setUp, bond), nodeAddresses(node.number)));
  await (setUp.isBridged ? addBridgedGuest(node) : addRoutedGuest(node));
  await setUp.apply?.(node);
}
