/**
 * Checks the MAC addresses of virtual IPs. Each must be locally administered and be used by only one package on
 * one network.
 */

import type { Cluster } from '../../base/cluster.js';
import { isMacvlanName, macvlanName } from '../../base/macvlan.js';
import type { ConfigKeyPath, ConfigFinding } from '../problem.js';

/** The U/L bit (IEEE 802-2014, 8.2.2), which is set in a MAC address that no manufacturer assigned. */
const LOCAL_BIT = 0x02;

/** The time after which switches forget a silent MAC address (IEEE 802.1Q table 8-6, recommended value). */
const AGING_MS = 300_000;

interface Use {
  package: string;
  net: string;
  mac: string;
  path: ConfigKeyPath;
}

function usesOf(cluster: Cluster): Use[] {
  return cluster.packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource, i): Use[] => {
      if (resource.kind !== 'address' || resource.mac === undefined) return [];
      return [{ package: name, net: resource.net, mac: resource.mac, path: ['packages', name, 'resources', i, 'mac'] }];
    }),
  );
}

export function checkFloatingMacs(cluster: Cluster): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  const first = new Map<string, Use>();
  for (const use of usesOf(cluster)) {
    const { mac, path } = use;
    if ((parseInt(mac.slice(0, 2), 16) & LOCAL_BIT) === 0) {
      const local = (parseInt(mac.slice(0, 2), 16) | LOCAL_BIT).toString(16).padStart(2, '0');
      const text = `${mac} is in a range assigned to manufacturers and could belong to a real interface; use a locally administered MAC address, such as ${local}${mac.slice(2)}`;
      found.push({ path, text });
    }
    const before = first.get(mac);
    if (before === undefined) {
      first.set(mac, use);
    } else if (before.package !== use.package || before.net !== use.net) {
      const text = `${mac} is already used by package ${before.package} on network ${before.net}; virtual IPs can share a MAC address only within one package and network`;
      found.push({ path, text });
    }
  }
  return [...found, ...checkMacvlanNames(cluster, [...first.values()])];
}

/**
 * Checks that the macvlan names, which are derived from NIC and MAC, collide neither with each other nor with
 * configured NICs.
 */
function checkMacvlanNames(cluster: Cluster, uses: readonly Use[]): ConfigFinding[] {
  const found: ConfigFinding[] = [];
  for (const { name: node, nets } of cluster.nodes) {
    const taken = new Map<string, string>();
    for (const { net, primary, standby } of nets) {
      for (const nic of [primary, ...standby]) {
        if (isMacvlanName(nic)) {
          found.push({
            path: ['nodes', node, net],
            text: `the interface name ${nic} is reserved for the macvlan devices that baton creates; use another interface, or rename this one`,
          });
        }
        for (const { mac, path } of uses.filter((use) => use.net === net)) {
          const name = macvlanName(nic, mac);
          const other = taken.get(name);
          if (other !== undefined && other !== mac) {
            found.push({
              path,
              text: `the MAC addresses ${mac} and ${other} would get the same macvlan device name (${name}) on ${node}; change one of them`,
            });
          }
          taken.set(name, mac);
        }
      }
    }
  }
  return found;
}

/** Warns if announcements are so rare that switches may forget a virtual IP's MAC address and flood its frames to all ports. */
export function warnMacAging(cluster: Cluster): ConfigFinding[] {
  return cluster.nets.flatMap(({ name, announceEveryMs }): ConfigFinding[] => {
    if (announceEveryMs <= AGING_MS / 2 || !usesOf(cluster).some(({ net }) => net === name)) return [];
    const text =
      'switches forget a MAC address after 300s without traffic, and virtual IPs on this network have their own MAC addresses; set announceEvery to 150s or less';
    return [{ path: ['nets', name, 'announceEvery'], text }];
  });
}

/**
 * Warns if a network is configured to move the MAC address to the standby NIC on failover (`mac: follow`), but no node
 * has a standby NIC on that network.
 */
export function warnMacFollowWithoutStandby(cluster: Cluster): ConfigFinding[] {
  return cluster.nets.flatMap(({ name, mac }): ConfigFinding[] => {
    if (mac !== 'follow') return [];
    const hasStandby = cluster.nodes.some(({ nets }) => nets.some((own) => own.net === name && own.standby.length > 0));
    if (hasStandby) return [];
    return [
      {
        path: ['nets', name, 'mac'],
        text: 'mac: follow has no effect, because no node has a standby interface on this network; add a standby or remove the setting',
      },
    ];
  });
}
