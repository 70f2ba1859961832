/**
 * Two nodes of the kernel lab with an ext4 on a shared disk, and a third that votes.
 *
 * Each daemon has a mount namespace of its own, so a mount is its node's. But all share one page cache, and what a killed node had
 * not written would reach the disk all the same. So a power cut copies the disk's file, and the next holder gets the copy.
 */
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { refusal } from '../../drivers/namespaces/lab.js';
import { parseFault } from '../../src/drill/fault.js';
import { until } from '../daemon/systemd.js';
import { HOLDERS, WebSite } from './web-site.js';

/** Why the stories cannot run here; null: they can. `more`: file → the Debian package that has it. */
export function storageRefusal(more: Record<string, string> = {}): string | null {
  const files = {
    '/usr/lib/ocf/resource.d/heartbeat/Filesystem': 'resource-agents',
    '/sbin/mkfs.ext4': 'e2fsprogs',
    '/bin/fuser': 'psmisc',
    '/sbin/modprobe': 'kmod',
    ...more,
  };
  const missing = Object.entries(files).flatMap(([path, debian]) => (existsSync(path) ? [] : debian));
  if (missing.length > 0) return `needs: apt-get install ${missing.join(' ')}`;
  return refusal() ?? (existsSync('/dev/loop-control') ? null : 'needs loop devices');
}

/** Before the copy no process of the node runs, and its link is down. The second copy shows that the kernel wrote nothing meanwhile. */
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

export class SharedDisk extends WebSite {
  readonly mountPoint = join(this.folder, 'mnt');
  /** Moments at which both nodes had it mounted. */
  doubles = 0;
  readonly #keepers = new Map<string, number>();
  #watch: NodeJS.Timeout | undefined;

  shell(script: string): string {
    return execFileSync('/bin/sh', ['-ec', script], { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' });
  }

  /** `fill`: shell commands that put the first files into the folder `seed`. */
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

  /** `cuts`: what its fence agent does. */
  async raise(web: object, cuts: 'power' | 'ports' = 'power'): Promise<void> {
    const lab = this.lab.namespaceOf('');
    const power = this.write('power', `cd ${this.folder}; lab=${lab}\n${POWER}`);
    const ports = this.write('ports', `[ "$1" = on ] || ip -n "${lab}$2" link set eth0 down`);
    await this.build(web, 'default', { fenceAgents: [{ command: ['/bin/sh', { power, ports }[cuts]], cuts }] });
    await this.start();
    for (const node of HOLDERS) await this.#findKeeper(node);
    this.#watch = setInterval(() => (this.doubles += Number(this.users().length > 1)), 10);
  }

  /** By the kernel's tables of mounts. */
  users(): string[] {
    return HOLDERS.filter((node) => {
      try {
        return readFileSync(`/proc/${this.#keepers.get(node)}/mounts`, 'utf8').includes(` ${this.mountPoint} `);
      } catch {
        return false;
      }
    });
  }

  /** The words that run a command among the mounts of that node. */
  within(node: string): string[] {
    return ['nsenter', '--mount', '--target', String(this.#keepers.get(node))];
  }

  async powerOff(node: string): Promise<void> {
    await promisify(execFile)('/bin/sh', [join(this.folder, 'power'), 'off', node]);
  }

  /** Of a node without power. */
  async boot(node: string): Promise<void> {
    await this.lab.inflict(parseFault(`power-off ${node}`));
    await this.lab.heal(parseFault(`power-off ${node}`));
    await this.#findKeeper(node);
    await until(`${node} is ready`, async () => {
      const status = await this.lab.status('gamma');
      return status?.packages[0]!.ready?.ok === true && status.membership!.fences.length === 0;
    });
  }

  async #findKeeper(node: string): Promise<void> {
    await until(`${node} has a keeper`, async () => (await this.processes(node, 'baton-keeper')).length === 1);
    this.#keepers.set(node, Math.min(...(await this.processes(node, 'baton-keeper'))));
  }

  /** The device goes with its last user. */
  readonly #detach = (): void =>
    void spawnSync('/bin/sh', ['-c', 'losetup --detach "$(readlink disk)"; rm image'], { cwd: this.folder });

  override async end(): Promise<void> {
    clearInterval(this.#watch);
    process.off('exit', this.#detach);
    this.#detach();
    await super.end();
  }
}

export async function withDisk<T>(story: (disk: SharedDisk) => Promise<T>): Promise<T> {
  const disk = new SharedDisk();
  try {
    return await story(disk);
  } finally {
    await disk.end();
  }
}
