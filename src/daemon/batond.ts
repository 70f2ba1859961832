/**
 * batond: the daemon's main thread. It may stall without harm to polling, heartbeats and the gate: those are the engine's.
 *
 *   a process that ends ── reads the cluster file, unless a restart finds it unchanged   (reader-process.ts)
 *   main (this) ── control socket, log, journal, recording, arbiter; fence agents, checks, the keeper   (runners.ts)
 *     └─ engine ── the machine, packet and heartbeat sockets, timer, sysfs counters, state store   (engine.ts)
 *          ├─ hands ── rtnetlink, sysctls, records of the run directory     (drivers/linux/hands-thread.ts)
 *          ├─ gate ── nftables; only with packages and `fence: gate`        (drivers/linux/gate/gate-thread.ts)
 *          └─ serial ── only with a serial line                             (drivers/linux/serial)
 */
import type { DaemonAlarm } from '../cause.js';
import type bunyan from 'bunyan';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { askerOf } from '../../drivers/arbiter/asker.js';
import { raiseProcess } from '../../drivers/linux/priority.js';
import { returnFreedMemory } from '../../drivers/linux/socket.js';
import type { Cluster } from '../config/cluster.js';
import type { DaemonStatus } from '../client/document.js';
import { SOCKET_NAME } from '../client/protocol.js';
import { packagesWithPrograms } from '../package/programs.js';
import { stopLatestMs } from '../takeover/stop-limits.js';
import { packageVersion } from '../version.js';
import type { JournalEntry } from '../status.js';
import { Alarms } from './alarms.js';
import { ControlServer } from './control-server.js';
import { EngineHandle } from './engine-handle.js';
import type { EngineSettings } from './engine-port.js';
import { watchEquipment } from './equipment.js';
import { awaitGroup } from './group.js';
import { Journal } from './journal.js';
import { watchKeyFile } from './key-file.js';
import { openLog } from './log.js';
import { portFindings } from './port-holder.js';
import { preflight, type DaemonOptions, type Ready } from './preflight.js';
import { askReader } from './reader.js';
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
  returnFreedMemory();
  const ready = await begin(options);
  const askArbiter = await askerOf(ready);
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
  const engine: EngineHandle = new EngineHandle(settings, (entry) => tell(entry, journal, log), log);
  if (askArbiter)
    engine.onArbiter = (action) => void askArbiter(action).then((input) => engine.send({ ask: 'take-answer', input }));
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

  describeAgents(ready.cluster, engine, log);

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

/** Fence agents take their time to tell of themselves: the daemon runs meanwhile. */
function describeAgents(cluster: Cluster, engine: EngineHandle, log: bunyan): void {
  if (cluster.fenceAgents.length === 0) return;
  askReader({ ask: 'agents', cluster }).then(
    ({ findings, traits }) => {
      engine.send({ ask: 'take', input: { kind: 'agents-described', agents: traits } });
      for (const { text, fix } of findings) log.warn(`${text}; ${fix}`);
    },
    (error: Error) => log.warn(`the fence agents were not asked for their metadata: ${error.message}`),
  );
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
