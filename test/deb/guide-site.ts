/** The machines that the guide assumes, and the actions that its reader does by hand. */

import { rmSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { TutorialReader } from '../docs/tutorial-reader.js';
import type { ManualStep } from '../docs/tutorial-steps.js';
import { debPathPattern, DEB_VERSIONS } from './life-cycle.js';
import { interfacesFile } from './load-balancers.js';
import type { CommandOutcome, DebianMachine } from './machine.js';
import type { DebianTestSite } from './site.js';

/** eth0 and eth1 lead to the switch, and eth2 to the other server. Only eth0 is configured. */
export const GUIDE_NICS = ['eth0', 'eth1', 'eth2'];

const NUMBERS: Record<string, number> = { alpha: 1, beta: 2, gamma: 9 };
const HOSTS_FILE = `127.0.0.1 localhost
10.77.0.1 alpha
10.77.0.2 beta
10.77.0.9 gamma
10.77.0.254 mail.example.com ntfy.example.com`;

export class GuideSite extends TutorialReader {
  readonly #site: DebianTestSite;
  #version = DEB_VERSIONS.first;
  #installations = 0;

  /** alpha and beta must be running. */
  constructor(site: DebianTestSite) {
    super(site.lan, [site.alpha, site.beta, site.addServer('gamma', NUMBERS['gamma']!)]);
    this.#site = site;
  }

  async prepare(): Promise<void> {
    this.#site.lan.ip('address add fd77::254/64 dev lan nodad');
    this.#site.lan.ip('link add cable up type bridge');
    await this.server('gamma').boot();
    for (const name of Object.keys(NUMBERS)) {
      this.#connectCable(this.server(name));
      this.#install(this.server(name));
    }
  }

  #connectCable({ name }: DebianMachine): void {
    this.#site.lan.ip(`link set ${name}-eth2 ${name === 'gamma' ? 'down' : 'master cable'}`);
  }

  /** Does what an operating system's installer would. Each installation has another MAC address, as new hardware does. */
  #install(machine: DebianMachine): void {
    const mac = `02:00:00:01:00:${(++this.#installations).toString(16).padStart(2, '0')}`;
    const eth0 = interfacesFile(NUMBERS[machine.name]!).replace('  gateway', `  hwaddress ${mac}\n  gateway`);
    machine.run(`echo '${eth0}' >> /etc/network/interfaces
      echo '${HOSTS_FILE}' > /etc/hosts; : > /etc/resolv.conf
      for nic in ${GUIDE_NICS.join(' ')}; do ip link set $nic down; done; ip address flush eth0; ifup eth0
      echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/assume-yes
      # These settings only make the installations faster.
      rm -f /var/lib/man-db/auto-update; echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/unsafe-io
      [ -e /srv/shared/id_ed25519 ] || ssh-keygen -q -t ed25519 -N '' -f /srv/shared/id_ed25519
      mkdir -p .ssh; cp /srv/shared/id_ed25519* .ssh; cp .ssh/id_ed25519.pub .ssh/authorized_keys
      echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" > .ssh/known_hosts`);
    this.#copyPackage(machine);
  }

  #copyPackage(machine: DebianMachine): void {
    machine.run(`rm -f baton_*.deb; cp ${debPathPattern(this.#version)} .`);
  }

  async #powerOn(machine: DebianMachine): Promise<void> {
    this.#site.resetNetwork(machine);
    this.#connectCable(machine);
    await machine.boot();
  }

  /** A machine made of namespaces ends when it shuts down, so `reboot` has to power it on again. */
  override async run(host: string, line: string): Promise<CommandOutcome> {
    const verb = /^(?:systemctl )?(reboot|poweroff)\b/.exec(line)?.[1];
    if (verb === undefined) return super.run(host, line);
    await this.#site.shutDown(this.server(host));
    if (verb === 'reboot') await this.#powerOn(this.server(host));
    return { ok: true, text: '' };
  }

  async doByHand({ action, host, nic }: ManualStep): Promise<void> {
    switch (action) {
      case 'unplug':
        return void this.#site.lan.ip(`link set ${host}-${nic} down`);
      case 'reconnect':
        return void this.#site.lan.ip(`link set ${host}-${nic} up`);
      case 'power-off':
        return this.#site.cutPower(this.server(host));
      case 'power-on':
        return this.#powerOn(this.server(host));
      case 'replace':
        return this.#replace(this.server(host));
      case 'new-package':
        this.#version = DEB_VERSIONS.next;
        for (const name of Object.keys(NUMBERS)) this.#copyPackage(this.server(name));
    }
  }

  async #replace(machine: DebianMachine): Promise<void> {
    await this.#site.cutPower(machine);
    const disk = join(this.#site.folder, machine.name, 'upper');
    rmSync(disk, { recursive: true });
    mkdirSync(disk);
    await this.#powerOn(machine);
    this.#install(machine);
  }
}
