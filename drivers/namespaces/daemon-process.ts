/** Runs one node's batond as a real process in the node's network namespace, and injects faults into it. */

import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, readdirSync } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Control } from '../../src/client/control.js';
import { packageRoot } from '../../src/config/version.js';
import type { JournalLine } from '../../src/core/reporting/daemon-status.js';
import type { NodeStatus } from '../../src/core/status.js';
import type { CommandResult } from '../lab.js';
import type { LabIsolation } from './isolation.js';
import { signalAll } from './power.js';
import { runUnchecked } from './shell.js';

/** A multiplier for the timeouts, for emulated CPUs. BATON_LAB_PATIENCE=4 makes them four times as long. */
const TIMEOUT_FACTOR = Number(process.env['BATON_LAB_PATIENCE'] ?? 1);
const READY_WITHIN_MS = 30_000 * TIMEOUT_FACTOR;
const END_WITHIN_MS = 15_000 * TIMEOUT_FACTOR;
const POLL_INTERVAL_MS = 25;
/** A generous bound on the time from SIGKILL until the process has exited. */
const DYING_MS = 500;
/** After two inputs (`started` and the first host observation), both the engine and the netlink worker are running. */
const FIRST_INPUTS = 2;
/** The name (`comm`) of the thread that changes the kernel's network state. */
export const NETLINK_THREAD_NAME = 'baton-hands';
const LOG_TAIL_LINES = 30;

export interface DaemonLocation {
  node: string;
  namespace: string;
  /** This node's own directory, in which `run`, `state` and `log` are created. */
  folder: string;
  config: string;
  isolation?: LabIsolation | undefined;
}

interface Running {
  child: ChildProcess;
  ended: Promise<void>;
  control: Control | null;
}

export class DaemonProcess {
  /** The `baton` executable that is used for the next daemon start and for commands. */
  program = batonExecutablePath();
  /** The Node.js executable that is used for the next daemon start. */
  runtime = process.execPath;
  readonly #location: DaemonLocation;
  readonly #journal: JournalLine[] = [];
  readonly #seen = new Set<string>();
  #running: Running | null = null;
  #frozen = false;
  #diskLost = false;
  #hasNewFile = false;

  constructor(location: DaemonLocation) {
    this.#location = location;
  }

  get journal(): readonly JournalLine[] {
    return this.#journal;
  }

  get running(): boolean {
    return this.#running !== null;
  }

  get stateDirectory(): string {
    return join(this.#location.folder, 'state');
  }

  /** Makes the daemon's state directory empty at its next start. */
  loseDisk(): void {
    this.#diskLost = true;
  }

  /** Makes `restart` switch the running daemon to the configuration file on disk. */
  expectNewFile(): void {
    this.#hasNewFile = true;
  }

  /**
   * Restarts the daemon. A new file needs the request of `baton apply --local`, because after SIGHUP the other nodes
   * would wait for the daemon to return with the same configuration.
   */
  async restart(): Promise<void> {
    const control = this.#running?.control;
    if (!this.#hasNewFile || !control) {
      await this.end('SIGHUP');
      return this.start();
    }
    this.#hasNewFile = false;
    const { ok, text } = await control.file(join(this.#location.folder, 'run'), { does: 'restart' });
    if (!ok) throw new Error(`${this.#location.node}: ${text}`);
  }

  /** Empties the run directory, as a reboot does. */
  async emptyRunDirectory(): Promise<void> {
    await emptyDirectory(join(this.#location.folder, 'run'));
  }

  /** Returns the daemon's stdout and stderr from all of its runs. */
  log(): string {
    try {
      return readFileSync(join(this.#location.folder, 'log'), 'utf8');
    } catch {
      return '';
    }
  }

  /**
   * Starts the daemon, and resolves once its control socket answers and it has observed the host. If it exits first or
   * is not ready in time, this throws an Error with the end of its log.
   */
  async start(): Promise<void> {
    const { node, folder, config } = this.#location;
    await rm(this.#pidFile, { force: true });
    for (const name of ['run', 'state']) await mkdir(join(folder, name), { recursive: true, mode: 0o700 });
    if (this.#diskLost) await emptyDirectory(this.stateDirectory);
    this.#diskLost = false;
    this.#hasNewFile = false;
    const log = openSync(join(folder, 'log'), 'a');
    const daemon = [
      'daemon',
      '--node',
      node,
      '--config',
      config,
      '--run-dir',
      join(folder, 'run'),
      '--state-dir',
      join(folder, 'state'),
    ];
    const [launcher, ...words] = this.#onNode([this.runtime, this.program, ...daemon], this.#pidFile);
    const child = spawn(launcher, words, {
      detached: true,
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    const running: Running = {
      child,
      control: null,
      ended: new Promise((resolve) => child.on('close', () => resolve()).on('error', () => resolve())),
    };
    this.#running = running;
    this.#frozen = false;
    void running.ended.then(() => {
      running.control?.close();
      if (this.#running === running) this.#running = null;
    });
    await this.#untilReady(running);
  }

  #onNode(command: readonly string[], pidFile?: string): [string, ...string[]] {
    const { namespace, isolation } = this.#location;
    return isolation?.wrap(namespace, command, pidFile) ?? ['ip', 'netns', 'exec', namespace, ...command];
  }

  get #pidFile(): string {
    return join(this.#location.folder, 'host.pid');
  }

  /** An isolated daemon is a child of the process that was started. */
  #pidOf({ child }: Running): number {
    const written = existsSync(this.#pidFile) ? Number(readFileSync(this.#pidFile, 'utf8')) : 0;
    return written > 0 ? written : child.pid!;
  }

  #kill(running: Running, signal: NodeJS.Signals): void {
    const { exitCode, signalCode } = running.child;
    if (exitCode === null && signalCode === null) signalAll([this.#pidOf(running)], signal);
  }

  async #untilReady(running: Running): Promise<void> {
    const deadline = performance.now() + READY_WITHIN_MS;
    while (this.#running === running) {
      try {
        const control = await Control.connect(join(this.#location.folder, 'run'));
        running.control = control;
        if ((await control.status()).inputs >= FIRST_INPUTS) {
          // Reconnect when the event stream ends, because a daemon that reinitializes for a new configuration closes
          // its connections without exiting.
          void this.#followEvents(control).then(() => this.#untilReady(running).catch(() => undefined));
          return;
        }
        control.close();
      } catch {
        running.control?.close();
        running.control = null;
      }
      if (performance.now() > deadline) {
        throw new Error(
          `${this.#location.node}: batond is not ready after ${READY_WITHIN_MS / 1000} s\n${this.#logTail()}`,
        );
      }
      await sleep(POLL_INTERVAL_MS);
    }
    throw new Error(`${this.#location.node}: batond exited during startup\n${this.#logTail()}`);
  }

  #logTail(): string {
    return this.log().trimEnd().split('\n').slice(-LOG_TAIL_LINES).join('\n');
  }

  /** Collects the daemon's event log. The daemon replays its stored events after each start, so duplicates are skipped. */
  async #followEvents(control: Control): Promise<void> {
    try {
      for await (const line of control.events({ follow: true })) {
        const text = JSON.stringify(line);
        if (this.#seen.has(text)) continue;
        this.#seen.add(text);
        this.#journal.push(line);
      }
    } catch {
      // The daemon has exited. The events collected so far are kept.
    }
  }

  /**
   * Returns the daemon's status, or null if it does not answer. A frozen daemon is not queried, so that the scenario
   * does not block.
   */
  async status(): Promise<NodeStatus | null> {
    if (this.#frozen) return null;
    try {
      return (await this.#running?.control?.status())?.status ?? null;
    } catch {
      return null;
    }
  }

  signal(signal: NodeJS.Signals): void {
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') this.#frozen = signal === 'SIGSTOP';
    if (this.#running) this.#kill(this.#running, signal);
  }

  /** Signals the daemon and waits for it to exit. If it does not exit in time, it is killed and an Error is thrown. */
  async end(signal: NodeJS.Signals): Promise<void> {
    const running = this.#running;
    if (!running) return;
    this.#kill(running, signal);
    const late = sleep(END_WITHIN_MS, 'late' as const, { ref: false });
    if ((await Promise.race([running.ended, late])) === 'late') {
      this.#kill(running, 'SIGKILL');
      await running.ended;
      throw new Error(
        `${this.#location.node}: batond did not exit within ${END_WITHIN_MS / 1000} s after ${signal}\n${this.#logTail()}`,
      );
    }
  }

  /**
   * Arranges for the daemon to be killed just before its netlink worker sends its n-th message to the kernel. Resolves,
   * once armed, to a function that disarms the fault and returns whether the daemon was killed. Throws an Error that
   * names any missing prerequisite.
   */
  async killAt(n: number): Promise<() => Promise<boolean>> {
    const running = this.#running;
    if (!running?.child.pid) throw new Error(`${this.#location.node}: cannot kill batond, because it is not running`);
    const task = taskNamed(this.#pidOf(running), NETLINK_THREAD_NAME);
    if (task === null) throw new Error(`${this.#location.node}: batond has no thread named ${NETLINK_THREAD_NAME}`);
    const tracer = spawn(
      'strace',
      ['-p', String(task), '-e', 'trace=sendmsg', '-e', `inject=sendmsg:signal=SIGKILL:when=${n}`, '-o', '/dev/null'],
      {
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    const ended = new Promise<void>((resolve) => tracer.on('close', () => resolve()));
    await new Promise<void>((resolve, reject) => {
      let output = '';
      tracer.on('error', () => reject(new Error('kill-at needs strace: apt-get install strace')));
      tracer.stderr.setEncoding('utf8').on('data', (text: string) => {
        output += text;
        if (output.includes('attached')) resolve();
      });
      void ended.then(() => reject(new Error(`strace: ${output.trim() || 'ended'}`)));
    });
    return async () => {
      tracer.kill('SIGINT');
      await ended;
      // A killed batond may still be exiting, and its pipes close slightly later.
      await Promise.race([running.ended, sleep(DYING_MS)]);
      return this.#running !== running;
    };
  }

  /** Runs `baton` with these arguments in the daemon's network namespace. */
  runCommand(args: readonly string[]): Promise<CommandResult> {
    const { folder, config } = this.#location;
    const env = {
      ...process.env,
      BATON_CONFIG: config,
      BATON_RUN_DIR: join(folder, 'run'),
      BATON_STATE_DIR: join(folder, 'state'),
    };
    const [launcher, ...words] = this.#onNode([process.execPath, this.program, ...args]);
    return runUnchecked(launcher, words, '', env);
  }
}

/** Deletes a directory's contents but not the directory itself, which may be a mount point. */
async function emptyDirectory(folder: string): Promise<void> {
  for (const name of await readdir(folder).catch(() => [])) {
    await rm(join(folder, name), { recursive: true, force: true });
  }
}

export function batonExecutablePath(): string {
  return fileURLToPath(new URL('bin/baton.js', packageRoot()));
}

/** Returns the ID of the process's thread with this name, or null if there is none. */
function taskNamed(pid: number, name: string): number | null {
  const tasks = `/proc/${pid}/task`;
  const found = readdirSync(tasks).find((task) => readFileSync(`${tasks}/${task}/comm`, 'utf8').trim() === name);
  return found === undefined ? null : Number(found);
}
