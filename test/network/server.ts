/** A server with six NICs that boots this host's Debian from an overlay, with one network manager and the shipped units. */

import { spawnSync } from 'node:child_process';
import type { DebianMachine } from '../deb/machine.js';
import { Namespace } from '../drivers/linux/inside.js';
import { HostOverlay, type HostSetup } from './host-overlay.js';

/**
 * The host's network configuration for one primary interface. The switch of network N has the addresses 10.N.0.254 and
 * fdN::fe.
 */
export interface PrimaryNic {
  nic: string;
  net: number;
  /** The metric of the interface's IPv4 default route. */
  metric: number;
  hasIpv6: boolean;
  /** The standby interface, which the host's network configuration does not mention. */
  standby?: string;
}

export const PRIMARY_NICS: readonly PrimaryNic[] = [
  { nic: 'eth0', net: 71, metric: 0, hasIpv6: true, standby: 'eth1' },
  { nic: 'eth2', net: 72, metric: 200, hasIpv6: true },
  { nic: 'eth3', net: 73, metric: 300, hasIpv6: false, standby: 'eth4' },
  { nic: 'eth5', net: 74, metric: 400, hasIpv6: false },
];

/** The file omits the addresses of the last two networks, so batond learns them. It uses the default timing. */
const CLUSTER_FILE = `cluster: lone
key: /etc/baton/cluster.key
nets:
  n71: { targets: [10.71.0.254] }
  n72: { targets: [10.72.0.254] }
  n73: { targets: [10.73.0.254] }
  n74: { targets: [10.74.0.254] }
nodes:
  alpha:
    n71: { primary: eth0, standby: [eth1], address: [10.71.0.1/24, 'fd71::1/64'] }
    n72: { primary: eth2, address: [10.72.0.1/24, 'fd72::1/64'] }
    n73: { primary: eth3, standby: [eth4] }
    n74: { primary: eth5 }
packages:
  web:
    nodes: [alpha]
    resources:
      - { address: 10.71.0.100, net: n71 }
      - { address: 'fd71::100', net: n71 }
      - { address: 10.72.0.100/24, net: n72 }
      - { address: 'fd72::100', net: n72 }
      - { address: 10.73.0.100/24, net: n73 }
      - { address: 10.74.0.100/24, net: n74 }
`;

export class DebianServer {
  /** The namespace of all switches, which also act as gateways and clients. */
  readonly lan = new Namespace('managers', 'lan');
  readonly machine: DebianMachine;
  readonly #space = new Namespace('managers', 'alpha');
  readonly #overlay: HostOverlay;

  constructor(setup: HostSetup) {
    const files = { ...setup.files, '/etc/baton/cluster.yaml': CLUSTER_FILE };
    this.#overlay = new HostOverlay('alpha', this.#space.name, { ...setup, files });
    this.machine = this.#overlay.machine;
    for (const { net } of PRIMARY_NICS) {
      this.lan.ip(`link add lan${net} up type bridge mcast_snooping 0`);
      this.lan.ip(`address add 10.${net}.0.254/24 dev lan${net}`);
      this.lan.ip(`address add fd${net}::fe/64 dev lan${net} nodad`);
    }
  }

  /** The network namespace outlives the machine, so each boot gets new NICs, which are down, and an empty firewall. */
  async boot(): Promise<void> {
    this.#space.run('nft', 'flush', 'ruleset');
    for (const { nic, standby, net } of PRIMARY_NICS) {
      for (const name of standby === undefined ? [nic] : [nic, standby]) {
        spawnSync('ip', ['-n', this.#space.name, 'link', 'delete', name]);
        this.#space.ip(
          `link add ${name} address 02:00:00:00:00:0${name.at(-1)} type veth peer name ${name} netns ${this.lan.name}`,
        );
        this.lan.ip(`link set ${name} master lan${net} up`);
      }
    }
    await this.machine.boot();
  }

  /** Runs `ip` in the server's network namespace. */
  ip(line: string): string {
    return this.#space.ip(line);
  }

  answers(address: string): boolean {
    return spawnSync('ip', ['netns', 'exec', this.lan.name, 'ping', '-c1', '-W0.2', address]).status === 0;
  }

  async remove(): Promise<void> {
    await this.#overlay.remove();
    this.#space.remove();
    this.lan.remove();
  }
}
