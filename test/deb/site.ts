/**
 * Two Debian servers before baton is installed. Each has two NICs on one switch, an address and a gateway, and beta can
 * reach alpha by ssh.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Namespace } from '../drivers/linux/inside.js';
import { waitUntil } from '../kit/wait.js';
import { DebianMachine } from './machine.js';

export class DebianTestSite {
  /** The switch, which is also the gateway and the client. */
  readonly lan = new Namespace('deb', 'lan');
  readonly alpha: DebianMachine;
  readonly beta: DebianMachine;
  readonly #spaces = new Map<string, Namespace>();
  /** Maps each server to the last byte of its address. */
  readonly #servers = new Map<DebianMachine, number>();
  readonly #paths: { base: string; folder: string; shared: string };
  readonly #nics: readonly string[];
  #ping: ChildProcess | undefined;

  /** `shared` is mounted as /srv/shared on both servers. */
  constructor(base: string, folder: string, shared: string, nics: readonly string[] = ['eth0', 'eth1']) {
    this.#paths = { base, folder, shared };
    this.#nics = nics;
    mkdirSync(shared, { recursive: true });
    this.lan.ip('link add lan up address 02:00:00:00:00:fe type bridge');
    this.lan.ip('address add 10.77.0.254/24 dev lan');
    this.alpha = this.addServer('alpha', 1);
    this.beta = this.addServer('beta', 2);
  }

  /** The folder that receives everything that the servers write. */
  get folder(): string {
    return this.#paths.folder;
  }

  /** The folder that is mounted as /srv/shared. */
  get shared(): string {
    return this.#paths.shared;
  }

  /** Adds a server with the address 10.77.0.`number`, without booting it. */
  addServer(name: string, number: number): DebianMachine {
    const { base, folder, shared } = this.#paths;
    const machine = new DebianMachine({
      name,
      base,
      folder: join(folder, name),
      shared,
      namespace: this.#connect(name).name,
    });
    this.#servers.set(machine, number);
    this.#configureNetwork(machine);
    return machine;
  }

  #configureNetwork(machine: DebianMachine): void {
    const space = this.#spaces.get(machine.name)!;
    for (const nic of this.#nics) space.ip(`link set ${nic} up`);
    space.ip(`address add 10.77.0.${this.#servers.get(machine)}/24 dev eth0`);
    space.ip('route add default via 10.77.0.254');
  }

  /** Creates the server's network namespace, with interfaces that are cabled to the switch and are down. */
  #connect(name: string): Namespace {
    const space = new Namespace('deb', name);
    this.#spaces.set(name, space);
    const number = [...this.#spaces.keys()].indexOf(name) + 1;
    for (const [index, nic] of this.#nics.entries()) {
      const mac = `02:00:00:00:0${number}:0${index}`;
      space.ip(`link add ${nic} address ${mac} type veth peer name ${name}-${nic} netns ${this.lan.name}`);
      this.lan.ip(`link set ${name}-${nic} master lan up`);
    }
    return space;
  }

  /** Discards the addresses, routes and firewall rules of a machine that is off, as a real reboot does. */
  resetNetwork({ name }: DebianMachine): void {
    for (const nic of this.#nics) this.lan.ip(`link delete ${name}-${nic}`);
    this.#spaces.get(name)!.remove();
    this.#connect(name);
  }

  async boot(): Promise<void> {
    await Promise.all([this.alpha.boot(), this.beta.boot()]);
    this.allowSsh();
    this.alpha.run('useradd -m admin; cp -r .ssh ~admin; chown -R admin ~admin');
    this.alpha.run('usermod -aG sudo admin; echo admin:secret | chpasswd; echo 10.77.0.1 alpha >> /etc/hosts');
  }

  /** Lets root on the server log in to alpha without a prompt. */
  allowSsh(from = this.beta): void {
    const key = from.run('ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519; cat .ssh/id_ed25519.pub');
    this.alpha.run(`mkdir -p .ssh; echo '${key}' >> .ssh/authorized_keys`);
    from.run('echo 10.77.0.1 alpha >> /etc/hosts; ssh-keyscan alpha > .ssh/known_hosts');
  }

  /** The network namespace outlives the machine and would keep answering, so its switch ports go down first. */
  async cutPower(machine: DebianMachine): Promise<void> {
    for (const nic of this.#nics) this.lan.ip(`link set ${machine.name}-${nic} down`);
    await machine.end();
  }

  /** Runs `systemctl reboot`, and waits until the machine has shut down. It stays off. */
  async shutDown(machine: DebianMachine): Promise<void> {
    await machine.tryAsync('systemctl reboot');
    await waitUntil(`${machine.name} shuts down`, () => !machine.isOn);
    await this.cutPower(machine);
  }

  /** Boots a machine after `cutPower`, with the network configuration that it had at first. */
  async restorePower(machine: DebianMachine): Promise<void> {
    this.resetNetwork(machine);
    this.#configureNetwork(machine);
    await machine.boot();
  }

  /** Pings the address every 10 ms while `during` runs, and returns the numbers of sent and lost pings. */
  async pingDuring(address: string, during: () => Promise<void>): Promise<{ sent: number; lost: number }> {
    const words = ['netns', 'exec', this.lan.name, 'ping', '-q', '-i', '0.01', '-w', '600', address];
    const ping = (this.#ping = spawn('ip', words, { stdio: ['ignore', 'pipe', 'inherit'] }));
    let output = '';
    ping.stdout.on('data', (chunk) => (output += String(chunk)));
    await once(ping.stdout, 'data');
    await during();
    ping.kill('SIGINT');
    await once(ping, 'close');
    const [, sent = NaN, received = NaN] = /(\d+) packets transmitted, (\d+) received/.exec(output)?.map(Number) ?? [];
    return { sent, lost: sent - received };
  }

  async remove(): Promise<void> {
    this.#ping?.kill('SIGKILL');
    await Promise.all([...this.#servers.keys()].map((machine) => machine.end()));
    for (const space of [this.lan, ...this.#spaces.values()]) space.remove();
  }
}
