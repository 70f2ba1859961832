/** A Debian server of namespaces: its own systemd boots it from an overlay on a root that several of them share. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { nameOf, UNIFIED, until } from '../daemon/systemd.js';

export interface Place {
  name: string;
  /** The Debian root, which is only read. */
  base: string;
  /** Gets what the machine writes. */
  folder: string;
  /** Is /srv/shared on every machine. */
  shared: string;
  namespace: string;
}

/** The kernel is that of the host. So of its settings only the network's can be written, and there are no devices but harmless ones. */
const BOOT = `set -e
mount --make-rprivate /
cd "$FOLDER"
mount -t overlay overlay -o "lowerdir=$BASE,upperdir=upper,workdir=work" root
cd root
mount -t proc proc proc
mount --bind proc/sys proc/sys; mount --bind proc/sys/net proc/sys/net; mount -o remount,ro,bind proc/sys
mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mkdir dev/pts; mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts; ln -s pts/ptmx dev/ptmx
mkdir -p srv/shared old; mount --bind "$SHARED" srv/shared
echo "$NAME" > etc/hostname; hostname "$NAME"
pivot_root . old; umount -l /old; mount --make-rshared /
exec env -i container=lxc /usr/bin/setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio /lib/systemd/systemd`;

const ENV = {
  PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LANG: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
};

export class Machine {
  readonly #place: Place;
  readonly #group: string;
  #outer: ChildProcess | null = null;
  #init = '';

  constructor(place: Place) {
    this.#place = place;
    this.#group = `${UNIFIED}/baton-deb-${process.pid}-${place.name}`;
    for (const part of ['upper', 'work', 'root']) mkdirSync(join(place.folder, part), { recursive: true });
  }

  get name(): string {
    return this.#place.name;
  }

  async boot(): Promise<void> {
    const { name, base, folder, shared, namespace } = this.#place;
    const enter = `mkdir ${this.#group} && echo $$ > ${this.#group}/cgroup.procs`;
    const isolate = 'unshare --pid --mount --uts --ipc --cgroup --fork --kill-child';
    const env = { ...ENV, BOOT, NAME: name, BASE: base, FOLDER: folder, SHARED: shared };
    const line = `${enter} && exec nsenter --net=/run/netns/${namespace} ${isolate} sh -c "$BOOT"`;
    const outer = (this.#outer = spawn('sh', ['-c', line], { env, stdio: ['ignore', 'ignore', 'inherit'] }));
    await until(`${name} boots`, () => {
      if (outer.exitCode !== null) throw new Error(`${name} does not boot; see above`);
      this.#init = readFileSync(`/proc/${outer.pid}/task/${outer.pid}/children`, 'latin1').trim();
      return /running|degraded/.test(this.try('systemctl is-system-running').text);
    });
  }

  /** A line for bash, as root types it there. `text`: both outputs. */
  try(line: string): { ok: boolean; text: string } {
    // The number of a process that has ended may be that of another by now.
    if (this.#outer === null || nameOf(this.#init) !== 'systemd') return { ok: false, text: 'it is off' };
    const words = ['-t', this.#init, '-a', 'bash', '-c', `exec 2>&1; set -e; cd; ${line}`];
    const { status, stdout, stderr } = spawnSync('nsenter', words, { env: ENV, encoding: 'utf8', timeout: 180_000 });
    return { ok: status === 0, text: (stdout + stderr).trim() };
  }

  /** Returns what it prints. Throws an Error with that if it fails. */
  run(line: string): string {
    const { ok, text } = this.try(line);
    if (!ok) throw new Error(`${this.name}# ${line}\n${text}`);
    return text;
  }

  /** As if its power were cut. It can boot again. */
  async end(): Promise<void> {
    const outer = this.#outer;
    if (outer === null) return;
    this.#outer = null;
    if (outer.kill('SIGKILL')) await once(outer, 'exit');
    const remove = `[ ! -d ${this.#group} ] || find ${this.#group} -depth -type d -exec rmdir {} +`;
    await until('its control groups go', () => spawnSync('sh', ['-c', remove]).status === 0);
  }
}
