/**
 * Describes a pair of servers and the files of their network manager, as the manual advises them.
 *
 *     alpha ══╗          ┌─ near     a client in the subnet
 *     beta  ══╬═ switch ─┼─ router   the default gateway, with the client `far` behind it
 *             ╝          └─ side     a second gateway, with the clients `static` and `policy` behind it
 */

import type { HostSetup } from '../host-overlay.js';

export const MANAGERS = ['ifupdown', 'systemd-networkd', 'NetworkManager'] as const;
export const NODES = ['alpha', 'beta'] as const;
export type NodeName = (typeof NODES)[number];
export type Nic = 'eth0' | 'eth1';

export interface Site {
  manager: (typeof MANAGERS)[number];
  /**
   * With `static`, each node has the standby eth1. With `dhcp`, it has a heartbeat cable instead, so that the virtual IPs
   * stay on their node while the switch is off.
   */
  ipv4: 'static' | 'dhcp';
  /** With `advertised`, the subnet's route and the default route come from the router. The address is always static. */
  ipv6: 'static' | 'advertised';
}

export const ROUTER = { 4: '10.77.0.254', 6: 'fd77::fe' };
export const SIDE = { 4: '10.77.0.253', 6: 'fd77::fd' };
export const VIRTUAL_IPS = ['10.77.0.100', 'fd77::100'];

export const numberOf = (node: NodeName): number => NODES.indexOf(node) + 1;
export const addressesOf = (node: NodeName): [string, string] => [
  `10.77.0.${numberOf(node)}`,
  `fd77::${numberOf(node)}`,
];
export const macOf = (node: NodeName, nic: Nic): string => `02:00:00:00:0${nic.at(-1)}:0${numberOf(node)}`;
export const nicsOf = ({ ipv4 }: Site): Nic[] => (ipv4 === 'static' ? ['eth0', 'eth1'] : ['eth0']);

function clusterFile(site: Site): string {
  const hasCable = site.ipv4 === 'dhcp';
  const networksOf = (node: NodeName): object => {
    const [ipv4, ipv6] = addressesOf(node);
    return {
      public: { primary: 'eth0', ...(!hasCable && { standby: ['eth1'] }), address: [`${ipv4}/24`, `${ipv6}/64`] },
      ...(hasCable && { private: { primary: 'hb0', address: `10.78.0.${numberOf(node)}/24` } }),
    };
  };
  return JSON.stringify({
    cluster: 'shop',
    key: '/etc/baton/cluster.key',
    timing: 'calm',
    quorum: 'none',
    onTargetLoss: 'keep',
    nets: {
      public: { heartbeat: 'public', targets: [ROUTER[4]] },
      ...(hasCable && { private: { heartbeat: 'private' } }),
    },
    nodes: Object.fromEntries(NODES.map((node) => [node, networksOf(node)])),
    packages: { web: { nodes: NODES, resources: VIRTUAL_IPS.map((address) => ({ address, net: 'public' })) } },
  });
}

function ifupdownSetup(site: Site, [ipv4, ipv6]: [string, string]): HostSetup {
  const interfaces = `auto eth0
iface eth0 inet ${site.ipv4 === 'dhcp' ? 'dhcp' : `static\n  address ${ipv4}/24\n  gateway ${ROUTER[4]}`}
  up ip route replace 10.90.0.0/16 via ${SIDE[4]} dev eth0
  up ip route replace default via ${SIDE[4]} dev eth0 table 77
  up ip rule add to 10.91.0.0/16 table 77 priority 100
  down ip rule del to 10.91.0.0/16 table 77 priority 100
iface eth0 inet6 static
  address ${ipv6}/64
  ${site.ipv6 === 'advertised' ? 'accept_ra 1' : `gateway ${ROUTER[6]}`}
  up ip route replace fd90::/64 via ${SIDE[6]} dev eth0
`;
  const unpack = site.ipv4 === 'dhcp' ? 'isc-dhcp-client' : undefined;
  return { unit: 'networking', unpack, files: { '/etc/network/interfaces': interfaces } };
}

function networkdSetup(site: Site, [ipv4, ipv6]: [string, string]): HostSetup {
  const network = `[Match]
Name=eth0
[Network]
${site.ipv4 === 'dhcp' ? 'DHCP=ipv4' : `Address=${ipv4}/24\nGateway=${ROUTER[4]}`}
Address=${ipv6}/64
${site.ipv6 === 'advertised' ? 'IPv6AcceptRA=yes' : `Gateway=${ROUTER[6]}\nIPv6AcceptRA=no`}
[Route]
Destination=10.90.0.0/16
Gateway=${SIDE[4]}
[Route]
Destination=fd90::/64
Gateway=${SIDE[6]}
[Route]
Gateway=${SIDE[4]}
Table=77
[RoutingPolicyRule]
To=10.91.0.0/16
Table=77
Priority=100
`;
  const files = { '/etc/systemd/network/10-eth0.network': network, '/etc/network/interfaces': '' };
  return { unit: 'systemd-networkd', files };
}

function networkManagerSetup(site: Site, [ipv4, ipv6]: [string, string]): HostSetup {
  const profile = `[connection]
id=eth0
type=ethernet
interface-name=eth0
[ipv4]
${site.ipv4 === 'dhcp' ? 'method=auto' : `method=manual\naddress1=${ipv4}/24,${ROUTER[4]}`}
route1=10.90.0.0/16,${SIDE[4]}
route2=0.0.0.0/0,${SIDE[4]}
route2_options=table=77
routing-rule1=priority 100 to 10.91.0.0/16 table 77
[ipv6]
addr-gen-mode=eui64
${site.ipv6 === 'advertised' ? `method=auto\naddress1=${ipv6}/64` : `method=manual\naddress1=${ipv6}/64,${ROUTER[6]}`}
route1=fd90::/64,${SIDE[6]}
`;
  const files = {
    '/etc/NetworkManager/system-connections/eth0.nmconnection': profile,
    '/etc/NetworkManager/conf.d/baton.conf': '[keyfile]\nunmanaged-devices=interface-name:eth1;interface-name:hb0\n',
    '/etc/network/interfaces': '',
  };
  return { unit: 'NetworkManager', unpack: 'network-manager', files };
}

const SETUPS = { ifupdown: ifupdownSetup, 'systemd-networkd': networkdSetup, NetworkManager: networkManagerSetup };

export function hostSetup(site: Site, node: NodeName): HostSetup {
  const setup = SETUPS[site.manager](site, addressesOf(node));
  return { ...setup, files: { ...setup.files, '/etc/hostname': node, '/etc/baton/cluster.yaml': clusterFile(site) } };
}

/** The commands that an administrator runs for each manager while batond runs. */
export const MANAGER_COMMANDS = {
  ifupdown: { restart: 'systemctl restart networking', reconfigure: 'ifdown eth0; ifup eth0', reload: 'ifup -a' },
  'systemd-networkd': {
    restart: 'systemctl restart systemd-networkd',
    reconfigure: 'networkctl reconfigure eth0',
    reload: 'touch /etc/systemd/network/10-eth0.network; networkctl reload',
  },
  NetworkManager: {
    restart: 'systemctl restart NetworkManager',
    reconfigure: 'nmcli --wait 10 connection up eth0',
    reload: 'nmcli device reapply eth0',
  },
};
