/**
 * Finds the virtual IPs that could not answer clients on this host. It uses the host's actual addresses as well
 * as the configured ones.
 */

import type { Cluster, ClusterNode, NodeNet } from '../../base/cluster.js';
import { isRoutedNet } from '../../base/configured/routed.js';
import { samePrefix } from '../../base/ip.js';
import {
  floatingAddressesOfPackage,
  type FloatingAddress,
  findFloatingAddress,
} from '../../core/takeover/floating/floating-address.js';
import type { HostNic } from '../host.js';
import type { NicFinding } from './nic-finding.js';

function checkIpv6Enabled(
  { prefix, package: name }: FloatingAddress,
  net: NodeNet,
  nics: readonly HostNic[],
): NicFinding[] {
  return nics
    .filter(({ noIpv6 }) => noIpv6 !== undefined)
    .map(({ nic, noIpv6 }) => ({
      nic,
      net: net.net,
      what: 'no-ipv6',
      severity: nic === net.primary ? 'error' : 'warning',
      text: `the virtual IP ${prefix.address} of package ${name} cannot be used on ${nic}, because IPv6 is disabled on that interface`,
      fix:
        noIpv6 === 'kernel'
          ? "remove ipv6.disable=1 from the kernel's command line, and reboot"
          : `enable IPv6 in /etc/sysctl.d or the network configuration, and run: sysctl -w net/ipv6/conf/${nic}/disable_ipv6=0`,
    }));
}

function checkSubnet(
  cluster: Cluster,
  floating: FloatingAddress,
  net: NodeNet,
  nics: readonly HostNic[],
): NicFinding[] {
  if (isRoutedNet(cluster, net.net)) return [];
  const { prefix, package: name } = floating;
  // Collect the addresses that give this host a subnet route. The virtual IP itself counts if it is on the NIC
  // with a prefix shorter than /32, regardless of who added it.
  const found = nics
    .flatMap(({ addresses }) => addresses)
    .filter(
      ({ address, prefixLength }) =>
        !findFloatingAddress(cluster, address) || (address === prefix.address && prefixLength < 32),
    );
  const own = [...net.addresses, ...found].filter(({ family }) => family === 4);
  // There is nothing to report for a host that has only /32 addresses, because it reaches all clients through its
  // gateway.
  if (own.length > 0 && own.every(({ prefixLength }) => prefixLength === 32)) return [];
  const isReached = [...own, ...floatingAddressesOfPackage(cluster, name).map((other) => other.prefix)].some(
    ({ family, address, prefixLength }) =>
      family === 4 && prefixLength < 32 && samePrefix(address, prefix.address, prefixLength),
  );
  if (isReached) return [];
  const text = `the virtual IP ${prefix.address} of package ${name} is outside this host's subnets on network ${net.net}, so replies to clients in its subnet must go through a router`;
  const fix = `add the prefix length to the address in the configuration file, for example ${prefix.address}/24`;
  return [{ nic: net.primary, net: net.net, what: 'no-subnet', severity: 'warning', text, fix }];
}

/**
 * Checks the virtual IPs of one network. An IPv6 address need not be in one of the host's subnets, because
 * batond adds it as a /64 if no route covers it.
 */
export function checkFloatingAddresses(
  cluster: Cluster,
  node: ClusterNode,
  net: NodeNet,
  host: readonly HostNic[],
): NicFinding[] {
  const nics = host.filter(({ nic }) => [net.primary, ...net.standby].includes(nic));
  if (nics.length === 0) return [];
  return cluster.packages
    .filter(({ nodes }) => nodes.includes(node.name))
    .flatMap(({ name }) => floatingAddressesOfPackage(cluster, name))
    .filter((floating) => floating.net === net.net)
    .flatMap((floating) =>
      floating.prefix.family === 6 ? checkIpv6Enabled(floating, net, nics) : checkSubnet(cluster, floating, net, nics),
    );
}
