/**
 * The started programs of a package are a stack: the next one goes on top, and only the top one is halted. This file reads from the
 * runs how the stack is now. No plan is remembered, so a restarted daemon sees the same.
 */
import { computedOnce } from '../../computed-once.js';
import type { Cluster, Package, Program } from '../../config/cluster.js';
import type { ProgramRun } from '../../input.js';
import { programsOf } from '../../package/programs.js';
import { resultOf } from './result.js';
import type { Course, Courses, Run } from './state.js';

const packagesIn = computedOnce(({ packages }: Cluster) => new Map(packages.map((one) => [one.name, one])));

/** Undefined: it has left the cluster file. */
export function packageNamed(cluster: Cluster, name: string): Package | undefined {
  return packagesIn(cluster).get(name);
}

export function programsIn(cluster: Cluster, name: string): readonly Program[] {
  const one = packageNamed(cluster, name);
  return one === undefined ? [] : programsOf(one);
}

/** Undefined: it has left the cluster file. */
export function programOf(cluster: Cluster, run: ProgramRun): Program | undefined {
  return programsIn(cluster, run.package).find(({ id }) => id === run.program);
}

/** The runs of programs that have left the cluster file. */
export function formerRuns(cluster: Cluster, courses: Courses): Run[] {
  return Object.values(courses).flatMap(({ runs }) => runs.filter((run) => programOf(cluster, run) === undefined));
}

/** The starts of what moves with the package: all but the warm ones. */
export function movingStarts(cluster: Cluster, course: Course): Run[] {
  return stackOf(course).filter((start) => !programOf(cluster, start)?.warm);
}

/** The starts, the oldest first. */
export function stackOf({ runs }: Course): Run[] {
  return runs.filter(({ does }) => does === 'start').sort((a, b) => a.rank - b.rank);
}

/** The run of that kind for the same program. */
export function runBeside({ runs }: Course, { program }: Run, does: Run['does']): Run | undefined {
  return runs.find((run) => run.program === program && run.does === does);
}

/** Is it a command that has yet to end? A service counts as one only until its process runs. */
export function isUnderWay({ does, kind, outcome, isBegun, isGone }: Run): boolean {
  if (does !== 'start') return !isGone;
  return outcome === null && !(kind === 'service' && isBegun);
}

export function isHalting(course: Course, start: Run): boolean {
  if (start.ending !== undefined || start.endedBy === 'order' || start.isStale) return true;
  return runBeside(course, start, 'halt') !== undefined || runBeside(course, start, 'kill') !== undefined;
}

/** Did it come up, whatever has become of it since? */
export function hasRun(start: Run): boolean {
  return start.kind === 'service' ? start.isBegun : resultOf(start) === 'done';
}

/** Did the start fail, the service end, or its processes go with their keeper? */
export function isBroken(start: Run): boolean {
  if (start.outcome === null) return false;
  return start.kind === 'service' || start.endedBy === 'loss' || resultOf(start) !== 'done';
}

/** How many from the bottom are what the cluster file wants there, and start or run well. All above them have to be halted. */
export function soundCount(course: Course, programs: readonly Program[]): number {
  const stack = stackOf(course);
  const isSound = (start: Run, i: number): boolean =>
    start.program === programs[i]?.id &&
    !(start.hasFailed || start.isDoomed || isBroken(start) || isHalting(course, start));
  const first = stack.findIndex((start, i) => !isSound(start, i));
  return first < 0 ? stack.length : first;
}

/** How many from the bottom run well. */
export function upCount(course: Course, programs: readonly Program[]): number {
  return stackOf(course)
    .slice(0, soundCount(course, programs))
    .filter((start) => !isUnderWay(start)).length;
}

/** systemd has the processes of a unit, and is asked to kill them if they do not stop. */
export function needsKill(course: Course, start: Run): boolean {
  if (start.kind !== 'systemd') return false;
  const halt = runBeside(course, start, 'halt');
  return start.isDoomed === true || (halt?.isGone === true && resultOf(halt) !== 'done');
}

/** Is none of its processes left, of those that can be known? */
export function isDead(course: Course, start: Run): boolean {
  return start.isGone && (!needsKill(course, start) || runBeside(course, start, 'kill')?.isGone === true);
}

/** Has all run that halts it? A service has no command for that, and none is run for what is stale. */
export function isHalted(course: Course, start: Run): boolean {
  if (!isDead(course, start)) return false;
  return start.kind === 'service' || start.isStale === true || runBeside(course, start, 'halt')?.isGone === true;
}
