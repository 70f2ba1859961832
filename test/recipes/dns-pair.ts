/** Two fresh Debian servers that are set up by the commands and files of docs/recipes/dns.md, or with keepalived instead of baton. */

import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isProgramInPath } from '../../drivers/program.js';
import { packageRoot } from '../../src/config/version.js';
import { hasSystemd } from '../daemon/systemd.js';
import { interfacesFile, keepalivedFile, VIRTUAL_IPS } from '../deb/load-balancers.js';
import type { DebianMachine } from '../deb/machine.js';
import { parseSection } from '../deb/quick-start-text.js';
import { follow } from '../deb/quick-start.js';
import { buildDeb, debianRoot } from '../deb/root.js';
import { DebianTestSite } from '../deb/site.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';
import { UPSTREAM_ZONE } from './dns-messages.js';
import type { QueryResults } from './dns-queries.js';

export const DNS_SERVERS = {
  dnsmasq: { section: 'Setting up dnsmasq', file: '/etc/dnsmasq.d/pair.conf' },
  unbound: { section: 'Setting up Unbound', file: '/etc/unbound/unbound.conf.d/pair.conf' },
} as const;

export type DnsServer = keyof typeof DNS_SERVERS;

/** The servers cannot reach a mirror, so apt's lists and cache must hold what they install. */
const CACHE_PACKAGES = [
  '--skip=cleanup/apt/lists,cleanup/apt/cache',
  '--customize-hook=APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get install -y --download-only --install-recommends dnsmasq unbound keepalived',
];
/** The upstream server signs nothing, and Debian's Unbound validates. */
const ALLOW_UNSIGNED = `mkdir -p /etc/unbound/unbound.conf.d
printf 'server:\\n domain-insecure: ${UPSTREAM_ZONE}\\n' > /etc/unbound/unbound.conf.d/unsigned.conf`;
/** The time under load before each reboot. */
const STEADY_MS = 3000;

export function whyDnsPairUnavailable(): string | null {
  if (!asRoot || !hasSystemd) return 'needs root, systemd and cgroup2';
  return ['mmdebstrap', 'dig'].every(isProgramInPath) ? null : 'needs the packages mmdebstrap and bind9-dnsutils';
}

/** Builds baton's Debian package in a new folder, which the caller removes. */
export function buildBatonPackage(): string {
  const folder = createTempDirectory('dns-package');
  try {
    buildDeb('1.0-1', folder);
  } catch (error) {
    removeDirectory(folder);
    throw error;
  }
  return folder;
}

type Program = ChildProcessByStdio<Writable, Readable, null>;

export class DnsPair {
  readonly site: DebianTestSite;
  readonly nodes: readonly [DebianMachine, DebianMachine];
  readonly #server: DnsServer;
  readonly #program: 'baton' | 'keepalived';
  readonly #clients: Program[] = [];

  /** `packageFolder` comes from `buildBatonPackage`. */
  constructor(server: DnsServer, program: 'baton' | 'keepalived', packageFolder: string) {
    const base = debianRoot('bookworm', ['ifupdown'], CACHE_PACKAGES);
    this.site = new DebianTestSite(base, createTempDirectory('dns'), packageFolder, ['eth0']);
    this.site.lan.ip('address add fd77::fe/64 dev lan nodad');
    this.nodes = [this.site.alpha, this.site.beta];
    this.#server = server;
    this.#program = program;
  }

  /** Boots the servers, and follows the recipe up to the section that tests it. */
  async setUp(): Promise<void> {
    this.#startOnLan('dns-upstream');
    await this.site.boot();
    for (const [i, node] of this.nodes.entries()) {
      await node.runAsync(`echo '${interfacesFile(i + 1)}' > /etc/network/interfaces; ip address flush eth0 scope global; ifup eth0
        echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/assume-yes; ${ALLOW_UNSIGNED}`);
      await node.runAsync(this.#program === 'baton' ? 'dpkg -i /srv/shared/baton_*.deb' : 'apt install keepalived');
    }
    await this.followSection(DNS_SERVERS[this.#server].section);
    if (this.#program === 'baton') {
      await this.followSection('Starting baton');
    } else {
      for (const [i, node] of this.nodes.entries()) {
        const text = keepalivedFile(i + 1, `/bin/systemctl --quiet is-active ${this.#server}`);
        await node.runAsync(`echo '${text}' > /etc/keepalived/keepalived.conf; systemctl restart keepalived`);
      }
    }
    await this.waitUntilReady();
  }

  /** Boots the servers with addresses from a DHCP server on the router, and installs baton and the DNS server. */
  async installOnDhcp(leaseTime = '1h'): Promise<void> {
    const options = [
      ...['--keep-in-foreground', '--conf-file=/dev/null', '--pid-file', '--leasefile-ro', '--port=0', '--no-ping'],
      ...['--interface=lan', '--dhcp-authoritative', `--dhcp-range=10.77.0.0,static,${leaseTime}`],
      ...[1, 2].map((number) => `--dhcp-host=02:00:00:00:0${number}:00,10.77.0.${number}`),
    ];
    this.#spawnOnLan('dnsmasq', ...options);
    await this.site.boot();
    for (const node of this.nodes) {
      await node.runAsync(`printf '[Match]\\nName=eth0\\n[Network]\\nDHCP=ipv4\\n' > /etc/systemd/network/eth0.network
        ip address flush eth0 scope global; systemctl enable --now systemd-networkd
        echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/assume-yes; dpkg -i /srv/shared/baton_*.deb`);
      await waitUntil(`${node.name} has a lease`, () => node.run('ip -4 address show eth0').includes('dynamic'));
    }
    await this.followSection(DNS_SERVERS[this.#server].section);
  }

  /** Returns a line for each request of a client. */
  async followSection(heading: string): Promise<string[]> {
    const results: string[] = [];
    for (const instruction of parseSection(
      readFileSync(new URL('docs/recipes/dns.md', packageRoot()), 'utf8'),
      heading,
    )) {
      const result = await follow(this.site, instruction);
      if (result) results.push(result);
    }
    return results;
  }

  /** Waits until both nodes are in order, as the recipe asks before a reboot. Returns the active node and the standby. */
  async waitUntilReady(): Promise<[DebianMachine, DebianMachine]> {
    const { alpha, beta } = this.site;
    const isReady =
      this.#program === 'baton'
        ? 'baton status --check'
        : `systemctl is-active keepalived && systemctl is-active ${this.#server}`;
    for (const node of this.nodes) {
      await waitUntil(`${node.name} is ready`, async () => (await node.tryAsync(isReady)).ok || sleep(500));
    }
    const isActive = (node: DebianMachine): boolean => node.run('ip -o address').includes(` ${VIRTUAL_IPS.ipv6}/`);
    await waitUntil('one node has the addresses', () => isActive(alpha) !== isActive(beta));
    return isActive(alpha) ? [alpha, beta] : [beta, alpha];
  }

  /** Keeps the clients querying while `during` runs, and returns what they saw. */
  async queryDuring(during: () => Promise<unknown>): Promise<QueryResults> {
    const client = this.#startOnLan('dns-queries', VIRTUAL_IPS.ipv4, VIRTUAL_IPS.ipv6);
    await once(client.stdout, 'data');
    let output = '';
    client.stdout.on('data', (piece: Buffer) => (output += String(piece)));
    await during();
    client.stdin.end();
    await once(client, 'close');
    return JSON.parse(output) as QueryResults;
  }

  /** Reboots the active node, and then the node that took over. */
  async rebootBoth(): Promise<void> {
    for (const node of await this.waitUntilReady()) {
      await sleep(STEADY_MS);
      const [active] = await this.waitUntilReady();
      if (active !== node) throw new Error(`${node.name} does not have the addresses before its reboot`);
      await this.site.shutDown(node);
      this.site.resetNetwork(node);
      await node.boot();
    }
    await this.waitUntilReady();
  }

  /** Kills the active node's DNS server under load, `afterMs` into the queries. Afterwards, it runs on both nodes again. */
  async killServer(afterMs: number): Promise<QueryResults> {
    const [active] = await this.waitUntilReady();
    const results = await this.queryDuring(async () => {
      await sleep(afterMs);
      await active.runAsync(`systemctl kill --signal=KILL ${this.#server}`);
      await sleep(4000);
    });
    await active.runAsync(`systemctl reset-failed ${this.#server}; systemctl start ${this.#server}`);
    // baton would otherwise delay the next failover.
    if (this.#program === 'baton') await active.runAsync('baton package reset-failed dns');
    return results;
  }

  journals(): string {
    const command = `journalctl --output short-precise --lines 80 -u batond -u ${this.#server}; baton status`;
    return this.nodes.map((node) => node.try(command).text).join('\n');
  }

  #startOnLan(name: string, ...args: string[]): Program {
    const path = fileURLToPath(new URL(`dist/test/recipes/${name}.js`, packageRoot()));
    return this.#spawnOnLan(process.execPath, path, ...args);
  }

  #spawnOnLan(...command: string[]): Program {
    const words = ['netns', 'exec', this.site.lan.name, ...command];
    const child = spawn('ip', words, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#clients.push(child);
    return child;
  }

  async destroy(): Promise<void> {
    await Promise.all(this.#clients.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')));
    await this.site.remove();
    removeDirectory(this.site.folder);
  }
}
