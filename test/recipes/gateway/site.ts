/**
 * The network of docs/recipes/nat-gateway.md, and the faults that its tests and its benchmark inject.
 *
 *     pc, switch ── lan ── eth0 [alpha, beta] eth1 ── wan ── provider, which also has the addresses in `INTERNET`
 */

import { BackgroundProcess } from '../../../drivers/namespaces/shell.js';
import { parseSection } from '../../deb/quick-start-text.js';
import { Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';
import { GUEST_PATIENCE } from '../../vm/recipe/host.js';
import { readDoc } from '../../vm/recipe/page.js';
import { ContainerServer, GuestServer, NETS, type GatewayServer, type NetName } from './servers.js';

export const RECIPE = readDoc('docs/recipes/nat-gateway.md');
export const INTERNET = ['198.51.100.10', '2001:db8:99::10'] as const;

const DIAGNOSE = 'journalctl -n 10 -u conntrackd -u radvd -u keepalived; baton events | tail -n 25; baton status';

export interface Fault {
  inject(server: GatewayServer): unknown;
  repair(server: GatewayServer): unknown;
}

const pulled = (net: NetName): Fault => ({
  inject: (it) => it.setCarrier(net, false),
  repair: (it) => it.setCarrier(net, true),
});
const silent = (net: NetName): Fault => ({
  inject: (it) => it.setSilent(net, true),
  repair: (it) => it.setSilent(net, false),
});

export const FAULTS = {
  move: { inject: (it) => it.host.run('baton package move gateway'), repair: () => {} },
  'power-loss': { inject: (it) => it.powerOff(), repair: (it) => it.powerOn() },
  'pulled-lan': pulled('lan'),
  'pulled-wan': pulled('wan'),
  'silent-lan': silent('lan'),
  'silent-wan': silent('wan'),
  reboot: { inject: (it) => it.shutDown(), repair: (it) => it.powerOn() },
} satisfies Record<string, Fault>;
export type FaultName = keyof typeof FAULTS;
export const FAULT_NAMES = Object.keys(FAULTS) as FaultName[];

export interface SiteOptions {
  /** Distinguishes the host names of a second site in this process. */
  suffix?: string;
  /** Whether alpha is a guest with Debian 12's kernel. */
  hasGuest?: boolean;
  hasWanAddress?: boolean;
}

export class GatewaySite {
  readonly folder = createTempDirectory('gateway');
  readonly pc: Namespace;
  readonly provider: Namespace;
  readonly servers: GatewayServer[] = [];
  readonly #options: SiteOptions;
  readonly #switches: Namespace;
  readonly #cleanUps: (() => unknown)[] = [];

  constructor(options: SiteOptions = {}) {
    this.#options = options;
    this.#switches = this.#addNamespace('switches');
    this.#switches.run('sysctl', 'net.ipv6.conf.default.disable_ipv6=1');
    for (const net of NETS) this.#switches.ip(`link add ${net} up type bridge mcast_snooping 0`);
    this.addHost('switch', 'lan', ['10.77.0.254/24']);
    this.pc = this.addHost('pc', 'lan', ['10.77.0.50/24']);
    this.pc.ip('route add default via 10.77.0.100');
    this.provider = this.addHost('provider', 'wan', ['203.0.113.254/24', 'fe80::1/64', '2001:db8::fe/64']);
    this.provider.run('sysctl', 'net.ipv6.conf.all.forwarding=1');
    this.provider.ip('route add 2001:db8:77::/64 via 2001:db8::100');
    for (const address of INTERNET) this.provider.ip(`address add ${address} dev lo`);
  }

  #addNamespace(name: string): Namespace {
    const space = new Namespace('gateway', name + (this.#options.suffix ?? ''));
    this.#cleanUps.push(() => space.remove());
    return space;
  }

  addHost(name: string, net: NetName, addresses: readonly string[] = []): Namespace {
    const host = this.#addNamespace(name);
    host.run('sysctl', 'net.ipv6.conf.default.accept_dad=0');
    this.#switches.ip(`link add name ${name} master ${net} up type veth peer name eth0 netns ${host.name}`);
    host.ip('link set eth0 up');
    for (const address of addresses) host.ip(`address add ${address} dev eth0`);
    return host;
  }

  /** Starts a program that ends with the site. */
  spawn(host: Namespace, ...command: string[]): BackgroundProcess {
    const program = new BackgroundProcess('ip', ['netns', 'exec', host.name, ...command]);
    this.#cleanUps.push(() => program.stop());
    return program;
  }

  /** Boots the servers, and follows the recipe up to the section that starts baton. */
  async setUp(): Promise<void> {
    const { suffix = '', hasGuest, hasWanAddress = true } = this.#options;
    for (const [i, name] of ['alpha', 'beta'].entries()) {
      const options = {
        name: name + suffix,
        number: i + 1,
        hasWanAddress,
        switches: this.#switches,
        folder: this.folder,
      };
      const server = hasGuest && i === 0 ? new GuestServer(options) : new ContainerServer(options);
      this.servers.push(server);
      this.#cleanUps.push(() => server.powerOff());
    }
    await Promise.all(this.servers.map((server) => server.powerOn()));
    for (const part of ['the firewall', 'conntrackd', 'radvd']) await this.#follow(RECIPE, `Setting up ${part}`);
  }

  async startBaton(page = RECIPE): Promise<void> {
    const [alpha, beta] = this.servers.map(({ host }) => host);
    const key = await beta!.run('ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub');
    await alpha!.write('/root/.ssh/authorized_keys', key);
    await beta!.write('/root/.ssh/config', 'StrictHostKeyChecking accept-new\n');
    await this.#follow(page, 'Starting baton');
    if (this.#options.hasGuest) await alpha!.run('sync');
  }

  async #follow(page: string, heading: string): Promise<void> {
    for (const step of parseSection(page, heading)) {
      if (!('hosts' in step)) throw new Error(`The site cannot perform a step of the kind ${step.kind}.`);
      const script = step.kind === 'file' ? `cat > ${step.path} <<'END'\n${step.text}END` : step.line;
      await Promise.all(step.hosts.map((name) => this.servers[name === 'alpha' ? 0 : 1]!.host.run(script)));
    }
  }

  /** Returns the server to which the client and the provider send in both families, if they agree. */
  get active(): GatewayServer | undefined {
    const entries = [
      ...['10.77.0.100', 'fe80::1'].map((address) => this.pc.ip(`neigh show ${address}`)),
      ...['203.0.113.100', '2001:db8::100'].map((address) => this.provider.ip(`neigh show ${address}`)),
    ];
    return this.servers.find((server) => entries.every((entry) => NETS.some((net) => entry.includes(server.mac(net)))));
  }

  /** Waits as long as this kind of server may need. After that, the error includes the servers' logs. */
  async until(what: string, isDone: () => Promise<boolean> | boolean): Promise<void> {
    try {
      await waitUntil(what, isDone, this.#options.hasGuest ? GUEST_PATIENCE : { withinMs: 90_000, everyMs: 250 });
    } catch (error) {
      const logs = await Promise.all(this.servers.map(({ host }) => host.try(DIAGNOSE)));
      throw new Error([(error as Error).message, ...logs.map(({ text }) => text)].join('\n\n'), { cause: error });
    }
  }

  async untilBatonIsReady(): Promise<void> {
    // A guest answers probes so late that it causes warnings, and it needs many seconds for each command.
    if (this.#options.hasGuest) {
      return this.until('the standby is ready', () =>
        this.servers[1]!.host.succeeds('baton package move gateway --dry-run'),
      );
    }
    await Promise.all(
      this.servers.map(({ host }) => this.until(`${host.name} is ready`, () => host.succeeds('baton status --check'))),
    );
  }

  untilAdvertisedTo(host: Namespace): Promise<void> {
    return this.until(`${host.name} has a default route`, () => host.ip('-6 route').includes('default via fe80::1 '));
  }

  async destroy(): Promise<void> {
    for (const cleanUp of this.#cleanUps.splice(0).reverse()) await cleanUp();
    removeDirectory(this.folder);
  }
}
