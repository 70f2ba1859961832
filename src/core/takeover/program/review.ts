/** Judges the commands that have ended: a program that fails is restarted here, or its package is given up (rule R6). */
import type { Ms } from '../../input.js';
import { compareVersions, showVersion } from '../../membership/document.js';
import type { Job } from '../../world.js';
import { clear, raise, record } from '../account.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import { allowed, isLeftAlone } from '../mandate.js';
import { forget, tell } from './commands.js';
import { sparedUntil } from './course.js';
import { markStale, reviewLooks } from './looking.js';
import { isSeenGone } from './remains.js';
import { endText, resultOf } from './result.js';
import {
  hasRun,
  isBroken,
  isHalted,
  isHalting,
  movingStarts,
  packageNamed,
  programOf,
  runBeside,
  stackOf,
} from './stack.js';
import type { Course, Run } from './state.js';
import { failureOf, forgive } from './watching.js';

/** The first restart comes at once, each further one within the window later. */
const PAUSE_FIRST: Ms = 100;
const PAUSE_LONGEST: Ms = 5000;

export function reviewPrograms(context: Context): void {
  for (const [name, course] of Object.entries(context.state.programs)) {
    endFailure(context, name, course);
    reviewLooks(context, course);
    markStale(context, name, course);
    for (const start of stackOf(course)) reviewProgram(context, course, start);
  }
}

function reviewProgram(context: Context, course: Course, start: Run): void {
  const monitor = runBeside(course, start, 'monitor');
  if (monitor?.isGone) forget(context, course, monitor);
  if (start.hasFailed || isHalting(course, start)) return;
  if (isLeftAlone(context, start.package)) return forgive(start);
  const isHere = allowed(context, start.package) !== null;
  // What fails while the package may not run here is judged when it may again, if it is still there by then.
  if (!isHere && !isKeptWarm(context, start)) return;
  const text = isBroken(start) ? endText(start) : failureOf(context, start, monitor);
  if (text === null) return;
  start.hasFailed = true;
  if (!isHere) warmUpAgain(context, course, start, text);
  else if (hasRun(start)) restartOrGiveUp(context, course, start, text);
  else giveUp(context, course, start, resultOf(start) === 'everywhere' ? 'everywhere' : 'here', text);
}

function isKeptWarm({ world }: Context, start: Run): boolean {
  return (
    programOf(world.cluster, start)?.warm === true &&
    !['starting', 'running'].includes(world.jobs[start.package]!.state)
  );
}

/** Nobody is served by it here, so it is tried for ever, at leisure. */
function warmUpAgain(context: Context, course: Course, start: Run, text: string): void {
  tell(context, start, 'failed', 'failed', text);
  course.startAt = context.now + PAUSE_LONGEST;
  course.lastFailure = text;
}

function restartOrGiveUp(context: Context, course: Course, start: Run, text: string): void {
  const { world, now } = context;
  tell(context, start, 'failed', 'failed', text);
  const program = programOf(world.cluster, start);
  if (program === undefined) return;
  const lately = (course.restarts[program.id] ?? []).filter((at) => now - at < program.restartWindowMs);
  if (lately.length >= program.restarts) {
    if (packageNamed(world.cluster, start.package)?.onFailure === 'kill')
      for (const each of movingStarts(world.cluster, course)) each.isDoomed = true;
    return giveUp(context, course, start, 'here', text);
  }
  course.restarts[program.id] = [...lately, now];
  course.startAt = lately.length === 0 ? now : now + pauseAfter(lately.length - 1, PAUSE_FIRST, PAUSE_LONGEST);
  course.cause = 'restart';
  course.lastFailure = text;
  const evidence = { restart: `${lately.length + 1} of ${program.restarts}` };
  record(context, start.package, `${text}; it is started again here`, 'restart', evidence);
}

/** From now on this node does not serve the package in its present epoch, and says so with every beat. */
function giveUp(context: Context, course: Course, run: Run, failure: NonNullable<Job['failure']>, text: string): void {
  const { world, mandate, now } = context;
  const name = run.package;
  const job = world.jobs[name];
  const placement = mandate.document?.placements[name];
  if (job === undefined || placement?.node !== world.self.name) return;
  job.epoch = placement.epoch;
  job.failure = failure;
  course.cause = 'program-failed';
  course.lastFailure = text;
  course.barredUntil = now + packageNamed(world.cluster, name)!.movesWindowMs;
  record(context, name, text, 'program-failed', {});
  raise(context, `program ${name}`, 'program-failed', `${name} has failed on ${world.self.name}: ${text}`);
}

/** A failure is over when the package is placed here anew, and a bar when its time is up. */
function endFailure(context: Context, name: string, course: Course): void {
  const { world, mandate, now } = context;
  const job = world.jobs[name];
  if (job?.failure === undefined) return;
  const placement = mandate.document?.placements[name];
  const isPlacedAnew = placement !== undefined && compareVersions(placement.epoch, job.epoch!) !== 0;
  const isBackHere = isPlacedAnew && placement.node === world.self.name;
  if (job.failure === 'here' ? !isBackHere && now < course.barredUntil : !isPlacedAnew) return;
  delete job.failure;
  course.restarts = {};
  clear(context, `program ${name}`);
}

/** Forgets the programs that are halted. */
export function takeOffHalted(context: Context): void {
  for (const [name, course] of Object.entries(context.state.programs)) {
    // A halt that was cut short by the death of its keeper is run again.
    for (const run of course.runs)
      if (run.does !== 'start' && run.isGone && run.endedBy === 'loss') forget(context, course, run);
    for (const start of stackOf(course).reverse()) {
      const awaitsVerdict =
        !isHalting(course, start) && (context.now < sparedUntil(context, name) || isLeftAlone(context, name));
      if (awaitsVerdict || !isHalted(course, start) || !isSeenGone(course, start)) break;
      reviewHalt(context, course, start);
      forget(context, course, start);
    }
    // The start is forgotten first: a daemon that dies in between must not take the program for running.
    for (const run of course.runs) if (run.isGone && !runBeside(course, run, 'start')) forget(context, course, run);
  }
}

function reviewHalt(context: Context, course: Course, start: Run): void {
  const halt = runBeside(course, start, 'halt');
  if (halt === undefined || resultOf(halt) === 'done') return tell(context, start, 'halted', 'done');
  const text = endText(halt);
  tell(context, start, 'halted', 'failed', text);
  if (start.isBegun && !halt.isBegun)
    raise(context, `halt ${start.package}`, 'program-failed', `${start.package} may have left something here: ${text}`);
  // It was killed, or went with its keeper, and its halt found nothing to stop then.
  if (start.isDoomed || start.endedBy === 'loss') return;
  const placement = context.mandate.document?.placements[start.package];
  if (resultOf(halt) === 'everywhere' && placement !== undefined && halt.decidesIn === showVersion(placement.epoch))
    giveUp(context, course, halt, 'everywhere', text);
}
