/**
 * The keeper of a simulated host, and the programs that it runs. It belongs to the host: it outlives daemons, and goes with the
 * power. Whatever its words, a start leaves a process behind and a halt ends that, unless a fault says otherwise.
 */
import type { KeeperAction, RunProgram } from '../../src/action.js';
import type { ProgramFault } from '../../src/drill/fault.js';
import type { KeeperInput, Ms, ProgramRun } from '../../src/input.js';
import { takeReport, type ProgramRecord } from '../keeper/records.js';
import type { Clock } from './clock.js';
import type { Heal } from './power.js';
import type { Random } from './random.js';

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

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  get runs(): ProgramRun[] {
    return [...this.#records.values()].map(({ run }) => ({ ...run }));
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
    else {
      this.#troubles.add(fault);
      return () => this.#troubles.delete(fault);
    }
    return null;
  }

  powerOff(): void {
    this.#records.clear();
    this.#alive.clear();
  }

  #run(action: RunProgram): void {
    this.onRun(action);
    const run = { ...action.run };
    this.#records.set(run.id, { run, isTaken: true });
    const { tookMs, failure } = this.#fateOf(run, run.does);
    this.#after(run, SIGNAL_MS, () => {
      // A start that fails may have got half-way.
      if (run.does === 'start') this.#alive.add(run);
      this.#report(run, 'begun');
    });
    if (action.withinMs === null) {
      if (failure !== null && tookMs < Infinity) this.#after(run, tookMs, () => this.#cut(run, failure));
    } else if (tookMs >= action.withinMs) this.#after(run, action.withinMs, () => this.#cut(run, 'timed-out'));
    else this.#after(run, tookMs, () => this.#finish(run, failure));
  }

  #fateOf(run: ProgramRun, command: string): { tookMs: Ms; failure: string | null } {
    let tookMs = this.#random.between(COMMAND_MS.from, COMMAND_MS.to);
    let failure: string | null = null;
    for (const trouble of this.#troubles) {
      if (trouble.package !== run.package || trouble.command !== command) continue;
      if (trouble.fault === 'program-fail') failure = trouble.code === 'killed' ? 'killed 9' : `exited ${trouble.code}`;
      else tookMs += trouble.fault === 'program-slow' ? trouble.byMs : Infinity;
    }
    return { tookMs, failure };
  }

  #finish(run: ProgramRun, failure: string | null): void {
    const start = [...this.#alive].find((other) => keyOf(other) === keyOf(run));
    if (failure === null && (run.does === 'halt' || run.does === 'kill')) this.#die(start);
    // As many real ones do, a halt fails when there is nothing to halt.
    const end = failure ?? (start === undefined && run.does !== 'start' ? 'exited 1' : 'exited 0');
    if (start === run && run.kind !== 'systemd') this.#report(run, end);
    else this.#report(run, end, 'gone');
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
    if (start.kind === 'service') this.#report(start, 'killed 9', 'gone');
    else if (start.outcome !== null) this.#report(start, 'gone');
  }

  /** All processes of the run end. Those of a unit are systemd's, and live on. */
  #cut(run: ProgramRun, why: string): void {
    if (run.kind !== 'systemd') this.#alive.delete(run);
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
