/** Runs a private systemd as PID 1 in separate namespaces, where it starts docs/batond.service. */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { batonExecutablePath, packageRoot } from '../../src/config/version.js';
import { waitUntil } from '../kit/wait.js';

const SYSTEMD = '/lib/systemd/systemd';
/**
 * The mount point of cgroup v2. With cgroup v1, a systemd in a container is not notified when a unit's last process
 * exits, and waits for its timeout.
 */
export const CGROUP2_MOUNT = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
export const hasSystemd = existsSync(SYSTEMD) && CGROUP2_MOUNT !== undefined;

export interface SystemdOptions {
  /** The command line of batond, and the file for its output. */
  daemon: string;
  log: string;
  /** The network namespace to run in. If it is absent, a new one is created. */
  namespace?: string;
  /** The unit to boot into, instead of batond's. */
  unit?: string;
  /** Shell commands that run before systemd starts. */
  prepare: string;
}

const bootScript = ({ daemon, log, prepare, unit = 'batond.service' }: SystemdOptions): string => `
mount -t tmpfs none /run; mkdir -p /run/systemd/system/batond.service.d
# A unit with default dependencies would start these, and they would empty the host's /tmp. Masked, such a unit fails instead.
for unit in sysinit.target systemd-tmpfiles-setup.service systemd-tmpfiles-setup-dev.service systemd-tmpfiles-clean.service; do
  ln -s /dev/null /run/systemd/system/$unit || exit
done
mount -t tmpfs none /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup
cp '${fileURLToPath(new URL('docs/batond.service', packageRoot()))}' /run/systemd/system/
cat > /run/systemd/system/batond.service.d/test.conf <<END
[Unit]
DefaultDependencies=no
[Service]
ExecStart=
ExecStart=${daemon}
StandardOutput=append:${log}
StandardError=append:${log}
StateDirectory=
END
${prepare}
exec ${SYSTEMD} --system --unit=${unit}`;

/** A host that can run units with default dependencies, because its root is an overlay in memory. It starts none of this host's units. */
export interface OverlaySystemdOptions {
  /** An existing directory that is shared with the machine under the same path. */
  folder: string;
}

const overlayScript = ({ folder }: OverlaySystemdOptions): string => `set -e
mount --make-rprivate /
mkdir '${folder}/overlay'; mount -t tmpfs tmpfs '${folder}/overlay'; cd '${folder}/overlay'; mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root; cd root
mount -t proc proc proc
mount --bind proc/sys proc/sys; mount --bind proc/sys/net proc/sys/net; mount -o remount,ro,bind proc/sys
mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
for name in dev run tmp; do mount -t tmpfs -o mode=755 tmpfs $name; done
for name in null zero full random urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mkdir -p '.${folder}'; mount --bind '${folder}' '.${folder}'
for path in '${fileURLToPath(packageRoot())}' '${realpathSync(new URL('node_modules', packageRoot()))}'; do
  mkdir -p ".$path"; mount -o bind,ro "$path" ".$path"
done
rm -rf etc/systemd/system etc/init.d etc/rc?.d lib/systemd/system/*.wants lib/systemd/system-generators/*
mkdir etc/systemd/system; : > etc/fstab
rm -f usr/local/bin/baton usr/local/bin/baton-node; touch usr/local/bin/baton-node
mount -o bind,ro '${process.execPath}' usr/local/bin/baton-node
printf '#!/bin/sh\\nexec baton-node %s "$@"\\n' '${batonExecutablePath()}' > usr/local/bin/baton; chmod 755 usr/local/bin/baton
cp '${fileURLToPath(new URL('docs/batond.service', packageRoot()))}' etc/systemd/system/
mkdir old; pivot_root . old; umount -l /old
exec env -i container=lxc /usr/bin/setpriv --bounding-set -sys_module,-sys_time,-sys_boot,-sys_rawio ${SYSTEMD} --unit=basic.target`;

let count = 0;

export class IsolatedSystemd {
  readonly #group = `${CGROUP2_MOUNT}/baton-unit-${process.pid}-${++count}`;
  readonly #outer: ChildProcess;
  readonly #ended: Promise<unknown>;
  #init = '';

  constructor(machine: SystemdOptions | OverlaySystemdOptions) {
    const [namespace, script] =
      'folder' in machine ? [undefined, overlayScript(machine)] : [machine.namespace, bootScript(machine)];
    const isolated = `--pid --mount ${namespace ? '' : '--net'} --uts --ipc --cgroup --fork --kill-child --mount-proc`;
    const enter = `mkdir ${this.#group} && echo $$ > ${this.#group}/cgroup.procs`;
    const env = { ...process.env, container: 'lxc', BOOT: script };
    const words = [
      '-c',
      `${enter} && exec ${namespace ? `ip netns exec ${namespace}` : ''} unshare ${isolated} sh -c "$BOOT"`,
    ];
    this.#outer = spawn('sh', words, { env, stdio: 'ignore' });
    this.#ended = once(this.#outer, 'exit');
  }

  booted(): Promise<void> {
    const { pid } = this.#outer;
    return waitUntil('systemd boots', () => {
      this.#init = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').trim();
      return processName(this.#init) === 'systemd';
    });
  }

  /** Runs a command in systemd's namespaces and returns its standard output. */
  run(...words: string[]): string {
    return spawnSync('nsenter', ['-t', this.#init, '-a', ...words], { encoding: 'utf8' }).stdout.trim();
  }

  /** Runs a command in systemd's namespaces without blocking. `output` holds both stdout and stderr. */
  async exec(...words: readonly string[]): Promise<{ code: number; output: string }> {
    const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' };
    const child = spawn('nsenter', ['-t', this.#init, '-a', ...words], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (piece: Buffer) => (output += String(piece)));
    const [code] = (await once(child, 'close')) as [number];
    return { code, output: output.trim() };
  }

  /** Suspends or resumes systemd itself, while its units keep running. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    process.kill(Number(this.#init), signal);
  }

  async end(): Promise<void> {
    this.#outer.kill('SIGKILL');
    await this.#ended;
    const remove = `find ${this.#group} -depth -type d -exec rmdir {} +`;
    await waitUntil('its control groups go', () => spawnSync('sh', ['-c', remove]).status === 0);
  }
}

/** Returns the name of the process, or an empty string if it does not exist. */
export function processName(pid: number | string): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'latin1').trim();
  } catch {
    return '';
  }
}
