/** Asks the keeper to run, end and forget commands, and takes in what it tells of them. */
import type { Cause } from '../../cause.js';
import type { Program } from '../../config/cluster.js';
import type { Input, Ms, ProgramRun } from '../../input.js';
import { showVersion } from '../../membership/document.js';
import { reasonsOf } from '../../membership/reasons.js';
import type { ProgramStatus } from '../../status.js';
import { clear, journal } from '../account.js';
import type { Context } from '../context.js';
import { addressesOf } from '../floating-address.js';
import { endText } from './result.js';
import { isBroken, isUnderWay, programOf, runBeside, stackOf } from './stack.js';
import { courseIn, type Course, type Run } from './state.js';

type Subject = Pick<ProgramRun, 'package' | 'program' | 'name' | 'kind' | 'rank' | 'timeoutMs'>;

export function startProgram(context: Context, name: string, course: Course, program: Program): void {
  const { id, kind, timeoutMs } = program;
  const rank = stackOf(course).length;
  clear(context, `halt ${name}`);
  ask(context, course, { package: name, program: id, name: program.name, kind, rank, timeoutMs }, 'start', false);
}

/** For a program that was started. */
export function runCommand(context: Context, course: Course, start: Run, does: 'halt' | 'kill' | 'monitor'): void {
  const { package: owner, program, name, kind, rank } = start;
  const subject = { package: owner, program, name, kind, rank, timeoutMs: timeoutOf(context, start) };
  ask(context, course, subject, does, start.hasFailed ?? start.isDoomed ?? isBroken(start));
}

function ask(context: Context, course: Course, subject: Subject, does: Run['does'], isCleanUp: boolean): void {
  const { world, state, out } = context;
  const id = `${world.incarnation}-${state.nextId++}`;
  const run: ProgramRun = { id, ...subject, does, isCleanUp, isBegun: false, outcome: null, isGone: false };
  if (does === 'halt' && !isCleanUp && isHaltedWell(context, course, run.package))
    run.decidesIn = showVersion(world.jobs[run.package]!.epoch!);
  const commands = programOf(world.cluster, run)?.commands;
  const isService = run.kind === 'service';
  course.runs.push({ ...run });
  out.push({
    kind: 'run-program',
    run,
    command: commands?.[does] ?? null,
    environment: environmentOf(context, course, run),
    withinMs: isService ? null : run.timeoutMs,
    leaves: does === 'start' && !isService,
    ...(does === 'start' && commands && { undo: commands }),
  });
  const start = runBeside(course, run, 'start')!;
  if (does !== 'monitor')
    tell(context, start, does === 'start' ? 'starting' : 'halting', causeOf(context, course, run.package));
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
    BATON_ACTION: run.does,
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

/** What an input says of programs. */
export function absorbPrograms(context: Context, input: Input): void {
  const { programs } = context.state;
  if (input.kind === 'started')
    for (const run of input.runs ?? []) courseIn(programs, run.package).runs.push({ ...run });
  else if (input.kind === 'program-changed') changed(context, input.run);
  else if (input.kind === 'program-unsent')
    for (const course of Object.values(programs)) course.runs = course.runs.filter(({ id }) => id !== input.id);
}

function changed(context: Context, told: ProgramRun): void {
  const run = context.state.programs[told.package]?.runs.find(({ id }) => id === told.id);
  if (run === undefined) return;
  const wasUnderWay = isUnderWay(run);
  Object.assign(run, told);
  if (run.does !== 'start' || !wasUnderWay || isUnderWay(run)) return;
  if (isBroken(run)) tell(context, run, 'failed', 'failed', endText(run));
  else tell(context, run, 'running', 'done');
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
