/**
 * Keeps a lab's daemons, and the commands that they run, away from the host's processes, systemd, mount table, host name
 * and watchdog. They still run as root and share the host's files, so this prevents accidents and is no sandbox.
 *
 * All nodes share one PID namespace, so that a fence command on one node can end the processes of another.
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/** The first process of the namespace reaps orphans while it waits for the end of its input. Its exit kills all others. */
const INIT_SCRIPT = 'echo ready; cat; exit';

/** A shell creates the process in the namespace, because nsenter would stop whenever its child is frozen. */
const FORK_SCRIPT = '"$@"; exit $?';

/** This runs in the mount namespace of `ip netns exec`, whose mounts do not propagate to the host. */
const HIDE_HOST_SCRIPT = `set -e
read -r pid rest < /proc/self/stat
echo "$pid" > "$1"
shift
mount -n -t proc proc /proc
for path in /run/systemd /run/dbus /run/initctl /run/user/*/systemd /run/user/*/bus /dev/watchdog* /proc/sysrq-trigger; do
  if [ -d "$path" ]; then mount -n -t tmpfs hidden "$path"
  elif [ -e "$path" ]; then mount -n --bind /dev/null "$path"
  fi
done
exec "$@"`;

export class LabIsolation {
  readonly #init: ChildProcess;
  readonly #ended: Promise<unknown>;

  private constructor() {
    this.#init = spawn('unshare', ['--pid', '--fork', '--kill-child', 'sh', '-c', INIT_SCRIPT], { detached: true });
    this.#ended = once(this.#init, 'exit');
  }

  static async start(): Promise<LabIsolation> {
    const isolation = new LabIsolation();
    const ready = once(isolation.#init.stdout!, 'data').then(() => true);
    if (!(await Promise.race([ready, isolation.#ended.then(() => false)]))) {
      throw new Error('the lab cannot create a PID namespace');
    }
    return isolation;
  }

  /** Returns the command line that runs `command` on a node. The PID that it has on the host is written to `pidFile`. */
  wrap(namespace: string, command: readonly string[], pidFile = '/dev/null'): [string, ...string[]] {
    return [
      'nsenter',
      ...['--no-fork', `--pid=/proc/${this.#init.pid!}/ns/pid_for_children`, 'sh', '-c', FORK_SCRIPT, 'sh'],
      ...['ip', 'netns', 'exec', namespace],
      ...['unshare', '--uts', '--ipc', 'sh', '-c', HIDE_HOST_SCRIPT, 'sh', pidFile],
      ...command,
    ];
  }

  async stop(): Promise<void> {
    this.#init.stdin!.destroy();
    await this.#ended;
  }
}
