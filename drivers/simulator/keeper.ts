/**
 * The keeper of a simulated host, and the programs that it runs. It belongs to the host: it outlives daemons, and goes with the
 * power. Whatever its words, a start leaves a process behind and a halt ends that, unless a fault says otherwise. Only
 * the agent Filesystem is known by name: it mounts the disk of its package, which no signal undoes.
 */
import type { KeeperAction, RunProgram } from '../../src/action.js';
import type { ProgramFault } from '../../src/drill/fault.js';
import type { KeeperInput, Ms, ProgramRun } from '../../src/input.js';
import { OCF } from '../../src/package/ocf.js';
import { takeReport, type ProgramRecord } from '../keeper/records.js';
import type { Clock } from './clock.js';
import type { Heal } from './power.js';
import type { Random } from './random.js';
import type { Storage } from './storage.js';
import type { World } from './wire.js';

const COMMAND_MS = { from: 2, to: 20 };
const SIGNAL_MS: Ms = 1;

type Trouble = Extract<ProgramFault, { command: string }>;

const keyOf = (run: ProgramRun): string => `${run.package} ${run.program}`;

export class SimulatedKeeper {
  /** The daemon that listens. */
  onInput: (input: KeeperInput) => void = () => {};
  /** For whoever judges: that command is about to run. */
  onRun: (action: RunProgram) => void = () => {};
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #records = new Map<string, ProgramRecord>();
  /** The starts whose processes live. */
  readonly #alive = new Set<ProgramRun>();
  readonly #troubles = new Set<Trouble>();
  /** The programs that mount. */
  readonly #mounting = new Set<string>();
  readonly #storage: Storage;
  readonly #host: string;
  #losesRecords = false;

  constructor({ clock, storage }: World, host: string, random: Random) {
    this.#clock = clock;
    this.#storage = storage;
    this.#host = host;
    this.#random = random;
  }

  get runs(): ProgramRun[] {
    return [...this.#records.values()].map(({ run }) => ({ ...run }));
  }

  /** What a daemon finds at its start. */
  open(): ProgramRun[] {
    if (this.#losesRecords) {
      for (const { run } of [...this.#records.values()]) this.#cut(run, 'lost');
      this.#records.clear();
    }
    this.#losesRecords = false;
    return this.runs;
  }

  /** The programs of that package that live, the oldest first. */
  living(name: string): ProgramRun[] {
    return [...this.#alive].filter((run) => run.package === name);
  }

  post(action: KeeperAction): void {
    if (action.kind === 'run-program') this.#run(action);
    else if (action.kind === 'end-program') this.#end(action.id, action.graceMs);
    else this.#records.delete(action.id);
  }

  strike(fault: ProgramFault): Heal | null {
    if (fault.fault === 'keeper-kill') for (const { run } of [...this.#records.values()]) this.#cut(run, 'lost');
    else if (fault.fault === 'program-die') this.#die(this.living(fault.package)[fault.nth - 1]);
    else if (fault.fault === 'keeper-forget') this.#losesRecords = true;
    else {
      this.#troubles.add(fault);
      return () => this.#troubles.delete(fault);
    }
    return null;
  }

  powerOff(): void {
    this.#records.clear();
    this.#alive.clear();
    this.#storage.powerOff(this.#host);
  }

  #run(action: RunProgram): void {
    this.onRun(action);
    const run = { ...action.run };
    this.#records.set(run.id, { run, isTaken: true });
    if (action.command?.[0]?.endsWith('/Filesystem')) this.#mounting.add(keyOf(run));
    const { tookMs, failure } = this.#fateOf(run, run.does);
    const mounts = run.does === 'start' && this.#mounting.has(keyOf(run));
    // Late in its command, as after a check of the file system.
    if (mounts) this.#after(run, 0.9 * Math.min(tookMs, action.withinMs!), () => this.#mount(run));
    this.#after(run, SIGNAL_MS, () => {
      // A start that fails may have got half-way.
      if (run.does === 'start' && !mounts) this.#alive.add(run);
      this.#report(run, 'begun');
    });
    if (action.withinMs === null) {
      if (failure !== null && tookMs < Infinity) this.#after(run, tookMs, () => this.#cut(run, failure));
    } else if (tookMs >= action.withinMs) this.#after(run, action.withinMs, () => this.#cut(run, 'timed-out'));
    else this.#after(run, tookMs, () => this.#finish(run, failure));
  }

  #mount(start: ProgramRun): void {
    if (this.#storage.mount(this.#host, start.package)) this.#alive.add(start);
  }

  /** Is the program made of processes that the keeper can end? Those of a unit are systemd's. */
  #isKept(run: ProgramRun): boolean {
    return run.kind !== 'systemd' && !this.#mounting.has(keyOf(run));
  }

  #fateOf(run: ProgramRun, command: string): { tookMs: Ms; failure: string | null } {
    let tookMs = this.#random.between(COMMAND_MS.from, COMMAND_MS.to);
    let failure: string | null = null;
    for (const trouble of this.#troubles) {
      // A look is as slow as a monitor, but it does not lie: nothing can be promised of agents that do.
      const struck = command === 'look' && trouble.fault !== 'program-fail' ? 'monitor' : command;
      if (trouble.package !== run.package || trouble.command !== struck) continue;
      if (trouble.fault === 'program-fail') failure = trouble.code === 'killed' ? 'killed 9' : `exited ${trouble.code}`;
      else tookMs += trouble.fault === 'program-slow' ? trouble.byMs : Infinity;
    }
    return { tookMs, failure };
  }

  #finish(run: ProgramRun, failure: string | null): void {
    const start = [...this.#alive].find((other) => keyOf(other) === keyOf(run));
    if (failure === null && (run.does === 'halt' || run.does === 'kill')) this.#die(start);
    if (run.does === 'look') run.lastLine = start ? 'active' : 'inactive';
    const end = failure ?? `exited ${start ? 0 : this.#codeWithout(run)}`;
    if (start === run && this.#isKept(run)) this.#report(run, end);
    else this.#report(run, end, 'gone');
  }

  /** Where its program is not there. As many real ones do, a halt fails then; that of an OCF agent must not. */
  #codeWithout(run: ProgramRun): number {
    if (run.does === 'start') return this.#mounting.has(keyOf(run)) ? 1 : 0;
    if (run.kind === 'ocf') return run.does === 'halt' ? 0 : OCF.notRunning;
    return run.does === 'look' ? OCF.notRunning : 1;
  }

  #end(id: string, graceMs: Ms): void {
    const run = this.#records.get(id)?.run;
    if (run === undefined) return;
    const tookMs = Math.min(this.#fateOf(run, 'halt').tookMs, graceMs);
    this.#after(run, SIGNAL_MS + tookMs, () => this.#cut(run, 'ended'));
  }

  #die(start: ProgramRun | undefined): void {
    if (start === undefined) return;
    this.#alive.delete(start);
    if (this.#mounting.has(keyOf(start))) this.#storage.unmount(this.#host, start.package);
    if (start.kind === 'service') this.#report(start, 'killed 9', 'gone');
    else if (start.outcome !== null) this.#report(start, 'gone');
  }

  /** All processes of the run end. */
  #cut(run: ProgramRun, why: string): void {
    if (this.#isKept(run)) this.#alive.delete(run);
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
    for (const report of reports) takeReport(record, report);
    const told = { ...run };
    this.#clock.after(0, () => this.onInput({ kind: 'program-changed', run: told }));
  }
}
