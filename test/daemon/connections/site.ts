/**
 * The network on which connection resets are tested and measured. `client` is on the nodes' network, and is also the
 * stateful firewall in front of `far`.
 *
 *   far ── client ── left ── alpha, beta, gamma
 */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { addNamespace } from '../../kit/namespace.js';

export const VIRTUAL_IPS = { 4: '10.77.0.100', 6: 'fd77::100' } as const;
export const PORT = 7000;

/** The script is not compiled, so a benchmark that runs from `dist` finds it among the sources. */
const ENDPOINT = fileURLToPath(new URL('endpoint.cjs', import.meta.url)).replace('/dist/test/', '/test/');

/** Returns a package that has these virtual IPs. */
export function addressPackage(nodes: readonly string[], addresses: readonly string[], more: object = {}): object {
  return { nodes, resources: addresses.map((address) => ({ address, net: 'public' })), ...more };
}

export function connectionsNetwork(nodes: readonly string[], packages: Record<string, object>): Scenario {
  const each = (of: (n: number) => unknown): object => Object.fromEntries(nodes.map((name, i) => [name, of(i + 1)]));
  const parsed = scenarioSchema.parse({
    title: 'connections after a failover',
    topology: {
      switches: ['left'],
      nodes: each(() => ({ eth0: 'left', eth1: 'left' })),
      clients: { client: { switch: 'left', addresses: ['10.77.0.254/24', 'fd77::fe/64'] } },
      routes: each(() => ['default via 10.77.0.254', 'default via fd77::fe']),
    },
    cluster: {
      nets: { public: { heartbeat: 'public', targets: ['10.77.0.254'] } },
      nodes: each((n) => ({
        public: { primary: 'eth0', standby: ['eth1'], address: [`10.77.0.${n}/24`, `fd77::${n}/64`] },
      })),
      ...(nodes.length === 2 && { quorum: 'none' }),
      packages,
    },
    steps: [],
    until: '1s',
  });
  return { ...parsed, name: 'connections' };
}

/** Runs a shell script on a host of the lab, and returns its output. */
export function runOn(lab: NamespacesLab, host: string, script: string): string {
  return execFileSync('ip', ['netns', 'exec', lab.namespaceOf(host), 'sh', '-ec', script], { encoding: 'utf8' });
}

/** Adds the host `far`. The lab removes its namespace with the others. */
export function addHostBehindFirewall(lab: NamespacesLab): void {
  addNamespace(lab.namespaceOf('far'));
  runOn(
    lab,
    'client',
    `echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad
    ip link add inside type veth peer name eth0 netns ${lab.namespaceOf('far')}
    ip address add 10.88.0.1/24 dev inside; ip address add fd88::1/64 dev inside nodad; ip link set inside up
    echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
    echo 0 > /proc/sys/net/netfilter/nf_conntrack_tcp_loose
    nft 'table inet wall { chain through { type filter hook forward priority 0; policy drop;
      ct state established,related accept; iifname inside ct state new accept; }; }'`,
  );
  runOn(
    lab,
    'far',
    `ip address add 10.88.0.2/24 dev eth0; ip address add fd88::2/64 dev eth0 nodad; ip link set eth0 up
    ip route add default via 10.88.0.1; ip route add default via fd88::1`,
  );
}

/** Makes a node accept only those TCP connections whose SYN it has seen. */
export function addStrictFirewall(lab: NamespacesLab, node: string): void {
  runOn(
    lab,
    node,
    `nft 'table inet wall { chain in { type filter hook input priority 0; meta l4proto != tcp accept;
      ct state invalid drop; ct state new tcp flags & (syn|ack) != syn drop; }; }'
    echo 0 > /proc/sys/net/netfilter/nf_conntrack_tcp_loose`,
  );
}

/** A process of `endpoint.cjs`. */
export class Endpoint {
  /** The monotonic time at which each of its connections ended. */
  readonly endedAt: number[] = [];
  readonly #child: ChildProcess;
  readonly #closed: Promise<void>;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = new Promise((resolve) => child.on('close', () => resolve()));
  }

  static serve(lab: NamespacesLab, node: string): Promise<Endpoint> {
    return Endpoint.#start(lab, node, ['serve', PORT]);
  }

  /** Opens connections that wait for data, and replaces `replacedPerSecond` of them with new ones. */
  static read(lab: NamespacesLab, host: string, to: string, count: number, replacedPerSecond = 0): Promise<Endpoint> {
    return Endpoint.#start(lab, host, ['read', to, PORT, count, replacedPerSecond]);
  }

  static #start(lab: NamespacesLab, host: string, words: (string | number)[]): Promise<Endpoint> {
    const command = ['netns', 'exec', lab.namespaceOf(host), process.execPath, ENDPOINT, ...words.map(String)];
    const child = spawn('ip', command, { stdio: ['pipe', 'pipe', 'inherit'] });
    const endpoint = new Endpoint(child);
    return new Promise((resolve, reject) => {
      child.on('close', (code) =>
        reject(new Error(`the endpoint "${words.join(' ')}" on ${host} exited with ${code}`)),
      );
      createInterface({ input: child.stdout }).on('line', (line) => {
        if (line === 'ready') resolve(endpoint);
        else endpoint.endedAt.push(Number(line.split(' ')[1]));
      });
    });
  }

  stop(): Promise<void> {
    this.#child.stdin!.on('error', () => undefined).end();
    return this.#closed;
  }
}
