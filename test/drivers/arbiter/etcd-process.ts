/**
 * Runs Debian's etcd for a test, as a single member with its own data directory, on the loopback interface of the
 * current network namespace.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const READY_WITHIN_MS = 20_000;

export class EtcdProcess {
  readonly url: string;
  readonly #port: number;
  readonly #data: string;
  readonly #extraArgs: string[];
  readonly #useConfigFile: boolean;
  #child: ChildProcess | undefined;
  #output = '';

  /**
   * If `useConfigFile` is true, the settings are passed in a configuration file. The arguments must then be pairs of a
   * flag and its value.
   */
  constructor(data: string, port: number, more: string[] = [], useConfigFile = false) {
    this.#useConfigFile = useConfigFile;
    this.#data = data;
    this.#port = port;
    this.#extraArgs = more;
    this.url = `${more.includes('--cert-file') ? 'https' : 'http'}://127.0.0.1:${port}`;
  }

  /** Starts etcd and resolves when it accepts connections. */
  async start(): Promise<this> {
    const peer = `http://127.0.0.1:${this.#port + 1}`;
    const args = [
      ...['--name', 'arbiter', '--data-dir', this.#data, '--log-level', 'error'],
      ...['--listen-client-urls', this.url, '--advertise-client-urls', this.url],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `arbiter=${peer}`],
      ...this.#extraArgs,
    ];
    const child = spawn('etcd', this.#useConfigFile ? this.#writeConfigFile(args) : args, {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (this.#output += String(chunk)));
    for (const end = performance.now() + READY_WITHIN_MS; performance.now() < end; await sleep(20)) {
      if (child.exitCode !== null) break;
      if (await acceptsConnections(this.#port)) return this;
    }
    await this.end();
    throw new Error(`etcd does not answer: ${this.#output}`);
  }

  #writeConfigFile(args: string[]): string[] {
    const path = `${this.#data}.yml`;
    const lines = args.flatMap((arg, i) => (i % 2 === 0 ? [`${arg.slice(2)}: ${args[i + 1]!}\n`] : []));
    writeFileSync(path, lines.join(''));
    return ['--config-file', path];
  }

  /** Suspends etcd, and waits until all its threads have stopped, because a thread that still runs can answer. */
  async freeze(): Promise<void> {
    this.signal('SIGSTOP');
    const tasks = `/proc/${this.#child!.pid!}/task`;
    const hasStopped = (task: string): boolean => /\) T /.test(readFileSync(`${tasks}/${task}/stat`, 'latin1'));
    while (!readdirSync(tasks).every(hasStopped)) await sleep(1);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async end(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
  }
}

function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => (socket.destroy(), resolve(true)));
    socket.once('error', () => resolve(false));
  });
}
