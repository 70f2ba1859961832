/**
 * Takes three nodes with default settings through a move, a hung daemon and a power loss, and records what a client
 * observes. Each node is a network namespace, and a `Platform` runs batond in it. The file does not import vitest,
 * because it also runs in a guest.
 */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CommandResult } from '../../drivers/lab.js';
import { NETLINK_THREAD_NAME } from '../../drivers/namespaces/daemon-process.js';
import { compileProber, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import { AddressOwnerObserver } from '../../drivers/namespaces/watcher.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../../src/host/host-files.js';
import { Namespace } from '../drivers/linux/inside.js';
import { waitUntil, type WaitOptions } from '../kit/wait.js';

export const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
const PATIENCE: WaitOptions = { withinMs: 90_000, everyMs: 1000 };
/** The old node forwards packets for 1.5 seconds after a move, and a ping counts as lost after another second. */
const AFTER_MOVE_MS = 3000;

export interface Platform {
  /** Starts the node in this network namespace, for the first time or after `powerOff`. */
  start(node: string, namespace: string): Promise<void>;
  /** Kills the node's processes, and leaves its run directory as it is. */
  powerOff(node: string): Promise<void>;
  baton(node: string, ...args: string[]): Promise<CommandResult>;
}

export interface Failovers {
  move: { answered: number; lost: number | undefined };
  /** `isStillConfigured` tells whether the hung node still had the address, so that only its gate kept it silent. */
  hang: { isStillConfigured: boolean };
  /** The nodes that answered ARP requests after each event, once a ping had succeeded. */
  owners: Record<'move' | 'hang' | 'powerLoss' | 'return', string | null>;
  /** The number of times that two nodes answered at once. */
  overlaps: number;
}

/** The result on a platform that works. Alpha is preferred whenever it is available. */
export const EXPECTED_FAILOVERS = {
  move: { lost: 0 },
  hang: { isStillConfigured: true },
  owners: { move: 'beta', hang: 'alpha', powerLoss: 'beta', return: 'alpha' },
  overlaps: 0,
};

const numberOf = (node: string): number => NODES.indexOf(node) + 1;
const macOf = (node: string): string => `02:00:00:00:00:0${numberOf(node)}`;

export function clusterFile(key: string): string {
  const nodes = NODES.map((node) => `  ${node}: { public: { primary: eth0, address: 10.77.0.${numberOf(node)}/24 } }`);
  return `cluster: shop
key: ${key}
log: { format: text }
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
${nodes.join('\n')}
packages:
  web: { nodes: [${NODES.join(', ')}], resources: [{ address: ${ADDRESS}, net: public }] }
`;
}

export class FailoverSite {
  /** The switch, which is also the router and the client. */
  readonly #lan = new Namespace('site', 'lan');
  readonly #spaces = new Map<string, Namespace>();
  readonly #observer = new AddressOwnerObserver((mac) => NODES.find((node) => macOf(node) === mac) ?? mac);
  readonly #probers: NetworkProbeProcess[] = [];
  readonly #platform: Platform;

  constructor(platform: Platform) {
    this.#platform = platform;
    // The observer asks from MAC addresses that are not the bridge's own.
    this.#lan.ip('link add lan up promisc on address 02:00:00:00:00:fe type bridge forward_delay 0');
    this.#lan.ip('address add 10.77.0.254/24 dev lan');
  }

  namespaceOf(node: string): Namespace {
    return this.#spaces.get(node)!;
  }

  /** Throws if a step does not finish. */
  async run(): Promise<Failovers> {
    await Promise.all(NODES.map((node) => this.#boot(node)));
    await this.#probe('watch', ADDRESS, 'lan');
    await waitUntil('a node answers', () => this.#observer.currentOwner(ADDRESS) !== null, PATIENCE);
    await this.#untilHealthy('alpha');
    if (this.#observer.currentOwner(ADDRESS) !== 'alpha') await this.#move('alpha');

    const pings = await this.#probe('ping', ADDRESS);
    await sleep(200);
    const afterMove = await this.#move('beta');
    await pings.stop();
    const { answered, lost } = pings.probes(0)[0]!;

    const daemon = this.#daemonOf('beta');
    process.kill(daemon, 'SIGSTOP');
    const afterHang = await this.#successorOf('beta');
    const isStillConfigured = this.namespaceOf('beta').ip('-o address').includes(` ${ADDRESS}/`);
    process.kill(daemon, 'SIGCONT');
    await this.#untilHealthy('beta');

    this.#lan.ip('link set alpha down');
    await this.#platform.powerOff('alpha');
    const afterPowerLoss = await this.#successorOf('alpha');
    this.#lan.ip('link delete alpha');
    this.namespaceOf('alpha').remove();
    await this.#boot('alpha');
    await this.#untilHealthy('alpha');
    const afterReturn = await this.#move('alpha');

    return {
      move: { answered, lost },
      hang: { isStillConfigured },
      owners: { move: afterMove, hang: afterHang, powerLoss: afterPowerLoss, return: afterReturn },
      overlaps: this.#observer.overlaps(0).length,
    };
  }

  /** Runs `work` for each node in turn, and returns the number of pings that are lost until `address` answers too. */
  async lostDuringRollout(work: (node: string) => Promise<unknown>, address: string): Promise<number | undefined> {
    const pings = await this.#probe('ping', ADDRESS);
    await sleep(200);
    for (const node of NODES) {
      await work(node);
      await waitUntil(`${node} has a lease`, () => this.#hasLease(node), PATIENCE);
    }
    for (const node of NODES) await this.#untilHealthy(node);
    this.#lan.run('ping', '-c1', '-w5', address);
    await sleep(AFTER_MOVE_MS);
    await pings.stop();
    return pings.probes(0)[0]!.lost;
  }

  /** The platform must have ended its nodes. */
  async remove(): Promise<void> {
    await Promise.all(this.#probers.map((prober) => prober.stop()));
    for (const space of [this.#lan, ...this.#spaces.values()]) space.remove();
  }

  /** A new namespace has none of the addresses and rules of the last boot. */
  async #boot(node: string): Promise<void> {
    const space = new Namespace('site', node);
    this.#spaces.set(node, space);
    space.ip(`link add eth0 address ${macOf(node)} type veth peer name ${node} netns ${this.#lan.name}`);
    this.#lan.ip(`link set ${node} master lan up`);
    space.ip('link set eth0 up');
    space.ip(`address add 10.77.0.${numberOf(node)}/24 dev eth0`);
    await this.#platform.start(node, space.name);
  }

  async #probe(...args: string[]): Promise<NetworkProbeProcess> {
    const prober = await NetworkProbeProcess.start(await compileProber(), this.#lan.name, 'client', args, (report) =>
      this.#observer.handleReport('client', report),
    );
    this.#probers.push(prober);
    return prober;
  }

  async #hasLease(node: string): Promise<boolean> {
    const { code, stdout } = await this.#platform.baton(node, 'status', '--json');
    return code === 0 && (JSON.parse(stdout) as { lease: { leftMs: number | null } }).lease.leftMs !== null;
  }

  async #untilHealthy(node: string): Promise<void> {
    let said = '';
    await waitUntil(
      `${node} is healthy`,
      async () => {
        const { code, stdout, stderr } = await this.#platform.baton(node, 'status', '--check');
        said = stdout + stderr;
        return code === 0;
      },
      PATIENCE,
    ).catch((error: Error) => Promise.reject(new Error(`${error.message}\n${said}`)));
  }

  async #move(to: string): Promise<string | null> {
    const { code, stdout, stderr } = await this.#platform.baton(to, 'package', 'move', 'web', '--to', to);
    if (code !== 0) throw new Error(`The move to ${to} failed: ${stdout}${stderr}`);
    await sleep(AFTER_MOVE_MS);
    return this.#servingNode();
  }

  async #successorOf(node: string): Promise<string | null> {
    await waitUntil(
      `a node takes over from ${node}`,
      () => ![null, node].includes(this.#observer.currentOwner(ADDRESS)),
      PATIENCE,
    );
    return this.#servingNode();
  }

  /** Throws if the client's ping gets no answer. */
  #servingNode(): string | null {
    this.#lan.run('ping', '-c1', '-w5', ADDRESS);
    return this.#observer.currentOwner(ADDRESS);
  }

  /** Finds batond by one of its threads, because the namespace may also hold a container's init and monitor. */
  #daemonOf(node: string): number {
    const pids = execFileSync('ip', ['netns', 'pids', this.namespaceOf(node).name], { encoding: 'utf8' }).match(/\d+/g);
    const isDaemon = (pid: string): boolean =>
      listDirectoryOrEmpty(`/proc/${pid}/task`).some(
        (task) => readFileOrNull(`/proc/${pid}/task/${task}/comm`)?.trim() === NETLINK_THREAD_NAME,
      );
    const pid = pids?.find(isDaemon);
    if (pid === undefined) throw new Error(`batond is not running on ${node}.`);
    return Number(pid);
  }
}
