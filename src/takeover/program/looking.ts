/**
 * Looks whether the programs of exclusive packages are gone, and says so when they are not (rules X4 to X6).
 *
 *   no record at the daemon's start ─────────▶ look ──gone──▶ let go
 *   halted, whatever its halt said ──────────▶  │ ▲
 *   stale: killed, and never halted ─────────▶  ▼ │ again and again
 *                                             unclean
 */
import type { Ms } from '../../input.js';
import { BLANK, compareVersions } from '../../membership/document.js';
import { exclusivePackages } from '../../membership/exclusive.js';
import { programsOf } from '../../package/programs.js';
import { clear, raise } from '../account.js';
import type { Context } from '../context.js';
import { endRun, forget, lookForProgram, runCommand, tell } from './commands.js';
import { isLeftOver, mayForce, remainsOf } from './remains.js';
import { endText, sightOf } from './result.js';
import { formerRuns, isUnderWay, programsIn, runBeside, stackOf } from './stack.js';
import type { Course, Run } from './state.js';

const LOOK_AGAIN_MS: Ms = 10_000;

/** At the daemon's start. Records may be lost, and others may have mounted: what has no record is not gone for that. */
export function beginLooking(
  { world, state }: Pick<Context, 'world' | 'state'>,
  isNew: (name: string) => boolean = () => true,
): void {
  for (const one of exclusivePackages(world.cluster).values()) {
    if (!isNew(one.name)) continue;
    const course = state.programs[one.name]!;
    for (const { id, commands, warm } of programsOf(one)) {
      if (warm) continue;
      const start = stackOf(course).find(({ program }) => program === id);
      const hasMonitor = commands.monitor !== undefined;
      if (start) start.exclusive = { epoch: start.exclusive?.epoch ?? BLANK, hasMonitor };
      else if (hasMonitor && one.nodes.includes(world.self.name)) course.unseen.push(id);
    }
  }
}

/** Takes in the looks that have ended. Those of a former daemon may be of any age. */
export function reviewLooks(context: Context, course: Course): void {
  for (const run of course.runs) {
    if (run.does !== 'look' || !run.isGone) continue;
    forget(context, course, run);
    if (run.endedBy !== undefined || !run.id.startsWith(context.world.incarnation)) continue;
    const sight = sightOf(run);
    course.looks[run.program] = { sight, text: endText(run), at: context.now };
    if (sight === 'gone' || sight === 'unwell') course.unseen = course.unseen.filter((id) => id !== run.program);
  }
}

/** X6: this node was declared off and was not. To unmount writes, over what the next holder has written. */
export function markStale(context: Context, name: string, course: Course): void {
  const placement = context.mandate.document?.placements[name];
  if (placement?.node == null || placement.node === context.world.self.name) return;
  for (const start of course.runs) {
    if (!start.exclusive || compareVersions(start.exclusive.epoch, placement.epoch) >= 0) continue;
    start.isStale = start.isDoomed = true;
    const halt = runBeside(course, start, 'halt');
    if (halt) endRun(context, course, halt, 'at-once');
  }
}

export function nextLookAt({ world }: Context, name: string, course: Course, program: string): Ms {
  const everyMs = programsIn(world.cluster, name).find(({ id }) => id === program)?.everyMs ?? Infinity;
  return (course.looks[program]?.at ?? -Infinity) + Math.min(everyMs, LOOK_AGAIN_MS);
}

/** What a former cluster file left may be the same thing, and is halted first. */
export function lookForUnseen(context: Context, name: string, course: Course): void {
  const { world, state, now } = context;
  if (course.unseen.length === 0 || course.runs.some(isUnderWay)) return;
  if (formerRuns(world.cluster, state.programs).length > 0) return;
  const due = programsIn(world.cluster, name).find(
    ({ id }) => course.unseen.includes(id) && now >= nextLookAt(context, name, course, id),
  );
  if (due) lookForProgram(context, name, course, due);
}

/** The next step for a program that is halted and not seen gone. */
export function confirmHalt(context: Context, course: Course, start: Run): void {
  if (isLeftOver(course, start) && mayForce(context.world.cluster, start)) {
    if (!runBeside(course, start, 'force')) return runCommand(context, course, start, 'force');
    start.isForced = true;
    forget(context, course, runBeside(course, start, 'halt')!);
    return runCommand(context, course, start, 'halt');
  }
  if (start.exclusive?.hasMonitor && context.now >= nextLookAt(context, start.package, course, start.program))
    runCommand(context, course, start, 'look');
}

/** To the other nodes by the job, and to the operator by an alarm. */
export function tellRemains(context: Context, name: string, course: Course): void {
  const { world, mandate } = context;
  const remains = remainsOf(world.cluster, name, course);
  const job = world.jobs[name];
  if (remains === null) {
    if (job?.isUnclean) delete job.isUnclean;
    return clear(context, `unclean ${name}`);
  }
  if (job) job.isUnclean = true;
  const start = stackOf(course).find(({ program }) => program === remains.program);
  if (start) tell(context, start, 'unclean', 'failed', remains.text);
  const self = world.self.name;
  const holder = mandate.document?.placements[name]?.node ?? self;
  const mayUnmount = holder === self || !(start?.isStale ?? course.looks[remains.program]?.sight === 'there');
  const text = mayUnmount
    ? `${name} starts nowhere: ${remains.text}; end it by hand, or reboot ${self}; only if it is surely gone: baton package clear ${name}`
    : `${name} belongs to ${holder}, but here ${remains.text}; do not unmount, which writes: reset ${self} without a shutdown`;
  raise(context, `unclean ${name}`, mayUnmount ? 'unclean' : 'stale-storage', text);
}
