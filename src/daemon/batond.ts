/**
 * batond: the daemon's main thread. It may stall without harm to polling, heartbeats and the gate: those are the engine's.
 *
 *   a process that ends ── reads the cluster file, unless a restart finds it unchanged   (reader-process.ts)
 *   main (this) ── control socket, log, journal, recording, arbiter; fence agents, checks, the keeper   (runners.ts)
 *     ├─ a process that ends ── checks a cluster file that is to be applied   (file-keeper.ts, text-check.ts)
 *     ├─ the companion, a process ── live page, metrics, notifications, drills, copies; only if the file has any   (companion.ts)
 *     └─ engine ── the machine, packet and heartbeat sockets, timer, sysfs counters, state store, the gate's logic   (engine.ts)
 *          ├─ hands ── rtnetlink, sysctls, records of the run directory     (drivers/linux/hands-thread.ts)
 *          ├─ gate ── the system calls of nftables, without JavaScript      (drivers/linux/courier.c)
 *          └─ serial ── only with a serial line                             (drivers/linux/serial)
 */
import type bunyan from 'bunyan';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { raiseProcess } from '../../drivers/linux/priority.js';
import { replaceProcess, returnFreedMemory } from '../../drivers/linux/socket.js';
import { monotonicMs } from '../../drivers/linux/wake.js';
import type { DaemonAlarm } from '../cause.js';
import type { DaemonStatus, JournalLine } from '../client/document.js';
import { SOCKET_NAME } from '../client/protocol.js';
import type { Cluster } from '../config/cluster.js';
import { keyId } from '../config/key.js';
import { isSame } from '../equality.js';
import { packagesWithPrograms } from '../package/programs.js';
import { stopLatestMs } from '../takeover/stop-limits.js';
import { packageVersion } from '../version.js';
import { Alarms } from './alarms.js';
import { Attendants } from './attendants.js';
import { ControlServer } from './control-server.js';
import { EngineHandle } from './engine-handle.js';
import type { EngineSettings, NamedKeys } from './engine-port.js';
import { FileKeeper } from './file-keeper.js';
import { NO_FILE_ORDERS, takeFileOrders } from './file-orders.js';
import { Journal } from './journal.js';
import { watchKeyFile } from './key-file.js';
import { openLog } from './log.js';
import { OptimizerPace } from './optimizer.js';
import { portFindings } from './port-holder.js';
import { preflight, type DaemonOptions, type Ready } from './preflight.js';
import { Recorder } from './recorder.js';
import { Runners } from './runners.js';
import { isService, restBeforeEnd, tellService } from './service.js';
import { forecaster } from './shadow-forecast.js';
import { lockState } from './state-lock.js';
import { Threads } from './threads.js';
import { Unready } from './unready.js';

/** So long after the engine should have stopped main ends the process, and the next start adopts what is there. */
const STOP_SLACK_MS = 2000;
/** Timers of Node count in 32 bits. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** Runs until a signal ends it. Resolves with the process's exit code; throws what preflight finds. */
export async function runDaemon(options: DaemonOptions): Promise<number> {
  returnFreedMemory();
  raiseProcess();
  // This comes first, since it starts the reader of the cluster file, which takes longest.
  const beginning = begin(options);
  const threads = new Threads();
  const ready = await beginning.catch((error: unknown) => {
    threads.dismiss();
    throw error;
  });
  return new Daemon(options, ready, threads.fitting(ready.cluster, ready.node)).run();
}

/**
 * Throws Unready. The unit lets a daemon be that ended with 2, as with a file that only an operator can mend: what may pass ends
 * with 1.
 */
async function begin(options: DaemonOptions): Promise<Ready> {
  try {
    const ready = await preflight(options);
    lockState(options.stateDir);
    return ready;
  } catch (error) {
    if (!(error instanceof Unready) || !error.mayPass || !isService()) throw error;
    await restBeforeEnd(error.message.split('\n')[0]!);
    throw new Unready(error.message, 1);
  }
}

class Daemon {
  readonly #options: DaemonOptions;
  readonly #node: string;
  readonly #alarms = new Alarms((entry) => this.#journal.add(entry));
  readonly #journal: Journal;
  readonly #runners: Runners;
  readonly #engine: EngineHandle;
  readonly #recorder: Recorder;
  readonly #attendants: Attendants;
  readonly #files: FileKeeper;
  #logging: ReturnType<typeof openLog> & { settings: Cluster['log'] };
  #keys: readonly Uint8Array[];
  /** What follows the engine's end. `anew`: this process begins again, under a cluster file that it could not follow. */
  #ending: 'exit' | 'anew' | null = null;

  constructor(options: DaemonOptions, ready: Ready, threads: Threads) {
    const { runDir, stateDir, shadow } = options;
    const { cluster, node } = ready;
    this.#options = options;
    this.#node = node;
    this.#keys = ready.keys;
    this.#logging = this.#openLog(cluster);
    for (const warning of ready.warnings) this.#log.warn(warning);
    const unwritten = `the journal cannot be written to ${stateDir}, and waits in memory`;
    this.#journal = new Journal(stateDir, node, this.#trouble('state-directory', unwritten));
    this.#journal.follow((line) => this.#writeToLog(line));
    // At a crash of this thread, too.
    process.once('exit', () => this.#journal.flush());
    this.#runners = new Runners({
      runDir,
      watchdog: cluster.watchdog,
      take: (input) => this.#engine.send({ ask: 'take', input }),
      tell: (entry) => this.#journal.add(entry),
      trouble: this.#trouble('keeper', 'no program can be started or halted'),
    });
    const runs = shadow ? [] : this.#runners.keeper.runs;
    this.#engine = new EngineHandle(
      threads,
      settingsOf(options, ready, runs),
      (entry) => this.#journal.add(entry),
      () => this.#log,
    );
    this.#recorder = new Recorder(
      stateDir,
      () => this.#engine.send({ ask: 'snapshot' }),
      this.#trouble('recording', 'no flight recording is written until it can be again'),
    );
    const house = { ...options, node, engine: this.#engine, runners: this.#runners, alarms: this.#alarms };
    this.#attendants = new Attendants({ ...house, keys: () => this.#keys, log: () => this.#log });
    this.#attendants.follow(cluster);
    if (runs.length > 0) this.#runners.openKeeper();
    this.#files = this.#keepFiles(ready);
    this.#listenToEngine();
  }

  get #log(): bunyan {
    return this.#logging.log;
  }

  get #cluster(): Cluster {
    return this.#files.reading.cluster;
  }

  async run(): Promise<number> {
    const { runDir, shadow } = this.#options;
    const engine = this.#engine;
    const server = await this.#openSocket();
    const endWatch = watchKeyFile(this.#cluster.key, this.#keys, (found) => {
      if (found.keys.length > 0) this.#keys = found.keys;
      engine.send({ ask: 'keys', ...found, keys: named(found.keys) });
    });
    const endForecasts = shadow ? this.#forecast() : undefined;
    const onStop = (): void => void this.#stop('stop', 'exit');
    const onRestart = (): void => void this.#stop('restart', 'exit');
    process.on('SIGTERM', onStop).on('SIGINT', onStop).on('SIGHUP', onRestart);
    const { name, digest } = this.#cluster;
    this.#log.info({ version: packageVersion(), cluster: name, digest: digest.slice(0, 12), shadow }, 'batond starts');

    const code = await engine.exited;
    this.#runners.close();
    this.#journal.flush();
    process.off('SIGTERM', onStop).off('SIGINT', onStop).off('SIGHUP', onRestart);
    this.#log.info({ code }, 'batond ends');
    endWatch();
    endForecasts?.();
    await this.#attendants.close();
    await server.close();
    rmSync(join(runDir, SOCKET_NAME), { force: true });
    await Promise.all([this.#journal.close(), this.#recorder.close(), this.#files.close(), this.#logging.close()]);
    if (this.#ending === 'anew') replaceProcess([process.execPath, ...process.execArgv, ...process.argv.slice(1)]);
    if (code !== 0 && !engine.wasReady) await restBeforeEnd('the engine failed as it began: see the log');
    return code;
  }

  #listenToEngine(): void {
    const engine = this.#engine;
    const pace = new OptimizerPace();
    engine.onReady = () => pace.begin();
    this.#journal.follow(() => pace.disturb());
    // Whoever has an answer finds in the log what led to it.
    engine.beforeAnswer = () => this.#journal.flush();
    engine.onArbiter = (action) => void this.#attendants.askArbiter(action);
    engine.onAgent = (action) => this.#runners.perform(action);
    engine.onFile = (action) => this.#files.perform(action);
    engine.onRecorded = (lines) => this.#recorder.add(lines);
    engine.onRecording = (start) => {
      const file = this.#recorder.begin(start);
      if (file !== null) this.#log.info({ file }, 'recording');
    };
    engine.onPortTaken = (addresses) => {
      const { port } = this.#cluster;
      const [found] = portFindings(port, addresses, (pid) => pid === process.pid);
      const text = found ? `${found.text}; ${found.fix}` : `UDP port ${port} is taken by another program`;
      if (addresses.length > 0) this.#alarms.raise('port-taken', text);
      else this.#alarms.clear('port-taken');
    };
  }

  /** Returns what ends it. */
  #forecast(): () => void {
    const ending = new AbortController();
    const of = { config: this.#options.config, cluster: this.#cluster, node: this.#node };
    this.#journal.follow(forecaster({ ...of, tell: (entry) => this.#journal.add(entry), signal: ending.signal }));
    return () => ending.abort();
  }

  #keepFiles(ready: Ready): FileKeeper {
    const { config, runDir, stateDir } = this.#options;
    const unwritten = 'the cluster file in force is not written; when that is mended: baton apply --reload';
    return new FileKeeper({
      ...{ config, runDir, stateDir, ready },
      keys: () => this.#keys,
      take: (input) => this.#engine.send({ ask: 'file', input }),
      follow: ({ cluster }) => {
        this.#attendants.follow(cluster);
        if (isSame(this.#logging.settings, cluster.log)) return;
        void this.#logging.close();
        this.#logging = this.#openLog(cluster);
      },
      restart: () => void this.#stop('restart', 'anew'),
      trouble: this.#trouble('file-not-written', unwritten),
    });
  }

  async #openSocket(): Promise<ControlServer> {
    const { config, runDir, shadow } = this.#options;
    const server = await ControlServer.open(runDir, {
      status: () => this.#status(),
      clusterFile: () => ({ path: config, text: this.#files.reading.shown }),
      ask: (request) => this.#engine.ask(request),
      file: shadow ? NO_FILE_ORDERS : takeFileOrders(runDir, this.#files, this.#engine),
      listeners: (input) => this.#engine.send({ ask: 'listeners', input }),
      note: (note) => this.#journal.add({ ...note, at: monotonicMs() }),
      last: (count) => this.#journal.last(count),
      follow: (onLine) => this.#journal.follow(onLine),
    });
    this.#engine.onListeners = (name, news) => server.warnings.hear(name, news);
    this.#attendants.attend(server);
    return server;
  }

  /** The engine knows neither this thread's alarms nor the disk. */
  async #status(): Promise<DaemonStatus> {
    const [daemon, diskFile] = await Promise.all([this.#engine.status(this.#options.shadow), this.#files.onDisk()]);
    const status = { ...daemon.status, alarms: this.#alarms.among(daemon.status.alarms) };
    return { ...daemon, status, ...(diskFile !== null && diskFile.state !== 'in-force' && { diskFile }) };
  }

  async #stop(how: 'stop' | 'restart', then: 'exit' | 'anew'): Promise<void> {
    // A signal has the last word.
    if (this.#ending !== 'exit') this.#ending = then;
    this.#log.info({ how }, 'asked to end');
    const withinMs = Math.min(stopLatestMs(this.#cluster) + STOP_SLACK_MS, TIMER_MAX_MS);
    if (then === 'exit') tellService('STOPPING=1');
    // Programs may take longer to halt than the unit's TimeoutStopSec.
    if (packagesWithPrograms(this.#cluster).length > 0)
      tellService(`EXTEND_TIMEOUT_USEC=${Math.ceil(withinMs + STOP_SLACK_MS) * 1000}`);
    setTimeout(() => {
      this.#log.error(`the engine did not end within ${withinMs} ms`);
      this.#engine.end(1);
    }, withinMs).unref();
    // A daemon with another file counts for nothing: nobody should wait for that one.
    const disk = how === 'restart' && then === 'exit' ? await this.#files.onDisk() : null;
    this.#engine.send({ ask: 'stop', how, ...(disk !== null && !disk.runsAtRestart && { asksForTime: true }) });
  }

  #openLog({ log: settings }: Cluster): ReturnType<typeof openLog> & { settings: Cluster['log'] } {
    const trouble = this.#trouble('log', `the log ${settings.file} cannot be written, and waits in memory`);
    return { ...openLog(settings, this.#node, trouble), settings };
  }

  #trouble(what: DaemonAlarm, text: string): (error: Error | null) => void {
    return (error) =>
      error === null ? this.#alarms.clear(what) : this.#alarms.raise(what, `${text}: ${error.message}`);
  }

  #writeToLog({ time, at: _at, node: _node, ...entry }: JournalLine): void {
    const { event } = entry;
    const grave = event === 'alarm-raised' || event === 'switch-failed' || event === 'clash';
    this.#log[grave ? 'warn' : 'info']({ ...entry, time: new Date(time) }, event);
  }
}

function settingsOf(
  { runDir, stateDir, shadow }: DaemonOptions,
  ready: Ready,
  runs: EngineSettings['runs'],
): EngineSettings {
  const { cluster, node, keys, record } = ready;
  const drawn = { incarnation: randomBytes(8).toString('hex'), seed: randomBytes(4).readInt32LE() };
  const host = { runDir, stateDir, shadow, runs, version: packageVersion(), ...bootOf() };
  return { cluster, file: record.running, node, keys: named(keys), ...drawn, ...host };
}

function named(keys: readonly Uint8Array[]): NamedKeys {
  return new Map(keys.map((key) => [keyId(key), key]));
}

/** The id of the kernel's boot: recordings from one boot share one clock. */
function bootOf(): { boot?: string } {
  try {
    return { boot: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() };
  } catch {
    return {};
  }
}
