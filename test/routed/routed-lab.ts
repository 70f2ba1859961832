/**
 * Runs the files in docs/samples/routed: two nodes in different subnets behind a BGP router.
 *
 *   alpha 10.0.1.2 ─┐          ┌─ client 10.0.3.2, which also runs etcd
 *                   ├─ router ─┼─ toalpha, whose packets always go to alpha
 *   beta  10.0.2.2 ─┘          └─ tobeta, whose packets always go to beta
 *
 * The last two hosts show whether a node would answer for a virtual IP although the best route leads elsewhere.
 */

import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DaemonProcess } from '../../drivers/namespaces/daemon-process.js';
import {
  labDirectory,
  labNamespaces,
  nextLabNamePrefix,
  removeLeftoverLabs,
  removeNamespace,
} from '../../drivers/namespaces/names.js';
import { namespacePids, signalAll } from '../../drivers/namespaces/power.js';
import { compileProber, monotonicMs, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import {
  BackgroundProcess,
  loadNftRules,
  runIpBatch,
  runOrThrow,
  runUnchecked,
  setSysctls,
} from '../../drivers/namespaces/shell.js';
import { packageRoot } from '../../src/config/version.js';
import { addNamespace } from '../kit/namespace.js';
import { waitUntil } from '../kit/wait.js';
import {
  establishedSessions,
  routingClient,
  startRoutingDaemon,
  PATIENCE,
  type RoutingDaemon,
} from './routing-daemons.js';

export const NODES = ['alpha', 'beta'] as const;
export type RoutedNode = (typeof NODES)[number];
export const VIRTUAL_IPS = ['192.0.2.100', '2001:db8::100'] as const;

const PINGING_HOSTS = ['client', 'toalpha', 'tobeta'] as const;
const HOSTS = [...NODES, ...PINGING_HOSTS] as const;
type Host = (typeof HOSTS)[number];

/** Returns the number of a host's subnet, which is also the number of the router's interface there. */
export const subnetOf = (host: Host): number => HOSTS.indexOf(host) + 1;
export const otherNode = (node: RoutedNode): RoutedNode => (node === 'alpha' ? 'beta' : 'alpha');

export function readSample(name: string): string {
  return readFileSync(new URL(`docs/samples/routed/${name}`, packageRoot()), 'utf8');
}

export class RoutedLab {
  readonly #prefix = nextLabNamePrefix();
  readonly #probers = new Map<Host, NetworkProbeProcess>();
  #routingDaemons: Record<RoutedNode, RoutingDaemon> = { alpha: 'bird', beta: 'bird' };
  readonly #root: string | undefined;
  readonly daemons = { alpha: this.#daemonOf('alpha'), beta: this.#daemonOf('beta') };

  /** `root` holds the files of the Debian release whose routing daemons run instead of this host's. */
  constructor(root?: string) {
    this.#root = root;
  }

  namespaceOf(host: Host | 'router'): string {
    return `${this.#prefix}-${host}`;
  }

  pathOf(...names: string[]): string {
    return join(labDirectory(this.#prefix), ...names);
  }

  #daemonOf(node: RoutedNode): DaemonProcess {
    const [folder, config] = [this.pathOf(node), this.pathOf(node, 'cluster.yaml')];
    return new DaemonProcess({ node, namespace: this.namespaceOf(node), folder, config });
  }

  async buildNetwork(): Promise<void> {
    await removeLeftoverLabs();
    mkdirSync(this.pathOf(), { mode: 0o755 });
    const router = this.namespaceOf('router');
    const all = [router, ...HOSTS.map((host) => this.namespaceOf(host))];
    for (const name of all) addNamespace(name);
    await Promise.all(all.map((name) => setSysctls(name, { 'net/ipv6/conf/default/accept_dad': 0 })));
    await setSysctls(router, {
      'net/ipv4/ip_forward': 1,
      'net/ipv6/conf/all/forwarding': 1,
      'net/ipv4/conf/all/rp_filter': 0,
      'net/ipv4/conf/default/rp_filter': 0,
    });
    const configure = (nic: string, i: number, last: number): string[] => [
      'link set lo up',
      `link set ${nic} up`,
      `address add 10.0.${i}.${last}/24 dev ${nic}`,
      `address add fd00:${i}::${last}/64 dev ${nic}`,
    ];
    await Promise.all(
      HOSTS.map(async (host) => {
        const [i, namespace] = [subnetOf(host), this.namespaceOf(host)];
        await runIpBatch(router, [
          `link add eth${i} type veth peer eth0 netns ${namespace}`,
          ...configure(`eth${i}`, i, 1),
        ]);
        await runIpBatch(namespace, [
          ...configure('eth0', i, 2),
          `route add default via 10.0.${i}.1`,
          `route add default via fd00:${i}::1`,
        ]);
      }),
    );
    for (const node of NODES) {
      const [i, from] = [subnetOf(node), `eth${subnetOf(`to${node}`)}`];
      await runIpBatch(router, [
        `route add default via 10.0.${i}.2 table ${i}`,
        `route add default via fd00:${i}::2 table ${i}`,
      ]);
      for (const family of ['-4', '-6']) {
        await runOrThrow('ip', ['-n', router, family, 'rule', 'add', 'iif', from, 'table', `${i}`]);
      }
    }
  }

  /** Starts the routing daemons with the sample files, which `edit` may change, and waits for all BGP sessions. */
  async startRouting(
    onNodes: RoutingDaemon | Record<RoutedNode, RoutingDaemon>,
    onRouter: RoutingDaemon,
    edit = (text: string): string => text,
  ): Promise<void> {
    this.#routingDaemons = typeof onNodes === 'string' ? { alpha: onNodes, beta: onNodes } : onNodes;
    const folder = this.pathOf('router-routing');
    await startRoutingDaemon(
      onRouter,
      this.namespaceOf('router'),
      folder,
      edit(readSample(`router-${onRouter}.conf`)),
      this.#root,
    );
    await Promise.all(
      NODES.map((node) => {
        const [i, daemon] = [subnetOf(node), this.#routingDaemons[node]];
        const text = edit(readSample(`node-${daemon}.conf`))
          .replaceAll('10.0.1.', `10.0.${i}.`)
          .replaceAll('fd00:1:', `fd00:${i}:`);
        return startRoutingDaemon(daemon, this.namespaceOf(node), this.pathOf(`${node}-routing`), text, this.#root);
      }),
    );
    await waitUntil(
      'all BGP sessions are established',
      async () => (await establishedSessions(onRouter, folder, this.#root)) === 4,
      PATIENCE,
    );
  }

  /** Returns the sample with the session checks for the nodes' routing daemons, directed to each node's own socket. */
  #sampleConfig(): string {
    const sample = readSample('cluster.yaml');
    const ofFrr = sample.match(/vtysh .*/g)!;
    return sample.replace(/\/usr\/sbin\/birdc [^']*/g, (ofBird) => {
      const tests = { bird: ofBird, frr: ofFrr.shift()! };
      const cases = NODES.map((node) => {
        const daemon = this.#routingDaemons[node];
        const client = routingClient(daemon, this.pathOf(`${node}-routing`), this.#root);
        return `*-${node}) ${tests[daemon].replace(/^\S+/, client.join(' '))};;`;
      });
      return `case $(ip netns identify) in ${cases.join(' ')} *) false;; esac`;
    });
  }

  /** Starts etcd and both daemons with the sample configuration, which `edit` may change. */
  async startCluster(edit = (text: string): string => text): Promise<void> {
    const url = 'http://10.0.3.2:2379';
    const etcd = [
      'etcd',
      '--data-dir',
      this.pathOf('etcd'),
      '--listen-client-urls',
      url,
      '--advertise-client-urls',
      url,
    ];
    const quickElection = ['--heartbeat-interval', '20', '--election-timeout', '100'];
    new BackgroundProcess('ip', ['netns', 'exec', this.namespaceOf('client'), ...etcd, ...quickElection]);
    const key = this.pathOf('cluster.key');
    writeFileSync(key, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
    for (const node of NODES) {
      mkdirSync(this.pathOf(node), { mode: 0o700 });
      writeFileSync(
        this.pathOf(node, 'cluster.yaml'),
        edit(this.#sampleConfig()).replace('/etc/baton/cluster.key', key),
      );
    }
    await Promise.all(NODES.map((node) => this.daemons[node].start()));
  }

  /** Starts pinging every virtual IP once per millisecond, along the best route and directly to each node. */
  async startPinging(addresses: readonly string[] = VIRTUAL_IPS): Promise<void> {
    const [program, words] = [await compileProber(), addresses.flatMap((address) => ['ping', address])];
    for (const host of PINGING_HOSTS) {
      this.#probers.set(host, await NetworkProbeProcess.start(program, this.namespaceOf(host), host, words));
    }
  }

  /** Returns the node to which the router sends all of these addresses, or null if there is no such node. */
  async routedTo(addresses: readonly string[] = VIRTUAL_IPS): Promise<RoutedNode | null> {
    const routes = await Promise.all(
      addresses.map((address) => runUnchecked('ip', ['-n', this.namespaceOf('router'), 'route', 'get', address])),
    );
    return NODES.find((node) => routes.every(({ stdout }) => stdout.includes(` dev eth${subnetOf(node)} `))) ?? null;
  }

  /** Returns whether the host's pings to all virtual IPs have been answered without a pause for the last 200 ms. */
  isAnswered(host: (typeof PINGING_HOSTS)[number]): boolean {
    const probes = this.#probers.get(host)!.probes(monotonicMs() - 200);
    return probes.length > 0 && probes.every(({ gaps, answered }) => answered > 0 && gaps.length === 0);
  }

  /** Returns the longest time since `since` for which the client got no answer from one of the virtual IPs. */
  longestOutageMs(since: number): number {
    const gaps = this.#probers
      .get('client')!
      .probes(since)
      .flatMap((probe) => probe.gaps);
    return Math.max(0, ...gaps.map(({ fromMs, toMs }) => toMs - fromMs));
  }

  /** Returns for how long both nodes have answered for the same virtual IP since `since`. */
  bothAnsweredMs(since: number): number {
    // The probers report an outage only after a few milliseconds, so the most recent moments are left out.
    const end = monotonicMs() - since - 100;
    const probes = NODES.flatMap((node) => this.#probers.get(`to${node}`)!.probes(since));
    const overlaps = VIRTUAL_IPS.filter((address) => probes.some((probe) => probe.address === address)).map(
      (address) => {
        const gaps = probes.filter((probe) => probe.address === address).flatMap((probe) => probe.gaps);
        let [coveredUntil, uncoveredMs] = [0, 0];
        for (const { fromMs, toMs } of [...gaps, { fromMs: end, toMs: end }].sort((a, b) => a.fromMs - b.fromMs)) {
          uncoveredMs += Math.max(0, Math.min(end, fromMs) - coveredUntil);
          coveredUntil = Math.max(coveredUntil, toMs);
        }
        return uncoveredMs;
      },
    );
    return Math.max(...overlaps);
  }

  /** Makes the router drop the node's packets that match this nftables expression. The link keeps its carrier. */
  async dropFrom(node: RoutedNode, match = ''): Promise<void> {
    const chain = `type filter hook prerouting priority 0; iifname eth${subnetOf(node)} ${match} drop;`;
    await loadNftRules(this.namespaceOf('router'), `table inet faults { chain in { ${chain} }; }`);
  }

  async stopDropping(): Promise<void> {
    await loadNftRules(this.namespaceOf('router'), 'delete table inet faults');
  }

  /** The router sees neither a loss of carrier, as behind a switch, nor that the kernel closes the BGP connections. */
  async powerOff(node: RoutedNode): Promise<void> {
    const pids = await namespacePids(this.namespaceOf(node));
    await this.dropFrom(node);
    signalAll(pids, 'SIGKILL');
  }

  async destroy(): Promise<void> {
    await Promise.all((await labNamespaces(this.#prefix)).map(removeNamespace));
    rmSync(this.pathOf(), { recursive: true, force: true, maxRetries: 5 });
  }
}
