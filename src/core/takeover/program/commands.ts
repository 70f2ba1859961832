/** Asks the keeper to run, end and forget commands. */
import type { Cause } from '../../cause.js';
import type { Program } from '../../config/cluster.js';
import type { Ms, ProgramRun } from '../../input.js';
import { showVersion } from '../../membership/document.js';
import { reasonsOf } from '../../membership/reasons.js';
import { ocfEnvironment } from '../../package/ocf.js';
import type { ProgramStatus } from '../../status.js';
import { clear, journal } from '../account.js';
import type { Context } from '../context.js';
import { addressesOf } from '../floating-address.js';
import { isBroken, packageNamed, programOf, runBeside, stackOf } from './stack.js';
import type { Course, Run } from './state.js';

type Subject = Pick<
  ProgramRun,
  'package' | 'program' | 'name' | 'kind' | 'rank' | 'timeoutMs' | 'isCleanUp' | 'exclusive'
>;

function subjectOf(owner: string, course: Course, { id, name, kind, timeoutMs }: Program): Subject {
  return { package: owner, program: id, name, kind, rank: stackOf(course).length, timeoutMs, isCleanUp: false };
}

export function startProgram(context: Context, name: string, course: Course, program: Program): void {
  const { cluster, jobs } = context.world;
  const subject = subjectOf(name, course, program);
  if (packageNamed(cluster, name)!.exclusive && !program.warm)
    subject.exclusive = { epoch: jobs[name]!.epoch!, hasMonitor: program.commands.monitor !== undefined };
  clear(context, `halt ${name}`);
  ask(context, course, subject, 'start');
}

/** For a program that was not started. */
export function lookForProgram(context: Context, name: string, course: Course, program: Program): void {
  ask(context, course, subjectOf(name, course, program), 'look');
}

/** For a program that was started. `depth`: of a monitor. */
export function runCommand(
  context: Context,
  course: Course,
  start: Run,
  does: Exclude<Run['does'], 'start'>,
  depth?: number,
): void {
  const { package: owner, program, name, kind, rank } = start;
  const isCleanUp = start.hasFailed ?? start.isDoomed ?? isBroken(start);
  const subject = { package: owner, program, name, kind, rank, timeoutMs: timeoutOf(context, start), isCleanUp };
  ask(context, course, subject, does, depth);
}

function ask(context: Context, course: Course, subject: Subject, does: Run['does'], depth?: number): void {
  const { world, state, mandate, out } = context;
  const id = `${world.incarnation}-${state.nextId++}`;
  const run: ProgramRun = { id, ...subject, does, isBegun: false, outcome: null, isGone: false };
  if (does === 'halt' && !run.isCleanUp && isHaltedWell(context, course, run.package))
    run.decidesIn = showVersion(world.jobs[run.package]!.epoch!);
  const program = programOf(world.cluster, run);
  const isService = run.kind === 'service';
  const onlyLooks = does === 'monitor' || does === 'look';
  course.runs.push({ ...run });
  const start = runBeside(course, run, 'start');
  out.push({
    kind: 'run-program',
    run,
    command: program?.commands[onlyLooks ? 'monitor' : does] ?? null,
    environment: {
      ...environmentOf(context, course, run),
      ...(program && ocfEnvironment(run.package, program, depth)),
    },
    withinMs: isService ? null : run.timeoutMs,
    leaves: does === 'start' && !isService,
    ...(start?.exclusive && !onlyLooks && { awaitsStuck: true }),
    ...(run.exclusive && mandate.leaseEnd !== null && { until: mandate.leaseEnd }),
    ...(does === 'start' && program && { undo: program.commands }),
  });
  if (onlyLooks) return;
  if (does !== 'force') delete course.looks[run.program];
  tell(context, start!, does === 'start' ? 'starting' : 'halting', causeOf(context, course, run.package));
}

/** Many halts end with 1 when what they are to stop is dead, or its address is gone: that must not disable the package. */
function isHaltedWell(context: Context, course: Course, name: string): boolean {
  const job = context.world.jobs[name];
  return job?.draining !== undefined && job.failure === undefined && causeOf(context, course, name) !== 'check-failed';
}

function timeoutOf({ world }: Context, run: Run): Ms {
  return (programOf(world.cluster, run) ?? run).timeoutMs;
}

/** The coordinator's reason, unless this node has one of its own. */
function causeOf({ mandate: { document } }: Context, course: Course, name: string): Cause {
  const [reason] = document === null ? [] : reasonsOf(document, name);
  return course.cause ?? (reason?.cause as Cause | undefined) ?? 'placed';
}

function environmentOf(context: Context, course: Course, run: ProgramRun): Record<string, string> {
  const { world, mandate } = context;
  const epoch = world.jobs[run.package]?.epoch ?? null;
  const came = mandate.document === null ? undefined : reasonsOf(mandate.document, run.package).at(-1);
  const addresses = addressesOf(world.cluster, run.package).map(({ prefix }) => prefix.address);
  return {
    BATON_PACKAGE: run.package,
    BATON_PROGRAM: run.name,
    BATON_ACTION: run.does === 'look' ? 'monitor' : run.does,
    BATON_NODE: world.self.name,
    BATON_EPOCH: epoch === null ? '' : showVersion(epoch),
    BATON_ADDRESSES: addresses.join(' '),
    BATON_REASON: causeOf(context, course, run.package),
    BATON_PREVIOUS_NODE: came?.from ?? '',
    BATON_LAST_FAILURE: course.lastFailure,
  };
}

/** Ends all its processes. `gently`: TERM now, and KILL at the program's time-out. */
export function endRun(context: Context, course: Course, run: Run, how: NonNullable<Run['ending']>): void {
  if (run.isGone || run.ending === how || run.ending === 'at-once') return;
  run.ending = how;
  context.out.push({ kind: 'end-program', id: run.id, graceMs: how === 'gently' ? timeoutOf(context, run) : 0 });
  if (run.does === 'start') tell(context, run, 'halting', causeOf(context, course, run.package));
}

export function forget({ out }: Context, course: Course, run: Run): void {
  course.runs = course.runs.filter((other) => other !== run);
  out.push({ kind: 'forget-program', id: run.id });
}

/** Journals what the program of that start becomes, with the time since its last change. */
export function tell(context: Context, start: Run, to: ProgramStatus['state'], cause: Cause, text?: string): void {
  const { told } = start;
  if (told?.state === to) return;
  start.told = { state: to, at: context.now };
  const from = told?.state ?? (to === 'starting' ? 'halted' : undefined);
  const evidence = {
    program: start.name,
    ...(told && { afterMs: Math.round(context.now - told.at) }),
    ...(text !== undefined && { text }),
  };
  journal(context, { event: 'program', package: start.package, ...(from && { from }), to, cause, evidence });
}
