/** Builds a site in network namespaces that have no route out, and plays histories on it. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { Ms } from '../../../src/base/time.js';
import { Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { GRACE_MS, type Step } from './history.js';
import { findSilences, findStateChanges, type PingSeries } from './judge.js';
import { Server } from './server.js';
import { addressesOf, macOf, NODES, numberOf, ROUTER, SIDE, VIRTUAL_IPS, type NodeName, type Site } from './site.js';

/** No process of a lab outlives this time. */
const LIFETIME_S = 1800;
const SETTLE_MS: Ms = 60_000;
const RECENT_MS: Ms = 1500;

/** Each host has its addresses in the subnet, and also the addresses of the clients behind it. */
const HOSTS = {
  near: { own: ['10.77.0.50', 'fd77::50'], clients: { near: ['10.77.0.50', 'fd77::50'] } },
  router: { own: [ROUTER[4], ROUTER[6]], clients: { far: ['10.88.0.50', 'fd88::50'] } },
  side: { own: [SIDE[4], SIDE[6]], clients: { static: ['10.90.0.50', 'fd90::50'], policy: ['10.91.0.50'] } },
};
type HostName = keyof typeof HOSTS;

const isIpv6 = (address: string): boolean => address.includes(':');
let sitesBuilt = 0;

/** The setup of another lab can block this process for many seconds, after which timers run before the pipes are read. */
async function sleepAndReadReplies(): Promise<void> {
  await sleep(1000);
  await setImmediate();
}

export class ManagerLab {
  readonly #site: Site;
  readonly #id = `s${++sitesBuilt}`;
  readonly #folder = createTempDirectory('histories');
  readonly #lan = new Namespace('histories', `${this.#id}-lan`);
  readonly #hosts = new Map<HostName, Namespace>();
  readonly #servers = new Map<NodeName, Server>();
  readonly #processes: ChildProcess[] = [];
  readonly #series: PingSeries[] = [];

  constructor(site: Site) {
    this.#site = site;
  }

  server(node: NodeName): Server {
    return this.#servers.get(node)!;
  }

  /** Boots both servers, and waits until every client is served. */
  async start(): Promise<void> {
    this.#lan.run('sysctl', '-qw', 'net.ipv6.conf.default.disable_ipv6=1');
    this.#lan.ip('link add lan up type bridge mcast_snooping 0');
    for (const name of Object.keys(HOSTS) as HostName[]) this.#addHost(name);
    for (const node of NODES) this.#servers.set(node, new Server(this.#id, node, this.#site, this.#lan));
    if (this.#site.ipv4 === 'dhcp') this.#addDhcpServerAndCable();
    if (this.#site.ipv6 === 'advertised') this.#advertiseRouter();
    await Promise.all(NODES.map((node) => this.server(node).machine.boot()));
    this.#startClients();
    await this.#waitUntilRight(() => Promise.resolve(this.#unanswered()));
    if (this.#unanswered().length > 0) throw new Error(`At the start, ${this.#unanswered().join(', ')}`);
  }

  /** Plays the steps, repairs all cables, and returns what was wrong for a client or a host. */
  async play(steps: readonly Step[]): Promise<string[]> {
    const servers = [...this.#servers.values()];
    const before = await this.#steadyStates();
    const fromMs = Date.now();
    for (const step of steps.toSorted((a, b) => a.atMs - b.atMs)) {
      await sleep(Math.max(0, fromMs + step.atMs - Date.now()));
      this.server(step.node).perform(step);
    }
    await Promise.all(servers.map((server) => server.waitForCommands()));
    const stateChanges = async (): Promise<string[]> => {
      const after = await Promise.all(servers.map((server) => server.readState()));
      return servers.flatMap(({ node }, i) => findStateChanges(node, before[i]!, after[i]!));
    };
    const wrongNow = async (): Promise<string[]> => [...this.#unanswered(), ...(await stateChanges())];
    await this.#waitUntilRight(wrongNow, GRACE_MS);
    await Promise.all(servers.map((server) => server.returnToPrimary()));
    const lasting = await this.#waitUntilRight(wrongNow);
    const events = servers.flatMap((server) => server.events);
    return [...this.#series.flatMap((series) => findSilences(series, events, fromMs, Date.now())), ...lasting];
  }

  /** Returns each server's routes and the end of its journal, because a race with a manager seldom happens again. */
  async describeServers(): Promise<string> {
    const command = 'ip address; ip route; ip -6 route; journalctl --output short-monotonic --lines 150';
    const results = await Promise.all(NODES.map((node) => this.server(node).machine.tryAsync(command)));
    return results.map(({ text }) => text).join('\n');
  }

  async remove(): Promise<void> {
    const running = this.#processes.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((child) => (child.kill(), once(child, 'exit'))));
    for (const server of this.#servers.values()) await server.remove();
    for (const space of [...this.#hosts.values(), this.#lan]) space.remove();
    removeDirectory(this.#folder);
  }

  #addHost(name: HostName): void {
    const space = new Namespace('histories', `${this.#id}-${name}`);
    this.#hosts.set(name, space);
    // A gateway must not answer ARP for the clients behind it, which would hide a missing route.
    space.run('sysctl', '-qw', 'net.ipv4.conf.all.arp_ignore=1', 'net.ipv4.conf.all.arp_announce=2');
    space.run('sysctl', '-qw', 'net.ipv6.conf.default.accept_ra=0', 'net.ipv6.conf.default.accept_dad=0');
    space.ip(`link add eth0 up type veth peer name ${name} netns ${this.#lan.name}`);
    this.#lan.ip(`link set ${name} master lan up`);
    const { own, clients } = HOSTS[name];
    for (const address of own) space.ip(`address add ${address}/${isIpv6(address) ? 64 : 24} dev eth0`);
    for (const address of Object.values(clients).flat()) {
      if (!own.includes(address)) space.ip(`address add ${address} dev lo`);
    }
  }

  #addDhcpServerAndCable(): void {
    this.#spawn(this.#hosts.get('router')!, [
      ...['dnsmasq', '--keep-in-foreground', '--conf-file=/dev/null', '--pid-file=', '--port=0', '--interface=eth0'],
      ...['--no-ping', '--leasefile-ro', '--dhcp-authoritative', '--dhcp-range=10.77.0.0,static,1h'],
      ...NODES.map((node) => `--dhcp-host=${macOf(node, 'eth0')},${addressesOf(node)[0]}`),
    ]);
    this.server('alpha').space.ip(`link add hb0 type veth peer name hb0 netns ${this.server('beta').space.name}`);
    for (const { node, space } of this.#servers.values()) {
      space.ip(`address add 10.78.0.${numberOf(node)}/24 dev hb0`);
      space.ip('link set hb0 up');
    }
  }

  #advertiseRouter(): void {
    const [router, file] = [this.#hosts.get('router')!, join(this.#folder, 'radvd.conf')];
    router.run('sysctl', '-qw', 'net.ipv6.conf.all.forwarding=1');
    writeFileSync(file, 'interface eth0 { AdvSendAdvert on; prefix fd77::/64 { AdvAutonomous off; }; };\n');
    this.#spawn(router, ['radvd', '--nodaemon', '--logmethod=none', `--config=${file}`, `--pidfile=${file}.pid`]);
  }

  #startClients(): void {
    const targets = [
      ...VIRTUAL_IPS.map((address) => ({ address, owners: NODES })),
      ...NODES.flatMap((node) => addressesOf(node).map((address) => ({ address, owners: [node] }))),
    ];
    for (const [host, space] of this.#hosts) {
      for (const [client, sources] of Object.entries(HOSTS[host].clients)) {
        for (const { address, owners } of targets) {
          const source = sources.find((it) => isIpv6(it) === isIpv6(address));
          if (source === undefined) continue;
          this.#ping(space, ['-I', source, address], { name: `${client} to ${address}`, owners });
        }
      }
    }
    const toBeta = { name: 'alpha to beta', owners: ['beta'], sender: 'alpha' } as const;
    this.#ping(this.server('alpha').space, [addressesOf('beta')[0]], toBeta);
  }

  #ping(space: Namespace, target: string[], series: Omit<PingSeries, 'repliesMs'>): void {
    const repliesMs: Ms[] = [];
    this.#series.push({ ...series, repliesMs });
    // ping exits if it has no route at its start.
    const ping = ['sh', '-c', 'while :; do ping -n -D -i 0.5 "$@"; sleep 0.5; done', 'sh', ...target];
    createInterface({ input: this.#spawn(space, ping).stdout! }).on('line', (line) => {
      const seconds = /^\[([\d.]+)\] \d+ bytes from/.exec(line)?.[1];
      if (seconds !== undefined) repliesMs.push(1000 * Number(seconds));
    });
  }

  /** `timeout` passes a signal on to the command and all its children. */
  #spawn(space: Namespace, command: string[]): ChildProcess {
    const words = ['netns', 'exec', space.name, 'timeout', String(LIFETIME_S), ...command];
    const child = spawn('ip', words, { stdio: ['ignore', 'pipe', 'ignore'] });
    this.#processes.push(child);
    return child;
  }

  #unanswered(): string[] {
    const silent = this.#series.filter(({ repliesMs }) => Date.now() - (repliesMs.at(-1) ?? 0) > RECENT_MS);
    return silent.map(({ name }) => `${name} gets no reply`);
  }

  /** Returns what is still wrong at the time limit. A right state must last for a few seconds. */
  async #waitUntilRight(findWrong: () => Promise<string[]>, withinMs = SETTLE_MS): Promise<string[]> {
    const endMs = Date.now() + withinMs;
    for (let rightTimes = 0; rightTimes < 3; await sleepAndReadReplies()) {
      const wrong = await findWrong();
      if (wrong.length > 0 && Date.now() > endMs) return wrong;
      rightTimes = wrong.length === 0 ? rightTimes + 1 : 0;
    }
    return [];
  }

  /** Returns the servers' states once they have stopped changing. */
  async #steadyStates(): Promise<Set<string>[]> {
    const read = (): Promise<Set<string>[]> => Promise.all(NODES.map((node) => this.server(node).readState()));
    let states = await read();
    await this.#waitUntilRight(async () => {
      const earlier = states;
      states = await read();
      return NODES.flatMap((node, i) => findStateChanges(node, earlier[i]!, states[i]!));
    });
    return states;
  }
}
