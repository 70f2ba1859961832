/** Two Debian servers as they are before baton: two NICs each on one switch, an address, a gateway, and ssh from beta to alpha. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { Namespace } from '../drivers/linux/inside.js';
import { Machine } from './machine.js';

export class Site {
  /** The switch, which is gateway and client, too. */
  readonly lan = new Namespace('deb', 'lan');
  readonly alpha: Machine;
  readonly beta: Machine;
  readonly #spaces = [this.lan];
  #ping: ChildProcess | undefined;

  /** `shared` is /srv/shared on both. */
  constructor(base: string, folder: string, shared: string) {
    mkdirSync(shared, { recursive: true });
    this.lan.ip('link add lan up type bridge');
    this.lan.ip('address add 10.77.0.254/24 dev lan');
    const server = (name: string, number: number): Machine => {
      const space = new Namespace('deb', name);
      this.#spaces.push(space);
      for (const nic of ['eth0', 'eth1']) {
        space.ip(`link add ${nic} up type veth peer name ${name}-${nic} netns ${this.lan.name}`);
        this.lan.ip(`link set ${name}-${nic} master lan up`);
      }
      space.ip(`address add 10.77.0.${number}/24 dev eth0`);
      space.ip('route add default via 10.77.0.254');
      return new Machine({ name, base, folder: join(folder, name), shared, namespace: space.name });
    };
    this.alpha = server('alpha', 1);
    this.beta = server('beta', 2);
  }

  async boot(): Promise<void> {
    await Promise.all([this.alpha.boot(), this.beta.boot()]);
    const key = this.beta.run('ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519; cat .ssh/id_ed25519.pub');
    this.alpha.run(`mkdir -p .ssh; echo '${key}' > .ssh/authorized_keys`);
    this.alpha.run('useradd -m admin; cp -r .ssh ~admin; chown -R admin ~admin');
    this.alpha.run('usermod -aG sudo admin; echo admin:secret | chpasswd; echo 10.77.0.1 alpha >> /etc/hosts');
    this.beta.run('echo 10.77.0.1 alpha >> /etc/hosts; ssh-keyscan alpha > .ssh/known_hosts');
  }

  /** The client asks that address each 10 ms meanwhile. */
  async pinging(address: string, during: () => Promise<void>): Promise<{ sent: number; lost: number }> {
    const words = ['netns', 'exec', this.lan.name, 'ping', '-q', '-i', '0.01', '-w', '600', address];
    const ping = (this.#ping = spawn('ip', words, { stdio: ['ignore', 'pipe', 'inherit'] }));
    let said = '';
    ping.stdout.on('data', (chunk) => (said += String(chunk)));
    await once(ping.stdout, 'data');
    await during();
    ping.kill('SIGINT');
    await once(ping, 'close');
    const [, sent = NaN, received = NaN] = /(\d+) packets transmitted, (\d+) received/.exec(said)?.map(Number) ?? [];
    return { sent, lost: sent - received };
  }

  async remove(): Promise<void> {
    this.#ping?.kill('SIGKILL');
    await Promise.all([this.alpha.end(), this.beta.end()]);
    for (const space of this.#spaces) space.remove();
  }
}
