/** A systemd of its own, which is process 1 of namespaces of its own and starts docs/batond.service. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/version.js';

const SYSTEMD = '/lib/systemd/systemd';
/** With the older hierarchy a systemd in a container is not told that a unit's last process has ended, and waits for its time-out. */
export const UNIFIED = /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
export const hasSystemd = existsSync(SYSTEMD) && UNIFIED !== undefined;

export interface Machine {
  /** The command of batond, and the file for its output. */
  daemon: string;
  log: string;
  /** Its network namespace; absent: a new one. */
  namespace?: string;
  /** Shell commands before systemd begins. */
  prepare: string;
}

const bootScript = ({ daemon, log, prepare }: Machine): string => `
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
exec ${SYSTEMD} --system --unit=batond.service`;

/** Throws an Error if it is not so within a minute. */
export async function until(what: string, isSo: () => unknown): Promise<void> {
  const deadline = performance.now() + 60_000;
  while (!(await isSo())) {
    if (performance.now() > deadline) throw new Error(`not within a minute: ${what}`);
    await sleep(50);
  }
}

let count = 0;

export class Systemd {
  readonly #group = `${UNIFIED}/baton-unit-${process.pid}-${++count}`;
  readonly #outer: ChildProcess;
  readonly #ended: Promise<unknown>;
  #init = '';

  constructor(machine: Machine) {
    const { namespace } = machine;
    const isolated = `--pid --mount ${namespace ? '' : '--net'} --uts --ipc --cgroup --fork --kill-child --mount-proc`;
    const enter = `mkdir ${this.#group} && echo $$ > ${this.#group}/cgroup.procs`;
    const env = { ...process.env, container: 'lxc', BOOT: bootScript(machine) };
    const words = [
      '-c',
      `${enter} && exec ${namespace ? `ip netns exec ${namespace}` : ''} unshare ${isolated} sh -c "$BOOT"`,
    ];
    this.#outer = spawn('sh', words, { env, stdio: 'ignore' });
    this.#ended = once(this.#outer, 'exit');
  }

  booted(): Promise<void> {
    const { pid } = this.#outer;
    return until('systemd boots', () => {
      this.#init = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').trim();
      return nameOf(this.#init) === 'systemd';
    });
  }

  /** What that command prints there. */
  run(...words: string[]): string {
    return spawnSync('nsenter', ['-t', this.#init, '-a', ...words], { encoding: 'utf8' }).stdout.trim();
  }

  async end(): Promise<void> {
    this.#outer.kill('SIGKILL');
    await this.#ended;
    const remove = `find ${this.#group} -depth -type d -exec rmdir {} +`;
    await until('its control groups go', () => spawnSync('sh', ['-c', remove]).status === 0);
  }
}

/** Empty: there is no such process. */
export function nameOf(pid: number | string): string {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'latin1').trim();
  } catch {
    return '';
  }
}
