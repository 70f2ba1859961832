/**
 * Two nodes of the kernel lab with an ext4 file system on a shared disk, and a third node that only votes.
 *
 * Each daemon has its own mount namespace, so a mount belongs to one node. However, all nodes share one page cache, so
 * data that a killed node had not flushed would still reach the disk. A power cut therefore copies the disk image, and
 * the next active node gets the copy.
 */

import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../drivers/scenario/fault.js';
import { waitUntil } from '../kit/wait.js';
import { SITE_NODES, WebSiteFixture } from './web-site.js';

/**
 * Returns why the shared disk scenarios cannot run here, or null if they can. `more` maps further required files to
 * their Debian packages.
 */
export function whySharedDiskUnavailable(more: Record<string, string> = {}): string | null {
  const files = {
    '/usr/lib/ocf/resource.d/heartbeat/Filesystem': 'resource-agents',
    '/sbin/mkfs.ext4': 'e2fsprogs',
    '/bin/fuser': 'psmisc',
    '/sbin/modprobe': 'kmod',
    ...more,
  };
  const missing = Object.entries(files).flatMap(([path, debian]) => (existsSync(path) ? [] : debian));
  if (missing.length > 0) return `needs: apt-get install ${missing.join(' ')}`;
  return kernelLabUnavailableReason() ?? (existsSync('/dev/loop-control') ? null : 'needs loop devices');
}

/**
 * The script that cuts a node's power. It suspends the node's processes and takes its link down before copying the
 * image, then compares the copy to confirm that the kernel wrote nothing meanwhile.
 */
const POWER = `set -e
[ -e fence-fails ] && { echo 'the device does not answer'; exit 1; }
[ "$1" = off ] || exit 0
exec 9> power.lock; flock 9
pids() { ip netns pids "$lab$node"; }
node=$2
pids | xargs -r kill -STOP || true
ip -n "$lab$node" link set eth0 down
if pids | sed 's|.*|/proc/&/mounts|' | xargs -r grep -qs " $PWD/mnt "; then
  until cp --sparse=always image copy && cmp -s image copy; do :; done
  mv copy image
  old=$(readlink disk)
  ln -sfn "$(losetup --find --show image)" disk
  losetup --detach "$old"
fi
# baton-run ends by itself when it has reaped the rest: the next database takes a zombie for a server that runs.
while [ -n "$(pids)" ]; do
  for pid in $(pids); do grep -qs baton-run /proc/$pid/comm || kill -KILL $pid || true; done
  pids | xargs -r kill -CONT || true
done`;

export class SharedDiskFixture extends WebSiteFixture {
  readonly mountPoint = join(this.folder, 'mnt');
  /** The number of samples in which both nodes had the disk mounted. */
  doubles = 0;
  readonly #keepers = new Map<string, number>();
  #watch: NodeJS.Timeout | undefined;

  shell(script: string): string {
    return execFileSync('/bin/sh', ['-ec', script], { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' });
  }

  /** Creates the file system. `fill` holds shell commands that put the initial files into the folder `seed`. */
  format(fill = ''): void {
    chmodSync(this.folder, 0o755);
    process.once('exit', this.#detach);
    mkdirSync(this.mountPoint);
    mkdirSync('/run/resource-agents', { recursive: true });
    const make = 'mkfs.ext4 -q -E lazy_itable_init=0 -d seed image 128M; rm -r seed';
    this.shell(`mkdir seed\n${fill}\n${make}; ln -s "$(losetup --find --show image)" disk`);
  }

  filesystem(more = {}): object {
    const parameters = {
      device: join(this.folder, 'disk'),
      directory: this.mountPoint,
      fstype: 'ext4',
      run_fsck: 'force',
      ...more,
    };
    return { ocf: { agent: 'ocf:heartbeat:Filesystem', parameters, every: '1s', timeout: '10s' } };
  }

  /** Builds and starts the cluster. `cuts` selects whether the fence agent cuts power or switch ports. */
  async startCluster(web: object, cuts: 'power' | 'ports' = 'power'): Promise<void> {
    const lab = this.lab.namespaceOf('');
    const power = this.write('power', `cd ${this.folder}; lab=${lab}\n${POWER}`);
    const ports = this.write('ports', `[ "$1" = on ] || ip -n "${lab}$2" link set eth0 down`);
    await this.build(web, 'default', { fenceAgents: [{ command: ['/bin/sh', { power, ports }[cuts]], cuts }] });
    await this.start();
    for (const node of SITE_NODES) await this.#findKeeper(node);
    this.#watch = setInterval(() => (this.doubles += Number(this.mountingNodes().length > 1)), 10);
  }

  /** Returns the nodes that have the disk mounted, according to the kernel's mount tables. */
  mountingNodes(): string[] {
    return SITE_NODES.filter((node) => {
      try {
        return readFileSync(`/proc/${this.#keepers.get(node)}/mounts`, 'utf8').includes(` ${this.mountPoint} `);
      } catch {
        return false;
      }
    });
  }

  /** Returns the command prefix that runs a command in the node's mount namespace. */
  nsenterCommand(node: string): string[] {
    return ['nsenter', '--mount', '--target', String(this.#keepers.get(node))];
  }

  async powerOff(node: string): Promise<void> {
    await promisify(execFile)('/bin/sh', [join(this.folder, 'power'), 'off', node]);
  }

  /** Boots a node that is powered off. */
  async boot(node: string): Promise<void> {
    await this.lab.injectFault(parseFault(`power-off ${node}`));
    await this.lab.clearFault(parseFault(`power-off ${node}`));
    await this.#findKeeper(node);
    await waitUntil(`${node} is ready`, async () => {
      const status = await this.lab.status('gamma');
      return status?.packages[0]!.ready?.ok === true && status.membership!.fences.length === 0;
    });
  }

  async #findKeeper(node: string): Promise<void> {
    await waitUntil(`${node} has a keeper`, async () => (await this.processes(node, 'baton-keeper')).length === 1);
    this.#keepers.set(node, Math.min(...(await this.processes(node, 'baton-keeper'))));
  }

  /** Detaches the loop device, which disappears when its last user closes it. */
  readonly #detach = (): void =>
    void spawnSync('/bin/sh', ['-c', 'losetup --detach "$(readlink disk)"; rm image'], { cwd: this.folder });

  override async end(): Promise<void> {
    clearInterval(this.#watch);
    process.off('exit', this.#detach);
    this.#detach();
    await super.end();
  }
}

export async function withSharedDisk<T>(scenario: (disk: SharedDiskFixture) => Promise<T>): Promise<T> {
  const disk = new SharedDiskFixture();
  try {
    return await scenario(disk);
  } finally {
    await disk.end();
  }
}
