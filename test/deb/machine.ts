/**
 * The options of a Debian server made of namespaces. Its own systemd boots it from an overlay on a root file system
 * that several servers share.
 */

import { execFile, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { processName, CGROUP2_MOUNT } from '../daemon/systemd.js';
import { waitUntil } from '../kit/wait.js';

export interface DebianMachineOptions {
  name: string;
  /** The Debian root file system, which is only read. */
  base: string;
  /** The folder that receives everything that the machine writes. */
  folder: string;
  /** The folder that is mounted as /srv/shared on every machine. */
  shared: string;
  namespace: string;
}

/** Neither systemd nor a command on the machine can load a module, set the clock or reboot the host. */
const UNPRIVILEGED = '/usr/bin/setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio';

/**
 * The boot script. The machine shares the host's kernel, so only network sysctls are writable, and the only devices are
 * harmless ones and `disks`.
 */
const BOOT = `set -e
mount --make-rprivate /
cd "$FOLDER"
mount -t overlay overlay -o "lowerdir=$BASE,upperdir=upper,workdir=work" root
cd root
mount -t proc proc proc
mount --bind proc/sys proc/sys; mount --bind proc/sys/net proc/sys/net; mount -o remount,ro,bind proc/sys
[ ! -e proc/sysrq-trigger ] || mount --bind /dev/null proc/sysrq-trigger
mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do touch dev/$name; mount --bind /dev/$name dev/$name; done
for disk in $DISKS; do cp -a "\${disk#*=}" "dev/\${disk%=*}"; done
mkdir dev/pts; mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts; ln -s pts/ptmx dev/ptmx
mkdir -p srv/shared old; mount --bind "$SHARED" srv/shared
[ -s ../upper/etc/hostname ] || echo "$NAME" > etc/hostname; hostname -F etc/hostname
pivot_root . old; umount -l /old; mount --make-rshared /
exec env -i container=lxc ${UNPRIVILEGED} /lib/systemd/systemd`;

const ENV = {
  PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  LANG: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
};

export interface CommandOutcome {
  ok: boolean;
  /** The combined standard output and standard error. */
  text: string;
}

const COMMAND_OPTIONS = { env: ENV, encoding: 'utf8', timeout: 180_000, maxBuffer: 1 << 26 } as const;
const IS_OFF: CommandOutcome = { ok: false, text: 'the machine is off' };

export class DebianMachine {
  /** Maps a name in the machine's /dev to a block device of the host. Changes take effect at the next boot. */
  readonly disks = new Map<string, string>();
  readonly #place: DebianMachineOptions;
  readonly #group: string;
  #outer: ChildProcess | null = null;

  constructor(place: DebianMachineOptions) {
    this.#place = place;
    this.#group = `${CGROUP2_MOUNT}/baton-deb-${process.pid}-${place.name}`;
    for (const part of ['upper', 'work', 'root']) mkdirSync(join(place.folder, part), { recursive: true });
  }

  get name(): string {
    return this.#place.name;
  }

  /** The control group on the host that contains all of the machine's processes. */
  get controlGroup(): string {
    return this.#group;
  }

  /** Whether the machine is running. It is false after `end`, and after the machine has shut itself down. */
  get isOn(): boolean {
    return this.#outer !== null && this.#outer.exitCode === null && this.#outer.signalCode === null;
  }

  /** The host's process ID of the machine's systemd, or null if that is not running. */
  get init(): string | null {
    if (!this.isOn) return null;
    const { pid } = this.#outer!;
    const init = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').trim();
    return processName(init) === 'systemd' ? init : null;
  }

  /** Starts the machine without waiting for it. A `reboot` inside only ends it; call `end` before starting it again. */
  powerOn(): void {
    const { name, base, folder, shared, namespace } = this.#place;
    const enter = `mkdir ${this.#group} && echo $$ > ${this.#group}/cgroup.procs`;
    const isolate = 'unshare --pid --mount --uts --ipc --cgroup --fork --kill-child';
    const DISKS = [...this.disks].map((disk) => disk.join('=')).join(' ');
    const env = { ...ENV, BOOT, NAME: name, BASE: base, FOLDER: folder, SHARED: shared, DISKS };
    const line = `${enter} && exec nsenter --net=/run/netns/${namespace} ${isolate} sh -c "$BOOT"`;
    this.#outer = spawn('sh', ['-c', line], { env, stdio: ['ignore', 'ignore', 'inherit'] });
  }

  async boot(): Promise<void> {
    this.powerOn();
    await waitUntil(`${this.name} boots`, async () => {
      if (!this.isOn) throw new Error(`${this.name} does not boot; see above`);
      return /running|degraded/.test((await this.tryAsync('systemctl is-system-running --wait')).text);
    });
  }

  /** Returns the arguments of nsenter, or null if the machine is off. */
  #enter(line: string): string[] | null {
    const { init } = this;
    if (init === null) return null;
    return ['-t', init, '-a', ...UNPRIVILEGED.split(' '), 'bash', '-c', `exec 2>&1; set -e; cd; ${line}`];
  }

  /** Runs a line of bash as root on the machine. */
  try(line: string): CommandOutcome {
    const args = this.#enter(line);
    if (args === null) return IS_OFF;
    const { status, stdout, stderr } = spawnSync('nsenter', args, COMMAND_OPTIONS);
    return { ok: status === 0, text: (stdout + stderr).trim() };
  }

  /** Like `try`, without blocking this process. */
  async tryAsync(line: string, timeoutMs: number = COMMAND_OPTIONS.timeout): Promise<CommandOutcome> {
    const args = this.#enter(line);
    if (args === null) return IS_OFF;
    return new Promise((resolve) => {
      execFile('nsenter', args, { ...COMMAND_OPTIONS, timeout: timeoutMs }, (error, stdout, stderr) =>
        resolve({ ok: error === null, text: (stdout + stderr).trim() }),
      ).stdin?.end();
    });
  }

  /** Like `run`, without blocking this process. */
  async runAsync(line: string): Promise<string> {
    const { ok, text } = await this.tryAsync(line);
    if (!ok) throw new Error(`${this.name}# ${line}\n${text}`);
    return text;
  }

  /** Runs a line of bash and returns its output. If it fails, throws an error that contains the output. */
  run(line: string): string {
    const { ok, text } = this.try(line);
    if (!ok) throw new Error(`${this.name}# ${line}\n${text}`);
    return text;
  }

  /** Stops the machine as if its power were cut. It can be booted again. */
  async end(): Promise<void> {
    const outer = this.#outer;
    if (outer === null) return;
    this.#outer = null;
    if (outer.kill('SIGKILL')) await once(outer, 'exit');
    const remove = `[ ! -d ${this.#group} ] || find ${this.#group} -depth -type d -exec rmdir {} +`;
    await waitUntil('its control groups go', () => spawnSync('sh', ['-c', remove]).status === 0);
  }
}
