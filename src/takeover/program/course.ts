/**
 * The next step for the programs of each package, from what is wanted and what the keeper tells (rules R3, R4, R7).
 *
 *   wanted up     halt from the top down to the first that is not sound; start the next; when all run, monitor
 *   wanted down   halt the top one
 *
 * Only one command of a package runs at a time.
 */
import type { Program } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import type { Context } from '../context.js';
import type { FloatingAddress } from '../floating-address.js';
import { allowed, hasLease, isPlacedHere, isSurrendering } from '../mandate.js';
import { endRun, runCommand, startProgram } from './commands.js';
import { resultOf } from './result.js';
import { isDead, isUnderWay, needsKill, programOf, programsIn, runBeside, soundCount, stackOf } from './stack.js';
import type { Course, Run } from './state.js';
import { addressesByTurn } from './turns.js';

/** A restarted daemon leaves programs alone for so long at least, unless a coordinator says that they belong elsewhere. */
const ADOPTION_MS: Ms = 10_000;
/** Leases often return, as after an election: programs outlast theirs by so many times `nodeTimeout`. */
const GRACE_TIMEOUTS = 2;

/** What the kernel shows of floating addresses. */
export interface Addresses {
  /** Can a program of that package use them? */
  areReady(name: string, addresses: readonly FloatingAddress[]): boolean;
  mayBeThere(addresses: readonly FloatingAddress[]): boolean;
}

export function advancePrograms(context: Context, addresses: Addresses): void {
  const { world, state, now } = context;
  for (const [name, course] of Object.entries(state.programs)) {
    const job = world.jobs[name];
    if (job?.state === 'starting' || job?.state === 'running') bringUp(context, name, course, addresses);
    else if (now >= sparedUntil(context, name)) bringDown(context, name, course, addresses);
    if (job === undefined) continue;
    if (course.runs.some(isAtWork) || now < course.startAt || (job.state === 'starting' && hasFormerPrograms(context)))
      job.isBusy = true;
    else delete job.isBusy;
  }
}

function isAtWork(run: Run): boolean {
  return run.does !== 'monitor' && (isUnderWay(run) || (run.ending !== undefined && !run.isGone));
}

/** R7: until then programs stay as they are though the package is not served, for it may be again in a moment. */
export function sparedUntil(context: Context, name: string): Ms {
  const { world, state } = context;
  const job = world.jobs[name];
  if (job === undefined || job.failure !== undefined || isSurrendering(context)) return -Infinity;
  const graceMs = GRACE_TIMEOUTS * world.cluster.timing.nodeTimeoutMs;
  if (job.state === 'suspended') return job.since + graceMs;
  const isUndecided = job.epoch === null && (!hasLease(context) || isPlacedHere(context, name));
  return isUndecided ? state.startedAt + Math.max(ADOPTION_MS, graceMs) : -Infinity;
}

function bringUp(context: Context, name: string, course: Course, addresses: Addresses): void {
  const { world, now } = context;
  const programs = programsIn(world.cluster, name);
  const stack = stackOf(course);
  if (stack.length > soundCount(course, programs)) {
    if (isFreeToHalt(context, course)) haltStep(context, course, stack.at(-1)!);
    return;
  }
  if (course.runs.some(isUnderWay)) return;
  const next = programs[stack.length];
  if (next === undefined) return monitor(context, course, programs);
  if (now < course.startAt || allowed(context, name) === null) return;
  if (hasFormerPrograms(context)) return;
  if (next.deferred && world.jobs[name]!.state !== 'running') return;
  if (
    addresses.areReady(
      name,
      addressesByTurn(context, name, (turn) => turn <= stack.length),
    )
  )
    startProgram(context, name, course, next);
}

/** What a former cluster file left may be the same program under another package's name: its halt must not come after this start. */
function hasFormerPrograms({ world, state }: Context): boolean {
  return Object.values(state.programs).some(({ runs }) =>
    runs.some((run) => programOf(world.cluster, run) === undefined),
  );
}

function bringDown(context: Context, name: string, course: Course, addresses: Addresses): void {
  const stack = stackOf(course);
  if (stack.length === 0 || !isFreeToHalt(context, course)) return;
  if (!addresses.mayBeThere(addressesByTurn(context, name, (turn) => turn >= stack.length)))
    haltStep(context, course, stack.at(-1)!);
}

/** Ends what is not waited for: monitors, and programs that are to be killed. A start that is under way has its time. */
function isFreeToHalt(context: Context, course: Course): boolean {
  for (const run of course.runs) if (run.does === 'monitor' || run.isDoomed) endRun(context, course, run, 'at-once');
  if (course.runs.some(isUnderWay)) return false;
  const stack = stackOf(course);
  const unit = stack.find((start) => needsKill(course, start) && !runBeside(course, start, 'kill'));
  if (unit !== undefined) runCommand(context, course, unit, 'kill');
  return unit === undefined && stack.every((start) => !start.isDoomed || isDead(course, start));
}

/** First its own command, then the end of all processes that its start left. */
function haltStep(context: Context, course: Course, start: Run): void {
  const halt = runBeside(course, start, 'halt');
  if (halt === undefined && start.kind !== 'service') return runCommand(context, course, start, 'halt');
  const isOrderly = halt === undefined || (resultOf(halt) === 'done' && !halt.isCleanUp);
  endRun(context, course, start, isOrderly ? 'gently' : 'at-once');
}

/** The one that has waited longest. */
function monitor(context: Context, course: Course, programs: readonly Program[]): void {
  const { now } = context;
  const watched = stackOf(course).filter(({ rank }) => programs[rank]!.commands.monitor !== undefined);
  for (const start of watched) start.monitorAt ??= now + programs[start.rank]!.everyMs;
  const [first] = watched.sort((a, b) => a.monitorAt! - b.monitorAt!);
  if (first === undefined || now < first.monitorAt!) return;
  first.monitorAt = now + programs[first.rank]!.everyMs;
  runCommand(context, course, first, 'monitor');
}

/** Moments at which time alone changes something; some may be past. */
export function programMoments(context: Context): Ms[] {
  return Object.entries(context.state.programs).flatMap(([name, { runs, startAt, barredUntil }]) => [
    startAt,
    barredUntil,
    ...(runs.length > 0 ? [sparedUntil(context, name)] : []),
    ...runs.flatMap(({ monitorAt }) => monitorAt ?? []),
  ]);
}
