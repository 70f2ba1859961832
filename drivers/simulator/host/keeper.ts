/**
 * Simulates the keeper (the process supervisor) of a host and the programs that it runs. It outlives the daemon and
 * stops when the host loses power. Regardless of the command line, a start leaves a process running and a stop ends it,
 * unless a fault is injected. Only the Filesystem agent is special: it mounts its package's disk, which no signal
 * undoes.
 */

import type { PackageProgram } from '../../../src/base/cluster.js';
import type { Ms } from '../../../src/base/time.js';
import type { KeeperAction, RunProgramAction } from '../../../src/core/action.js';
import type { KeeperInput, ProgramRun } from '../../../src/core/input.js';
import { OCF_EXIT_CODE } from '../../../src/core/placement/ocf.js';
import { programTimeoutMs } from '../../../src/core/placement/programs.js';
import { hasMonitorPassed } from '../../../src/core/takeover/program/result.js';
import { SERVICE_WATCH_MS, type ServicesVanishedInput } from '../../agent/agent-port.js';
import { applyKeeperReport, type ProgramRecord } from '../../keeper/records.js';
import type { ProgramFault } from '../../scenario/fault.js';
import type { Clock } from '../clock.js';
import type { SharedDiskMountTracker } from '../fencing/storage.js';
import type { Random } from '../random.js';
import type { HealFault, SimulationEnvironment } from '../wire.js';
import { ProgramUptime } from './program-uptime.js';

const COMMAND_MS = { from: 2, to: 20 };
const SIGNAL_MS: Ms = 1;
const DEVICE_CHECK_MS: Ms = 2;

type CommandFault = Extract<ProgramFault, { command: string } | { fault: 'program-monitor-hang' }>;

const keyOf = (run: ProgramRun): string => `${run.package} ${run.program}`;

export class SimulatedKeeper {
  /** Delivers the reports of the simulated keeper (the process supervisor) to the connected daemon. */
  onInput: (input: KeeperInput | ServicesVanishedInput) => void = () => {};
  /** Notifies the invariant checkers that a command is about to run. */
  onRun: (action: RunProgramAction) => void = () => {};
  /** Notifies them that the process of a start command has begun. */
  onBegun: (run: ProgramRun) => void = () => {};
  hadStrays = false;
  readonly uptime: ProgramUptime;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #records = new Map<string, ProgramRecord>();
  /** The start commands whose processes are still running. */
  readonly #alive = new Set<ProgramRun>();
  /**
   * The running programs in `#alive` that baton did not start. The supervisor has no record of them, and
   * `SharedDiskMountTracker` does not count them.
   */
  readonly #strays = new WeakSet<ProgramRun>();
  /** The start commands whose process the connected daemon watches, and those whose exit its next poll will find. */
  readonly #watched = new Set<ProgramRun>();
  readonly #exited = new Set<ProgramRun>();
  /** The start commands whose program is down until somebody else has restarted it, with the time at which it ended. */
  readonly #restarting = new Map<ProgramRun, Ms>();
  readonly #faults = new Set<CommandFault>();
  /** The programs that mount a file system. */
  readonly #mounting = new Set<string>();
  /** The packages whose file system is mounted in a container too. */
  readonly #heldByContainer = new Set<string>();
  readonly #storage: SharedDiskMountTracker;
  readonly #host: string;
  #losesRecords = false;

  constructor({ clock, storage }: SimulationEnvironment, host: string, random: Random) {
    this.uptime = new ProgramUptime(host, clock);
    this.#clock = clock;
    this.#storage = storage;
    this.#host = host;
    this.#random = random;
  }

  get runs(): ProgramRun[] {
    return [...this.#records.values()].map(({ run }) => ({ ...run }));
  }

  /** Returns the recorded program runs that a starting daemon finds. */
  open(): ProgramRun[] {
    if (this.#losesRecords) {
      for (const { run } of [...this.#records.values()]) this.#terminate(run, 'lost');
      this.#records.clear();
    }
    this.#losesRecords = false;
    this.#watched.clear();
    this.#exited.clear();
    return this.runs;
  }

  /** Returns the running programs of the package, oldest first. */
  runningPrograms(name: string): ProgramRun[] {
    return [...this.#alive].filter((run) => run.package === name);
  }

  /** Returns the running programs of the package that baton did not start. */
  strays(name: string): ProgramRun[] {
    return this.runningPrograms(name).filter((run) => this.#strays.has(run));
  }

  hasMonitorFault(name: string): boolean {
    return [...this.#faults].some((it) => it.package === name && 'command' in it && it.command === 'monitor');
  }

  /** Starts a program as a socket unit or an administrator would. Returns the function that ends it. */
  startStray(owner: string, { id, name, kind, timeoutMs }: PackageProgram): HealFault {
    const stray: ProgramRun = {
      id: `stray-${id}`,
      package: owner,
      program: id,
      name,
      kind,
      timeoutMs,
      rank: -1,
      does: 'start',
      isCleanUp: false,
      isBegun: true,
      outcome: null,
      isGone: false,
    };
    const isStarted = [...this.#alive, ...this.runs].some((run) => run.does === 'start' && keyOf(run) === keyOf(stray));
    if (!isStarted) {
      this.#alive.add(stray);
      this.#strays.add(stray);
      this.hadStrays = true;
    }
    return () => void this.#alive.delete(stray);
  }

  post(action: KeeperAction): void {
    if (action.kind === 'run-program') this.#run(action);
    else if (action.kind === 'end-program') this.#end(action.id, action.graceMs);
    else this.#forget(action.id);
  }

  injectFault(fault: Exclude<ProgramFault, { fault: 'program-stray' }>): HealFault | null {
    if (fault.fault === 'keeper-kill') {
      for (const { run } of [...this.#records.values()]) this.#terminate(run, 'lost');
    } else if (fault.fault === 'program-die') {
      this.#die(this.runningPrograms(fault.package)[fault.nth - 1]);
    } else if (fault.fault === 'program-restart') {
      this.#restart(this.runningPrograms(fault.package)[fault.nth - 1], fault.afterMs);
    } else if (fault.fault === 'keeper-forget') {
      this.#losesRecords = true;
    } else if (fault.fault === 'program-mount-held') {
      return this.#startContainer(fault.package);
    } else {
      this.#faults.add(fault);
      return () => this.#faults.delete(fault);
    }
    return null;
  }

  powerOff(): void {
    this.#records.clear();
    this.#alive.clear();
    this.uptime.endAll();
    this.#restarting.clear();
    this.#heldByContainer.clear();
    this.#storage.powerOff(this.#host);
  }

  #forget(id: string): void {
    const run = this.#records.get(id)?.run;
    if (run) this.#watched.delete(run);
    this.#records.delete(id);
  }

  #run(action: RunProgramAction): void {
    this.onRun(action);
    const run = { ...action.run };
    if (run.does === 'look' && run.device) return this.#checkDevice(run, action.killsHolders === true);
    // If the program was already started outside baton, the start command adopts that instance.
    for (const stray of run.does === 'start' ? this.strays(run.package) : []) {
      if (stray.program === run.program) this.#alive.delete(stray);
    }
    this.#records.set(run.id, { run, isTaken: true, ...(action.watch && { watch: true }) });
    if (action.command?.[0]?.endsWith('/Filesystem')) this.#mounting.add(keyOf(run));
    const { tookMs, delayMs, failure } = this.#planOutcome(run, run.does);
    const mounts = run.does === 'start' && this.#mounting.has(keyOf(run));
    // The mount happens late in the command, as it would after a file system check.
    if (mounts) {
      this.#after(run, 0.9 * Math.min(tookMs, action.withinMs!), () => this.#mount(run, action.mount?.device));
    }
    this.#after(run, SIGNAL_MS, () => {
      if (run.does === 'start') this.onBegun(run);
      // Even a start that fails may leave a process running.
      if (run.does === 'start' && !mounts) this.#alive.add(run);
      // The start command of a service does not end, so only a fault can keep the service from being up at once.
      if (run.does === 'start' && action.withinMs === null) this.uptime.begin(run, delayMs);
      this.#report(run, 'begun');
    });
    if (action.withinMs === null) {
      if (failure !== null && tookMs < Infinity) this.#after(run, tookMs, () => this.#terminate(run, failure));
    } else if (tookMs >= action.withinMs) {
      this.#after(run, action.withinMs, () => this.#terminate(run, 'timed-out'));
    } else {
      this.#after(run, tookMs, () => this.#finish(run, failure));
    }
  }

  #mount(run: ProgramRun, device: string | undefined): void {
    if (!this.#storage.mount(this.#host, run.package)) return;
    this.#alive.add(run);
    // Record the mounted block device. The daemon learns of it with the next progress report of this program run.
    if (device !== undefined) applyKeeperReport(this.#records.get(run.id)!, `device 8:0 1 ${encodeURI(device)}`);
  }

  /** A container gets a copy of the host's mounts, so it holds the file system only if that is mounted now. */
  #startContainer(name: string): HealFault {
    if (this.#storage.users(name).includes(this.#host)) this.#heldByContainer.add(name);
    return () => this.#stopContainer(name);
  }

  #stopContainer(name: string): void {
    const isMountedOnHost = this.runningPrograms(name).some(
      (run) => this.#mounting.has(keyOf(run)) && !this.#strays.has(run),
    );
    if (this.#heldByContainer.delete(name) && !isMountedOnHost) this.#storage.unmount(this.#host, name);
  }

  #checkDevice(run: ProgramRun, killsHolders: boolean): void {
    this.#records.set(run.id, { run, isTaken: true });
    this.#after(run, DEVICE_CHECK_MS, () => {
      if (killsHolders) this.#stopContainer(run.package);
      this.#report(run, 'begun', `exited ${this.#storage.users(run.package).includes(this.#host) ? 1 : 0}`, 'gone');
    });
  }

  /**
   * Returns whether the keeper (the process supervisor) can kill the program. It cannot kill a systemd unit's processes
   * or undo a mount.
   */
  #isKept(run: ProgramRun): boolean {
    return run.kind !== 'systemd' && !this.#mounting.has(keyOf(run));
  }

  /** `delayMs` is the part of `tookMs` that faults have added. */
  #planOutcome(run: ProgramRun, command: string): { tookMs: Ms; delayMs: Ms; failure: string | null } {
    const usualMs = this.#random.between(COMMAND_MS.from, COMMAND_MS.to);
    let delayMs = 0;
    let failure: string | null = null;
    for (const injected of this.#faults) {
      if (injected.fault === 'program-monitor-hang') {
        const isAffected = injected.package === run.package && injected.nth === run.rank + 1;
        if (isAffected && command === 'monitor') delayMs = Infinity;
        continue;
      }
      // An injected monitor delay also affects a probe (`look`), but an injected monitor failure does not, because
      // baton can guarantee nothing if agents report a false state.
      const affectedCommand = command === 'look' && injected.fault !== 'program-fail' ? 'monitor' : command;
      if (injected.package !== run.package || injected.command !== affectedCommand) continue;
      if (injected.fault === 'program-fail') {
        failure = injected.code === 'killed' ? 'killed 9' : `exited ${injected.code}`;
      } else {
        delayMs += injected.fault === 'program-slow' ? injected.byMs : Infinity;
      }
    }
    return { tookMs: usualMs + delayMs, delayMs, failure };
  }

  #finish(run: ProgramRun, failure: string | null): void {
    const trackedRun = [...this.#alive].find((other) => keyOf(other) === keyOf(run));
    const [restarting, downSince] = [...this.#restarting].find(([other]) => keyOf(other) === keyOf(run)) ?? [];
    if (failure === null && (run.does === 'halt' || run.does === 'kill')) {
      this.#die(trackedRun);
      if (restarting) this.#restarting.delete(restarting);
    }
    // A unit's monitor knows of a restart in progress, and waits for it until the start timeout.
    const isAwaited =
      run.kind === 'systemd' && this.#clock.now < (downSince ?? -Infinity) + programTimeoutMs(run, 'start');
    if (run.does === 'monitor' && failure === null && isAwaited) run.unitState = 'changing';
    if (run.does === 'look') run.lastLine = trackedRun ? 'active' : 'inactive';
    const end = failure ?? `exited ${trackedRun || run.unitState ? 0 : this.#exitCodeIfNotRunning(run)}`;
    if (this.#alive.has(run) && end === 'exited 0') this.uptime.begin(run);
    if (trackedRun === run && this.#isKept(run)) this.#report(run, end);
    else this.#report(run, end, 'gone');
  }

  /**
   * Returns the exit code of a command whose program is not running. A stop fails then, as many real ones do, but an
   * OCF agent's stop must succeed.
   */
  #exitCodeIfNotRunning(run: ProgramRun): number {
    if (run.does === 'start') return this.#mounting.has(keyOf(run)) ? 1 : 0;
    if (run.kind === 'ocf') return run.does === 'halt' ? 0 : OCF_EXIT_CODE.notRunning;
    return run.does === 'look' ? OCF_EXIT_CODE.notRunning : 1;
  }

  #end(id: string, graceMs: Ms): void {
    const run = this.#records.get(id)?.run;
    if (run === undefined) return;
    const tookMs = Math.min(this.#planOutcome(run, 'halt').tookMs, graceMs);
    this.#after(run, SIGNAL_MS + tookMs, () => this.#terminate(run, 'ended'));
  }

  #die(run: ProgramRun | undefined): void {
    if (run === undefined) return;
    this.#alive.delete(run);
    this.uptime.end(run);
    if (this.#watched.delete(run)) {
      this.#exited.add(run);
      // The real watch polls, and notices after half an interval on average.
      this.#clock.after(SERVICE_WATCH_MS / 2, () => this.#reportExit(run));
    }
    if (this.#mounting.has(keyOf(run)) && !this.#heldByContainer.has(run.package)) {
      this.#storage.unmount(this.#host, run.package);
    }
    if (run.kind === 'service') this.#report(run, 'killed 9', 'gone');
    else if (run.outcome !== null) this.#report(run, 'gone');
  }

  /** The new process is no descendant of the keeper, so only a `service` cannot be restarted in this way. */
  #restart(run: ProgramRun | undefined, afterMs: Ms): void {
    this.#die(run);
    if (run === undefined || run.kind === 'service' || this.#mounting.has(keyOf(run))) return;
    this.#restarting.set(run, this.#clock.now);
    this.#clock.after(afterMs, () => {
      if (!this.#restarting.delete(run)) return;
      this.#alive.add(run);
      this.uptime.begin(run);
    });
  }

  #reportExit(run: ProgramRun): void {
    if (!this.#exited.delete(run) || !this.#records.has(run.id)) return;
    this.#clock.after(0, () => this.onInput({ kind: 'services-vanished', ids: [], programs: [run.id] }));
  }

  /** The process of a program is known if systemd names it, or if it descends from the start command. */
  #renewWatch(monitor: ProgramRun): void {
    const record = [...this.#records.values()].find(({ run }) => run.does === 'start' && keyOf(run) === keyOf(monitor));
    if (record === undefined) return;
    const trackedRun = record.run;
    this.#reportExit(trackedRun);
    if (
      !hasMonitorPassed(monitor) ||
      !this.#alive.has(trackedRun) ||
      (trackedRun.isGone && trackedRun.kind !== 'systemd')
    ) {
      return;
    }
    applyKeeperReport(record, 'passed');
    this.#watched.add(trackedRun);
  }

  /** Ends all processes of the run. */
  #terminate(run: ProgramRun, why: string): void {
    if (this.#isKept(run)) {
      this.#alive.delete(run);
      this.uptime.end(run);
    }
    this.#report(run, why, 'gone');
  }

  #after(run: ProgramRun, ms: Ms, work: () => void): void {
    this.#clock.after(ms, () => {
      if (this.#records.has(run.id) && !run.isGone) work();
    });
  }

  #report(run: ProgramRun, ...reports: string[]): void {
    const record = this.#records.get(run.id);
    if (record === undefined || run.isGone) return;
    for (const report of reports) applyKeeperReport(record, report);
    if (record.watch && record.run.isGone) this.#renewWatch(run);
    const snapshot = { ...run };
    this.#clock.after(0, () => this.onInput({ kind: 'program-changed', run: snapshot }));
  }
}
