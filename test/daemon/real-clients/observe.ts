/** Runs rows side by side in one cluster with default settings, and records what the clients and the operator see. */

import { appendFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { getPriority, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { stringify } from 'yaml';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { runIpBatch, setSysctls } from '../../../drivers/namespaces/shell.js';
import type { NodeStatus } from '../../../src/core/status.js';
import { describeAlarms } from '../../../src/render/alarm/describe.js';
import { serviceStates, type Severity } from '../../../src/render/alarm/service-state.js';
import { scenario } from '../../bench/network.js';
import { NamespaceProcess } from '../../drivers/linux/process.js';
import type { ClientGroup, Row } from './rows.js';
import { addressOf, HOSTS, NODES, Site, type Family } from './site.js';
import type { Attempt, Client, Order } from './traffic.js';

/** What one node reports about a package. */
export interface Sample {
  at: number;
  node: string;
  activeNode: string | null;
  /** The worst severity of the package's state and alarms. It is null if the package is green. */
  severity: Severity | null;
  portCount: number;
  text: string;
}

/** All times are relative to the beginning of the change. */
export interface Observation {
  /** The time at which the change was complete. */
  changedAt: number;
  /** Why the change could not be made, or null. */
  error: string | null;
  samples: Sample[];
  groups: (ClientGroup & { attempts: Attempt[] })[];
  /** The causes of the package's moves. */
  moves: string[];
  filteredPackets: number | null;
  /** A description for the message of a failed assertion. */
  story: string;
}

/** The clients run for this long before the changes, so that the probes have passed and the ports have been used. */
const SETTLING_MS = 10_000;
const SAMPLE_INTERVAL_MS = 1000;
/** The changes begin one after another, so that no restart of a server has to wait for the processor. */
const CHANGE_INTERVAL_MS = 400;
const LAST_ATTEMPTS_MS = 3500;
/** All processes inherit this. On a busy host, a client or server that waits for the processor would look like an outage. */
const NICENESS = -10;
const WAIT = { timeout: 60_000, interval: 500 };
/** The sources of a SYN flood. The nodes send their replies to the router, which has no route for them. */
const FORGED = { 4: { start: '198.18.', net: '198.18.0.0/16' }, 6: { start: '2001:db8::', net: '2001:db8::/64' } };
const PROTOCOLS = { nginx: 'http', dnsmasq: 'dns', unbound: 'dns', redis: 'redis', openvpn: null } as const;

async function buildNetwork(lab: NamespacesLab): Promise<void> {
  const prefixes = (host: number): string[] => [`${addressOf(4, host)}/24`, `${addressOf(6, host)}/64`];
  const routers = [addressOf(4, HOSTS.router), addressOf(6, HOSTS.router)];
  const topology = {
    switches: ['switch'],
    nodes: Object.fromEntries(NODES.map((node) => [node, { eth0: 'switch' }])),
    clients: {
      client: { switch: 'switch', addresses: HOSTS.clients.flatMap(prefixes) },
      router: { switch: 'switch', addresses: prefixes(HOSTS.router) },
    },
  };
  const cluster = {
    quorum: 'none',
    nets: { public: { heartbeat: 'public', targets: routers } },
    nodes: Object.fromEntries(NODES.map((it) => [it, { public: { primary: 'eth0', address: prefixes(HOSTS[it]) } }])),
  };
  await lab.build(scenario('real-clients', topology, cluster));
  for (const host of [...NODES, 'client']) {
    const settings = { 'net/ipv4/ip_nonlocal_bind': 1, 'net/ipv6/ip_nonlocal_bind': 1 };
    await setSysctls(lab.namespaceOf(host), settings);
  }
  const defaultRoutes = routers.map((router) => `route add default via ${router}`);
  for (const node of NODES) await runIpBatch(lab.namespaceOf(node), defaultRoutes);
  await setSysctls(lab.namespaceOf('client'), { 'net/ipv4/conf/all/arp_announce': 2 });
  await runIpBatch(lab.namespaceOf('client'), [`route add local ${FORGED[4].net} dev lo`]);
}

function packageOf({ service, check, ports, clients }: Row, site: Site): object {
  const protocol = PROTOCOLS[service];
  const endpoint = `${site.family === 6 ? '[::1]' : site.loopback}:${site.ports[check === 'health-port' ? 'extra' : 'main']}`;
  const checks = {
    http: { http: `http://${endpoint}/health` },
    dns: { dns: 'example.lan', server: endpoint },
    redis: { tcp: endpoint },
  };
  const addresses = new Set([site.addresses.first, ...clients.map(({ address = 'first' }) => site.addresses[address])]);
  return {
    nodes: [...NODES],
    resources: [...addresses].map((address) => ({ address, net: 'public' })),
    ...(check !== 'none' && { checks: [check === 'tcp' ? { tcp: endpoint } : checks[protocol!]] }),
    ...(ports && { ports: ports.map((port) => `${site.ports[port]}/${site.transport}`) }),
  };
}

/** Returns the clients of each group. The clients of one address and port all have different source addresses. */
function clientsOf(row: Row, site: Site): Client[][] {
  let next = 0;
  return row.clients.map(({ habit, count, address = 'first', port = 'main', path }) =>
    Array.from({ length: count }, () => {
      const host = site.addresses[address];
      const family = isIPv6(host) ? 6 : 4;
      const source = addressOf(family, HOSTS.clients[next % HOSTS.clients.length]!);
      const from = habit === 'flood' ? FORGED[family].start : source;
      const protocol = PROTOCOLS[row.service]!;
      return { id: `${site.name}/${next++}`, protocol, habit, from, host, port: site.ports[port], path };
    }),
  );
}

function samplesOf(status: NodeStatus): Map<string, Sample> {
  const alarms = describeAlarms(status);
  const at = Date.now();
  return new Map(
    serviceStates(status).map(({ name, node: activeNode, severity, evidence }, i) => {
      const own = alarms.filter(({ about }) => about.package === name);
      const severities = [severity, ...own.map((alarm) => alarm.severity)];
      const worst = (['critical', 'warning'] as const).find((it) => severities.includes(it)) ?? null;
      const text = [evidence, ...own.map(({ code }) => code)].join('; ');
      const portCount = status.packages[i]!.ports?.length ?? 0;
      return [name, { at, node: status.node, activeNode, severity: worst, portCount, text }];
    }),
  );
}

class Run {
  readonly #lab = new NamespacesLab();
  readonly #rows: { row: Row; site: Site; clients: Client[][]; beganAt: number; changedAt: number }[];
  readonly #samples: Map<string, Sample>[] = [];
  readonly #errors = new Map<Row, string>();
  #traffic: NamespaceProcess<Order, Attempt> | undefined;

  constructor(rows: readonly Row[], family: Family) {
    this.#rows = rows.map((row, index) => {
      const site = new Site(this.#lab, family, row.service, index);
      return { row, site, clients: clientsOf(row, site), beganAt: NaN, changedAt: NaN };
    });
  }

  async start(): Promise<void> {
    const lab = this.#lab;
    await buildNetwork(lab);
    this.#traffic = new NamespaceProcess({ name: lab.namespaceOf('client') }, new URL('traffic.ts', import.meta.url));
    for (const { row, site } of this.#rows) {
      for (const node of NODES) await site.serve(node);
      if (row.hasExtraServer) for (const node of NODES) await site.serve(node, { port: site.ports.extra });
      await row.prepare?.(site);
    }
    // The lab would start its own servers for the checks of packages that it knows.
    const packages = Object.fromEntries(this.#rows.map(({ row, site }) => [site.name, packageOf(row, site)]));
    for (const node of NODES) appendFileSync(lab.pathOf(node, 'cluster.yaml'), stringify({ packages }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await vi.waitFor(async () => {
      const { packages } = (await lab.status('alpha'))!;
      const isReady = packages.map((it) => it.state === 'running' && it.node === 'alpha' && it.ready?.ok);
      expect(packages.filter((_, i) => !isReady[i])).toEqual([]);
    }, WAIT);
    for (const { row, clients } of this.#rows) this.#order('start', row, clients, ({ only }) => only !== 'after');
    await this.#traffic.next(() => true);
    await sleep(SETTLING_MS);
  }

  #order(verb: 'start' | 'stop', row: Row, clients: Client[][], isMeant: (group: ClientGroup) => boolean): void {
    for (const client of clients.filter((_, i) => isMeant(row.clients[i]!)).flat()) {
      this.#traffic!.send(verb === 'start' ? { start: client } : { stop: client.id });
    }
  }

  async change(watchMs: number): Promise<void> {
    this.#lab.begin();
    await this.#sample();
    const changes = this.#rows.map(async (entry, i) => {
      const { row, site, clients } = entry;
      await sleep(i * CHANGE_INTERVAL_MS);
      entry.beganAt = Date.now();
      this.#order('stop', row, clients, ({ only }) => only === 'before');
      this.#order('start', row, clients, ({ only }) => only === 'after');
      try {
        await row.change(site);
      } catch (error) {
        this.#errors.set(row, String(error));
      }
      entry.changedAt = Date.now();
    });
    let isOver = false;
    const watch = Promise.all(changes).then(() => sleep(watchMs).then(() => (isOver = true)));
    for (; !isOver; await Promise.race([watch, sleep(SAMPLE_INTERVAL_MS)])) await this.#sample();
    for (const { row, clients } of this.#rows) this.#order('stop', row, clients, () => true);
    await sleep(LAST_ATTEMPTS_MS);
  }

  async #sample(): Promise<void> {
    for (const node of NODES) this.#samples.push(samplesOf(await vi.waitUntil(() => this.#lab.status(node), WAIT)));
  }

  async observations(): Promise<Map<Row, Observation>> {
    const attempts = this.#traffic!.drainMessages().sort((a, b) => a.at - b.at);
    const journal = this.#lab.journal();
    const observations = new Map<Row, Observation>();
    for (const { row, site, clients, beganAt, changedAt } of this.#rows) {
      const shift = <T extends { at: number }>(item: T): T => ({ ...item, at: item.at - beganAt });
      const samples = this.#samples.map((all) => shift(all.get(site.name)!));
      const groups = row.clients.map((group, i) => ({
        ...group,
        attempts: attempts.filter(({ id }) => clients[i]!.some((client) => client.id === id)).map(shift),
      }));
      const placements = journal.filter((it) => it.event === 'placed' && it.package === site.name && it.to !== 'halt');
      const moves = placements.flatMap(({ cause }) => (cause === 'first-placement' ? [] : String(cause)));
      const news = samples.filter((it, i) => it.text !== samples[i - NODES.length]?.text);
      const lines = news.map((it) => `${it.at} ms, ${it.node}: ${it.severity ?? 'green'}: ${it.text}`);
      const decisions = journal.filter(
        (it) => it.at > 0 && (it.event === 'placed' ? it.package === site.name : it.event === 'coordinator'),
      );
      const events = decisions.map((it) => JSON.stringify(it));
      const story = [`${site.name} changed at ${changedAt - beganAt} ms`, ...lines, ...events, ''].join('\n');
      const filteredPackets = await site.filteredPackets();
      const error = this.#errors.get(row) ?? null;
      observations.set(row, { changedAt: changedAt - beganAt, error, samples, groups, moves, filteredPackets, story });
    }
    return observations;
  }

  logs(): string {
    const daemons = Object.values(this.#lab.logs()).map((log) => log.slice(-3000));
    return [...this.#rows.flatMap(({ site }) => site.logs()), ...daemons].join('\n');
  }

  async stop(): Promise<void> {
    await Promise.all([this.#traffic?.end(), ...this.#rows.map(({ site }) => site.stop())]);
    await this.#lab.destroy();
  }
}

/** Makes the change of every row, and watches until `watchMs` after the last one. */
export async function observe(rows: readonly Row[], family: Family, watchMs: number): Promise<Map<Row, Observation>> {
  const run = new Run(rows, family);
  const priority = getPriority();
  setPriority(NICENESS);
  try {
    await run.start();
    await run.change(watchMs);
    return await run.observations();
  } catch (error) {
    console.error(run.logs());
    throw error;
  } finally {
    await run.stop();
    setPriority(priority);
  }
}
