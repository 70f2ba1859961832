/**
 * The lab in which recipes run with shared disks and real power losses. Every host is Debian 12 with systemd and the
 * shipped units, and has the name and address that the samples use. The guests run in real time on emulated processors.
 *
 *     alpha, beta   10.77.0.1, .2   guests with eth0, eth1 and the shared disks
 *     gamma         10.77.0.3       a container on the host's kernel: the third vote, and the place to run commands quickly
 *     client        10.77.0.253     an optional guest, for clients that need a kernel of their own
 *     second        10.77.0.252     a name for a second client in that guest
 *     router        10.77.0.254     the ping target, and the power switch that guest/power-switch asks
 */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { BackgroundProcess, runIpBatch } from '../../../drivers/namespaces/shell.js';
import { DebianMachine } from '../../deb/machine.js';
import { debianRoot } from '../../deb/root.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { waitUntil } from '../../kit/wait.js';
import { fetchGuestKernel } from '../kernel.js';
import { VmNetwork } from '../segment.js';
import { SLOW_GUEST_TIMING } from '../timing.js';
import { measureCounterKhz } from './counter.js';
import { batonDisk, hostFiles, rootDisk, writeInitramfs } from './disks.js';
import { Container, Guest, GUEST_PATIENCE, type LabHost } from './host.js';
import type { PageStep } from './page.js';

const PACKAGES = ['udev', 'kmod', 'lvm2', 'e2fsprogs', 'psmisc', 'procps', 'netbase', 'resource-agents'];
const ADDRESSES = { alpha: '10.77.0.1', beta: '10.77.0.2', gamma: '10.77.0.3', client: '10.77.0.253' };
/** The number of each guest's first tap device, and how many it has. */
const TAPS = { alpha: [0, 2], beta: [2, 2], client: [4, 1] } as const;
/** batond needs about 30 times its usual CPU time in a guest, and on a busy host the guest gets only part of a core. */
export const LAB_TIMING = {
  ...SLOW_GUEST_TIMING,
  poll: '60s',
  carrierPoll: '10s',
  heartbeat: '4s',
  nodeTimeout: '25s',
  margin: '1s',
};
/** The monitors of a few agents would keep an emulated processor busy at the default interval. */
export const LAB_MONITOR_INTERVAL = '180s';

export interface RecipeLabOptions {
  /** The Debian packages that the recipe needs besides LVM and the resource agents. All hosts have them. */
  packages: readonly string[];
  /** The number of empty shared disks of 512 MB, which are /dev/vdc, /dev/vdd and so on. */
  sharedDisks: number;
  hasClient?: boolean;
  /** The units that never start on a host. */
  masked?: (host: string) => readonly string[];
}

interface Sample {
  nodes: Record<string, Record<string, { standby?: string[] }>>;
  packages: Record<string, { resources: { ocf?: object }[] }>;
}

/**
 * Replaces a sample's fence agents with the lab's power switch. To relieve the emulated processors, it also slows down the
 * timing and the monitors, gives agents more time, and removes the standby interfaces.
 */
export function labConfig(sample: string): string {
  const fenceAgents = [{ command: ['/usr/local/sbin/power-switch'], action: 'reboot', cuts: 'power' }];
  const config = parse(sample) as Sample;
  for (const interfaces of Object.values(config.nodes).flatMap((nets) => Object.values(nets))) {
    delete interfaces.standby;
  }
  for (const { ocf } of Object.values(config.packages).flatMap(({ resources }) => resources)) {
    if (ocf) {
      Object.assign(ocf, { every: LAB_MONITOR_INTERVAL, timeout: '5m' }, 'depths' in ocf && { depths: { 10: '10m' } });
    }
  }
  return stringify({ ...config, fenceAgents, timing: LAB_TIMING });
}

export class RecipeLab {
  readonly folder = createTempDirectory('vm');
  /** The nodes that a fence agent has turned off, in order. They stay off until the test calls `powerOn`. */
  readonly fenced: string[] = [];
  readonly #hosts = new Map<string, LabHost>();
  readonly #cleanUps: (() => unknown)[] = [];

  get servers(): [Guest, Guest] {
    return [this.guest('alpha'), this.guest('beta')];
  }

  get gamma(): LabHost {
    return this.host('gamma');
  }

  host(name: string): LabHost {
    const host = this.#hosts.get(name);
    if (host === undefined) throw new Error(`The lab has no host ${name}.`);
    return host;
  }

  guest(name: string): Guest {
    const host = this.host(name);
    if (!(host instanceof Guest)) throw new Error(`${name} is not a guest.`);
    return host;
  }

  /** Builds the network and boots all hosts. batond is installed, but neither configured nor enabled. */
  async start({ packages, sharedDisks, hasClient = false, masked = () => [] }: RecipeLabOptions): Promise<void> {
    const { folder } = this;
    const kernel = fetchGuestKernel('6.1');
    const root = debianRoot('bookworm', [...PACKAGES, ...packages]);
    const counterKhz = measureCounterKhz(folder);
    const shared = join(folder, 'baton');
    const disks = [batonDisk(shared)];
    for (let i = 0; i < sharedDisks; i++) {
      disks.push(join(folder, `shared-${i}.img`));
      execFileSync('truncate', ['--size', '512M', disks.at(-1)!]);
    }
    const filesOf = (name: keyof typeof ADDRESSES) =>
      hostFiles({ name, address: ADDRESSES[name], masked: masked(name) }, { ...ADDRESSES, second: '10.77.0.252' });

    const network = await VmNetwork.build('recipe', Array<string>(5).fill('lan'));
    this.#cleanUps.push(() => network.destroy());
    await this.#addPowerSwitch(await network.addNode('router', ['lan']));

    const namespace = await network.addNode('gamma', ['lan', 'lan']);
    const gamma = new DebianMachine({ name: 'gamma', base: root, folder: join(folder, 'gamma'), shared, namespace });
    filesOf('gamma').writeTo(join(folder, 'gamma/upper'));
    this.#hosts.set('gamma', new Container(gamma));
    this.#cleanUps.push(() => gamma.end());

    const guests = (['alpha', 'beta', ...(hasClient ? (['client'] as const) : [])] as const).map((name) => {
      const [image, disk] = [join(folder, `${name}.cpio`), join(folder, `${name}.img`)];
      writeInitramfs(image, kernel, filesOf(name));
      execFileSync('cp', ['--sparse=always', rootDisk(root, kernel), disk]);
      const guest = new Guest({
        kernel,
        image,
        folder,
        name,
        memoryMb: 768,
        counterKhz,
        namespace: network.namespace,
        cards: VmNetwork.cards(TAPS[name][1], TAPS[name][0]),
        disks: [disk, ...(name === 'client' ? disks.slice(0, 1) : disks)],
      });
      this.#hosts.set(name, guest);
      this.#cleanUps.push(() => guest.powerOff());
      return guest;
    });
    await Promise.all([gamma.boot(), ...guests.map((guest) => guest.powerOn())]);
  }

  async #addPowerSwitch(namespace: string): Promise<void> {
    const path = join(this.folder, 'power.sock');
    const server: Server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (line) => {
        const guest = this.#hosts.get(String(line).trim());
        if (!(guest instanceof Guest)) return void socket.end('unknown\n');
        this.fenced.push(guest.name);
        void guest.powerOff().then(() => socket.end('off\n'));
      });
    }).listen(path);
    await runIpBatch(namespace, ['address add 10.77.0.254/24 dev eth0']);
    const relay = new BackgroundProcess('ip', [
      'netns',
      'exec',
      namespace,
      'socat',
      'TCP-LISTEN:623,fork',
      `UNIX:${path}`,
    ]);
    this.#cleanUps.push(
      () => server.close(),
      () => relay.stop(),
    );
  }

  /** Runs the steps of a page in order, each on all of its hosts at once. */
  async follow(steps: readonly PageStep[]): Promise<void> {
    for (const { hosts, script } of steps) await Promise.all(hosts.map((name) => this.host(name).run(script)));
  }

  /** Installs a new cluster key, and a sample as adapted by `labConfig`, on the three nodes. */
  async installCluster(sample: string): Promise<void> {
    const key = randomBytes(32).toString('hex');
    const install = async (node: LabHost): Promise<void> => {
      await node.write('/etc/baton/cluster.key', key, '600');
      await node.write('/etc/baton/cluster.yaml', labConfig(sample), '600');
    };
    await Promise.all([...this.servers, this.gamma].map(install));
  }

  /** Waits until `baton status --check` finds no problem. */
  waitUntilHealthy(): Promise<void> {
    return waitUntil('the cluster is healthy', () => this.gamma.succeeds('baton status --check'), GUEST_PATIENCE);
  }

  /** Returns the status and the end of each node's journal, to explain a failure. */
  async diagnose(): Promise<string> {
    const texts: string[] = [];
    for (const host of this.#hosts.values()) {
      const script = host === this.gamma ? 'baton status' : 'journalctl --no-pager -n 40';
      const { text } = await host.try(script).catch((error: Error) => ({ text: error.message }));
      texts.push(`${host.name}# ${script}\n${text}`);
    }
    return texts.join('\n');
  }

  async destroy(): Promise<void> {
    for (const cleanUp of this.#cleanUps.splice(0).reverse()) await cleanUp();
    if (process.env['BATON_VM_KEEP'] === undefined) removeDirectory(this.folder);
    else console.log(`kept: ${this.folder}`);
  }
}

/** Runs a test in a new lab, and removes the lab afterward, even if the test is interrupted. */
export async function withRecipeLab(options: RecipeLabOptions, run: (lab: RecipeLab) => Promise<void>): Promise<void> {
  const lab = new RecipeLab();
  const interrupt = (): void => void lab.destroy().then(() => process.exit(1));
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    await lab.start(options);
    await run(lab);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${await lab.diagnose()}`, { cause: error });
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
    await lab.destroy();
  }
}
