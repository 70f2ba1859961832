/**
 * Two load balancers that boot this host's Debian from an overlay. They run Debian's own units for ifupdown and for one
 * service, and either baton's shipped units or Debian's keepalived.
 */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import { createTempDirectory } from '../kit/directory.js';
import type { DebianMachine } from './machine.js';
import { PAIR_SERVICES, type PairService, type PairServiceName } from './pair-services.js';
import { DebianTestSite } from './site.js';

export const VIRTUAL_IPS = { ipv4: '10.77.0.100', ipv6: 'fd77::100' } as const;

const clusterFile = ({ packageKeys }: PairService): string => `cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, address: [10.77.0.1/24, 'fd77::1/64'] } }
  beta: { public: { primary: eth0, address: [10.77.0.2/24, 'fd77::2/64'] } }
quorum: none
packages:
  web:
    nodes: [alpha, beta]
    drain: 30s
    ${packageKeys.join('\n    ')}
    resources:
      - { address: ${VIRTUAL_IPS.ipv4}, net: public }
      - { address: '${VIRTUAL_IPS.ipv6}', net: public }
`;

/** With `script`, keepalived gives the addresses up while that command fails. */
export const keepalivedFile = (number: number, script?: string): string => `global_defs {
  vrrp_version 3
}
${script === undefined ? '' : `vrrp_script service {\n  script "${script}"\n  user root\n}`}
vrrp_instance web {
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 51
  priority ${200 - 50 * number}
  ${script === undefined ? '' : 'track_script {\n    service\n  }'}
  virtual_ipaddress {
    ${VIRTUAL_IPS.ipv4}/32
  }
  virtual_ipaddress_excluded {
    ${VIRTUAL_IPS.ipv6}/128
  }
}
`;

export const interfacesFile = (number: number): string => `auto eth0
iface eth0 inet static
  address 10.77.0.${number}/24
  gateway 10.77.0.254
iface eth0 inet6 static
  address fd77::${number}/64
  dad-attempts 0
`;

/** A script that disables this host's services in the overlay, and enables the load balancer's. */
const INSTALL = `set -e
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"; cd "$1/root"
rm -rf etc/systemd/system etc/network/interfaces.d/* etc/rc?.d/* etc/baton var/lib/baton usr/local/bin/baton usr/bin/baton
mkdir -p etc/systemd/system; : > etc/fstab; : > etc/machine-id
printf '#!/bin/sh\\nexec %s /srv/shared/bin/baton.js "$@"\\n' "$3" > usr/bin/baton; chmod 755 usr/bin/baton
cp "$2"/docs/batond.service "$2"/docs/baton-gate.service etc/systemd/system/
cp -r "$1"/files/. .; chmod 600 etc/baton/cluster.key
mkdir -p var/log/journal
systemctl -q --root=. enable networking.service $4 2>/dev/null
systemctl -q --root=. mask systemd-udevd.service systemd-udev-trigger.service systemd-firstboot.service getty.target`;

export class LoadBalancerPair {
  readonly site: DebianTestSite;
  readonly nodes: readonly [DebianMachine, DebianMachine];
  readonly #folder = createTempDirectory('load-balancers');

  constructor(program: 'baton' | 'keepalived', serviceName: PairServiceName = 'haproxy') {
    const service = PAIR_SERVICES[serviceName];
    const checkout = fileURLToPath(packageRoot());
    // The upper layer of an overlay must not be inside its lower layer.
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', this.#folder]);
    const site = (this.site = new DebianTestSite('/', this.#folder, checkout, ['eth0']));
    site.lan.ip('address add fd77::fe/64 dev lan nodad');
    this.nodes = [site.alpha, site.beta];
    const key = randomBytes(32).toString('hex');
    for (const [i, node] of this.nodes.entries()) {
      const folder = join(this.#folder, node.name);
      const files = {
        'baton/cluster.yaml': clusterFile(service),
        'baton/cluster.key': key,
        ...service.files,
        'keepalived/keepalived.conf': keepalivedFile(i + 1),
        'network/interfaces': interfacesFile(i + 1),
      };
      for (const [name, text] of Object.entries(files)) {
        const path = join(folder, 'files/etc', name);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, text);
      }
      const units = [...service.units, program === 'baton' ? 'batond.service' : 'keepalived.service'].join(' ');
      execFileSync('unshare', ['--mount', 'sh', '-c', INSTALL, '-', folder, checkout, process.execPath, units]);
    }
  }

  /** Boots a node that is off. Its interface is new and unconfigured, as after a real reboot. */
  async boot(node: DebianMachine): Promise<void> {
    this.site.resetNetwork(node);
    await node.boot();
  }

  /** Runs `systemctl reboot` and waits until the node has shut down. Call `boot` to complete the reboot. */
  shutDown(node: DebianMachine): Promise<void> {
    return this.site.shutDown(node);
  }

  async remove(): Promise<void> {
    await this.site.remove();
    execFileSync('umount', ['--lazy', this.#folder]);
    rmdirSync(this.#folder);
  }
}
