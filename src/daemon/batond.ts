/**
 * batond: the daemon's main thread. It may stall without harm: all that must be on time is in the engine.
 *
 *   a process that ends ── cluster file, privileges, NICs: all that the start alone needs   (preflight-process.ts)
 *   main (this) ── control socket, log, journal, recording, fence agents, checks, the keeper   (runners.ts)
 *     └─ engine ── the machine, packet and heartbeat sockets, timer, sysfs counters, state store   (engine.ts)
 *          ├─ hands ── rtnetlink, sysctls, records of the run directory     (drivers/linux/hands-thread.ts)
 *          ├─ gate ── nftables; only with packages and `fence: gate`        (drivers/linux/gate/gate-thread.ts)
 *          ├─ arbiter ── only with packages and an arbiter                  (drivers/arbiter/arbiter-thread.ts)
 *          └─ serial ── only with a serial line                             (drivers/linux/serial)
 */
import type { DaemonAlarm } from '../cause.js';
import type bunyan from 'bunyan';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { AgentAction } from '../../drivers/agent/agent-port.js';
import { raiseProcess } from '../../drivers/linux/priority.js';
import type { DaemonStatus } from '../client/document.js';
import { SOCKET_NAME } from '../client/protocol.js';
import { packagesWithPrograms } from '../package/programs.js';
import { stopLatestMs } from '../takeover/stop-limits.js';
import { packageVersion } from '../version.js';
import type { JournalEntry } from '../status.js';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import { Alarms } from './alarms.js';
import { ControlServer } from './control-server.js';
import type { EngineSettings, FromEngine, ToEngine } from './engine-port.js';
import { watchEquipment } from './equipment.js';
import { heapLimits } from './heap.js';
import { awaitGroup } from './group.js';
import { Journal } from './journal.js';
import { watchKeyFile } from './key-file.js';
import { openLog } from './log.js';
import { portFindings } from './port-holder.js';
import type { DaemonOptions } from './preflight.js';
import { prepare, type Prepared } from './preparation.js';
import { lockState } from './state-lock.js';
import { Unready } from './unready.js';
import { Recorder } from './recorder.js';
import { Runners } from './runners.js';
import { isService, restBeforeEnd, tellService } from './service.js';

/** So long after the engine should have stopped main ends the process, and the next start adopts what is there. */
const STOP_SLACK_MS = 2000;
/** Timers of Node count in 32 bits. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** Runs until a signal ends it. Resolves with the process's exit code; throws what preflight finds. */
export async function runDaemon(options: DaemonOptions): Promise<number> {
  const ready = await begin(options);
  const alarms: Alarms = new Alarms((entry) => tell(entry, journal, log));
  const fileTrouble = (what: DaemonAlarm, text: string) => (error: Error | null) =>
    error === null ? alarms.clear(what) : alarms.raise(what, `${text}: ${error.message}`);
  const { log, close: closeLog } = openLog(
    ready.cluster.log,
    ready.node,
    fileTrouble('log', `the log ${ready.cluster.log.file} cannot be written, and waits in memory`),
  );
  for (const warning of ready.warnings) log.warn(warning);
  raiseProcess();
  const journal = new Journal(
    options.stateDir,
    ready.node,
    fileTrouble('state-directory', `the journal cannot be written to ${options.stateDir}, and waits in memory`),
  );
  const runners = new Runners({
    runDir: options.runDir,
    watchdog: ready.cluster.watchdog,
    take: (input) => engine.send({ ask: 'take', input }),
    tell: (entry) => tell(entry, journal, log),
    trouble: fileTrouble('keeper', 'no program can be started or halted'),
  });
  const settings: EngineSettings = {
    cluster: ready.cluster,
    node: ready.node,
    keys: ready.keys,
    incarnation: randomBytes(8).toString('hex'),
    seed: randomBytes(4).readInt32LE(),
    runDir: options.runDir,
    stateDir: options.stateDir,
    shadow: options.shadow,
    record: ready.cluster.record,
    runs: options.shadow ? [] : runners.keeper.runs,
    version: packageVersion(),
    ...bootOf(),
  };
  const engine: EngineHandle = new EngineHandle(settings, journal, log);
  engine.onAgent = (action) => runners.perform(action);
  const mayRunPrograms = packagesWithPrograms(ready.cluster).some(({ nodes }) => nodes.includes(ready.node));
  if (!options.shadow && (mayRunPrograms || settings.runs.length > 0)) runners.keeper.open();
  engine.onPortTaken = (addresses) => {
    const [found] = portFindings(ready.cluster.port, addresses, (pid) => pid === process.pid);
    const text = found ? `${found.text}; ${found.fix}` : `UDP port ${ready.cluster.port} is taken by another program`;
    if (addresses.length > 0) alarms.raise('port-taken', text);
    else alarms.clear('port-taken');
  };
  const recorder = new Recorder(
    options.stateDir,
    () => engine.send({ ask: 'snapshot' }),
    fileTrouble('recording', 'no flight recording is written until it can be again'),
  );
  engine.onRecording = (start) => {
    const file = recorder.begin(start);
    if (file !== null) log.info({ file }, 'recording');
  };
  engine.onRecorded = (lines) => recorder.add(lines);

  const server = await ControlServer.open(options.runDir, {
    status: async () => withAlarms(await engine.status(options.shadow), alarms),
    clusterFile: () => ready.file,
    ask: (request) => engine.ask(request),
    last: (count) => journal.last(count),
    follow: (onLine) => journal.follow(onLine),
  });
  const endGroup = shareWith(ready.cluster.group, server, alarms);
  const endWatch = watchKeyFile(ready.cluster.key, ready.keys, (found) => engine.send({ ask: 'keys', ...found }));
  const endEquipment = watchEquipment(ready.cluster, ready.node, (input) => engine.send({ ask: 'take', input }));
  const stop = (how: 'stop' | 'restart') => (): void => {
    log.info({ how }, 'asked to end');
    const withinMs = Math.min(stopLatestMs(ready.cluster) + STOP_SLACK_MS, TIMER_MAX_MS);
    tellService('STOPPING=1');
    // Programs may take longer to halt than the unit's TimeoutStopSec.
    if (packagesWithPrograms(ready.cluster).length > 0)
      tellService(`EXTEND_TIMEOUT_USEC=${Math.ceil(withinMs + STOP_SLACK_MS) * 1000}`);
    engine.send({ ask: 'stop', how });
    setTimeout(() => {
      log.error(`the engine did not end within ${withinMs} ms`);
      engine.end(1);
    }, withinMs).unref();
  };
  const onStop = stop('stop');
  const onRestart = stop('restart');
  process.on('SIGTERM', onStop).on('SIGINT', onStop).on('SIGHUP', onRestart);
  log.info(
    {
      version: settings.version,
      cluster: ready.cluster.name,
      digest: ready.cluster.digest.slice(0, 12),
      shadow: options.shadow,
    },
    'batond starts',
  );

  void ready.agents.then(({ findings, traits }) => {
    if (traits.length > 0) engine.send({ ask: 'take', input: { kind: 'agents-described', agents: traits } });
    for (const { text, fix } of findings) log.warn(`${text}; ${fix}`);
  });

  const code = await engine.exited;
  runners.close();
  process.off('SIGTERM', onStop).off('SIGINT', onStop).off('SIGHUP', onRestart);
  log.info({ code }, 'batond ends');
  endWatch();
  endEquipment();
  endGroup();
  await server.close();
  rmSync(join(options.runDir, SOCKET_NAME), { force: true });
  await Promise.all([journal.close(), recorder.close(), closeLog()]);
  if (code !== 0 && !engine.wasReady) await restBeforeEnd('the engine failed as it began: see the log');
  return code;
}

/**
 * Throws Unready. The unit lets a daemon be that ended with 2, as with a file that only an operator can mend: what may pass ends
 * with 1.
 */
async function begin(options: DaemonOptions): Promise<Prepared> {
  try {
    const prepared = await prepare(options);
    lockState(options.stateDir);
    return prepared;
  } catch (error) {
    if (!(error instanceof Unready) || !error.mayPass || !isService()) throw error;
    await restBeforeEnd(error.message.split('\n')[0]!);
    throw new Unready(error.message, 1);
  }
}

/** The engine does not know of them. */
function withAlarms(daemon: DaemonStatus, alarms: Alarms): DaemonStatus {
  const { status } = daemon;
  return { ...daemon, status: { ...status, alarms: alarms.among(status.alarms) } };
}

function tell({ at, event, ...rest }: JournalEntry, journal: Journal, log: bunyan): void {
  const grave = event === 'alarm-raised' || event === 'switch-failed' || event === 'clash';
  log[grave ? 'warn' : 'info']({ event, ...rest }, event);
  journal.add({ at, event, ...rest });
}

/** Returns what ends it. */
function shareWith(group: string | undefined, server: ControlServer, alarms: Alarms): () => void {
  if (group === undefined) return () => undefined;
  const refuse = (why: string): void => alarms.raise('group', why);
  const share = (gid: number): void => {
    try {
      server.share(gid);
      alarms.clear('group');
    } catch (error) {
      refuse(`group: the control socket cannot be given to ${group}: ${(error as Error).message}`);
    }
  };
  return awaitGroup(group, share, refuse);
}

/** The id of the kernel's boot: recordings from one boot share one clock. */
function bootOf(): { boot?: string } {
  try {
    return { boot: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() };
  } catch {
    return {};
  }
}

/** Main's side of the engine thread: numbered questions out, answers and news in. */
class EngineHandle {
  readonly exited: Promise<number>;
  wasReady = false;
  onRecording: (start: string) => void = () => {};
  onRecorded: (lines: string) => void = () => {};
  onAgent: (action: AgentAction) => void = () => {};
  onPortTaken: (addresses: string[]) => void = () => {};
  readonly #worker: Worker;
  readonly #settings: EngineSettings;
  readonly #waiting = new Map<number, (message: FromEngine) => void>();
  readonly #startedAt = performance.now();
  #nextId = 1;
  #end: (code: number) => void = () => {};

  constructor(settings: EngineSettings, journal: Journal, log: bunyan) {
    this.#settings = settings;
    const resourceLimits = heapLimits('engine', settings.cluster, settings.node);
    const url = new URL('./engine.js', import.meta.url);
    this.#worker = new Worker(url, { workerData: settings, name: 'engine', resourceLimits });
    this.exited = new Promise((resolve) => (this.#end = resolve));
    this.#worker.on('message', (message: FromEngine) => this.#hear(message, journal, log));
    this.#worker.on('error', (error) => {
      log.fatal({ err: error }, 'the engine failed');
      this.#end(1);
    });
    this.#worker.on('exit', (code) => this.#end(code));
  }

  send(message: ToEngine): void {
    this.#worker.postMessage(message);
  }

  end(code: number): void {
    this.#end(code);
  }

  async status(shadow: boolean): Promise<DaemonStatus> {
    const answer = await this.#question((id) => ({ ask: 'status', id }));
    if (answer.say !== 'status') throw new Error('the engine is ending');
    return {
      version: this.#settings.version,
      pid: process.pid,
      uptimeMs: Math.round(performance.now() - this.#startedAt),
      lateness: answer.lateness,
      shadow,
      inputs: answer.inputs,
      status: answer.status,
    };
  }

  async ask(request: OperatorRequest): Promise<OperatorAnswer> {
    const answer = await this.#question((id) => ({ ask: 'operator', id, request }));
    return answer.say === 'operator' ? answer.answer : { ok: false, text: 'the daemon is ending' };
  }

  #question(make: (id: number) => ToEngine): Promise<FromEngine> {
    const id = this.#nextId++;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      this.send(make(id));
    });
  }

  #hear(message: FromEngine, journal: Journal, log: bunyan): void {
    switch (message.say) {
      case 'journal':
        for (const entry of message.entries) tell(entry, journal, log);
        break;
      case 'status':
      case 'operator':
        this.#waiting.get(message.id)?.(message);
        this.#waiting.delete(message.id);
        break;
      case 'recording':
        this.onRecording(message.start);
        break;
      case 'recorded':
        this.onRecorded(message.lines);
        break;
      case 'port-taken':
        this.onPortTaken(message.addresses);
        break;
      case 'note':
        log.warn(message.text);
        break;
      case 'ready':
        log.info('ready');
        this.wasReady = true;
        tellService('READY=1');
        break;
      case 'agent':
        this.onAgent(message.action);
        break;
      case 'exit':
        this.#end(message.code);
        break;
    }
  }
}
