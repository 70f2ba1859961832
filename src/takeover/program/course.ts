/**
 * The next step for the programs of each package, from what is wanted and what the keeper tells (rules R3, R4, R7).
 *
 *   wanted up     halt from the top down to the first that is not sound; start the next; when all run, monitor
 *   wanted down   halt the top one, down to the warm ones
 *
 * Only one command of a package runs at a time.
 */
import type { Program } from '../../config/cluster.js';
import type { Ms } from '../../input.js';
import { isWarmOn } from '../../package/candidate.js';
import type { Context } from '../context.js';
import type { FloatingAddress } from '../floating-address.js';
import { allowed, hasLease, isLeftAlone, isPlacedHere, isSurrendering } from '../mandate.js';
import { endRun, runCommand, startProgram } from './commands.js';
import { confirmHalt, lookForUnseen, nextLookAt, tellRemains } from './looking.js';
import { resultOf } from './result.js';
import {
  formerRuns,
  isDead,
  isHalted,
  isUnderWay,
  movingStarts,
  needsKill,
  packageNamed,
  programsIn,
  runBeside,
  soundCount,
  stackOf,
} from './stack.js';
import type { Course, Run } from './state.js';
import { addressesByTurn } from './turns.js';
import { feedWatchdog } from './watchdog.js';
import { tellDegraded, watch } from './watching.js';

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
    lookForUnseen(context, name, course);
    if (job?.state === 'starting' || job?.state === 'running') {
      bringUp(context, name, course, programsIn(world.cluster, name), addresses);
    } else if (now >= sparedUntil(context, name)) bringDown(context, name, course, addresses);
    tellRemains(context, name, course);
    tellDegraded(context, name, course);
    if (job === undefined) continue;
    if (course.runs.some(isAtWork) || now < course.startAt || (job.state === 'starting' && hasFormerPrograms(context)))
      job.isBusy = true;
    else delete job.isBusy;
  }
  feedWatchdog(context);
}

function isAtWork(run: Run): boolean {
  return run.does !== 'monitor' && (isUnderWay(run) || (run.ending !== undefined && !run.isGone));
}

/** R7: until then programs stay as they are though the package is not served, for it may be again in a moment. */
export function sparedUntil(context: Context, name: string): Ms {
  const { world, state } = context;
  const job = world.jobs[name];
  if (job === undefined || job.failure !== undefined || isSurrendering(context)) return -Infinity;
  if (state.programs[name]!.runs.some(({ isStale }) => isStale)) return -Infinity;
  const graceMs = GRACE_TIMEOUTS * world.cluster.timing.nodeTimeoutMs;
  if (job.state === 'suspended') return job.since + graceMs;
  const isUndecided = job.epoch === null && (!hasLease(context) || isPlacedHere(context, name));
  return isUndecided ? state.startedAt + Math.max(ADOPTION_MS, graceMs) : -Infinity;
}

/** `programs`: those that are to run here. */
function bringUp(
  context: Context,
  name: string,
  course: Course,
  programs: readonly Program[],
  addresses: Addresses,
): void {
  if (isLeftAlone(context, name)) return;
  const stack = stackOf(course);
  if (stack.length > soundCount(course, programs)) {
    if (isFreeToHalt(context, course)) haltStep(context, course, stack.at(-1)!);
    return;
  }
  if (course.runs.some(isUnderWay)) return;
  const next = programs[stack.length];
  if (next === undefined) return watch(context, course, programs);
  if (context.now < course.startAt || hasFormerPrograms(context)) return;
  if (next.warm || mayStart(context, name, course, next, addresses)) startProgram(context, name, course, next);
}

/** R4: asked anew before each program that moves with the package. */
function mayStart(context: Context, name: string, course: Course, next: Program, addresses: Addresses): boolean {
  const { world, state } = context;
  if (allowed(context, name) === null || course.unseen.length > 0) return false;
  if (packageNamed(world.cluster, name)!.onLeaseLoss === 'reboot' && !state.watchdog.isArmed) return false;
  if (next.deferred && world.jobs[name]!.state !== 'running') return false;
  const before = addressesByTurn(context, name, (turn) => turn <= stackOf(course).length);
  return addresses.areReady(name, before);
}

/** What a former cluster file left may be the same program under another package's name: its halt must not come after this start. */
function hasFormerPrograms({ world, state }: Context): boolean {
  return formerRuns(world.cluster, state.programs).length > 0;
}

function bringDown(context: Context, name: string, course: Course, addresses: Addresses): void {
  const { cluster } = context.world;
  const moving = movingStarts(cluster, course);
  if (moving.length === 0) return bringUp(context, name, course, warmPrograms(context, name), addresses);
  if (packageNamed(cluster, name)?.onLeaseLoss === 'kill' && !hasLease(context) && !isSurrendering(context))
    for (const start of moving) start.isDoomed = true;
  if (!isFreeToHalt(context, course)) return;
  const stack = stackOf(course);
  if (!addresses.mayBeThere(addressesByTurn(context, name, (turn) => turn >= stack.length)))
    haltStep(context, course, stack.at(-1)!);
}

/** Those that are to run here while the package does not: none where it cannot come. */
function warmPrograms(context: Context, name: string): Program[] {
  const { cluster, self } = context.world;
  const orders = context.mandate.document?.orders;
  const one = packageNamed(cluster, name);
  if (!orders || !one || isSurrendering(context) || !isWarmOn(orders, one, self.name)) return [];
  return programsIn(cluster, name).filter(({ warm }) => warm);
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
  if (start.exclusive && isHalted(course, start)) return confirmHalt(context, course, start);
  const halt = runBeside(course, start, 'halt');
  if (halt === undefined && start.kind !== 'service') return runCommand(context, course, start, 'halt');
  const isOrderly = halt === undefined || (resultOf(halt) === 'done' && !halt.isCleanUp);
  endRun(context, course, start, isOrderly ? 'gently' : 'at-once');
}

/** Moments at which time alone changes something; some may be past. */
export function programMoments(context: Context): Ms[] {
  const { programs, watchdog } = context.state;
  return Object.entries(programs).flatMap(([name, course]) => [
    watchdog.feedAt,
    course.startAt,
    course.barredUntil,
    ...(course.runs.length > 0 ? [sparedUntil(context, name)] : []),
    ...course.runs.flatMap(({ monitorAt = 0, reportBy = 0 }) => [monitorAt, reportBy]),
    ...Object.keys(course.looks).map((program) => nextLookAt(context, name, course, program)),
  ]);
}
