/** What may be left of an exclusive package on this node: it counts as gone only when it was seen gone (rules X4, X5). */
import type { Cluster } from '../../config/cluster.js';
import { OCF } from '../../package/ocf.js';
import { endText, resultOf } from './result.js';
import { isHalted, programOf, programsIn, runBeside, stackOf } from './stack.js';
import type { Course, Courses, Run } from './state.js';

/** A program that makes its package unclean. */
export interface Remains {
  program: string;
  /** Why it does not count as gone, in words. */
  text: string;
}

/** Of a program that is halted. */
export function isSeenGone(course: Course, start: Run): boolean {
  if (!start.exclusive || start.kind === 'service' || start.outcome?.how === 'refused') return true;
  const halt = runBeside(course, start, 'halt');
  const hasHaltedWell = halt !== undefined && resultOf(halt) === 'done';
  if (!start.exclusive.hasMonitor) return hasHaltedWell;
  const sight = course.looks[start.program]?.sight;
  // An agent that lacks a tool says so to every action, and has done nothing.
  const lacksTool = start.kind === 'ocf' && start.outcome?.how === 'exited' && start.outcome.code === OCF.notInstalled;
  return sight === 'gone' || (sight === 'unwell' && (hasHaltedWell || lacksTool));
}

/** Halted, looked at if that can be done, and not gone. */
export function isLeftOver(course: Course, start: Run): boolean {
  if (!isHalted(course, start) || isSeenGone(course, start)) return false;
  return !start.exclusive!.hasMonitor || course.looks[start.program] !== undefined;
}

export function mayForce(cluster: Cluster, start: Run): boolean {
  return !start.isForced && !start.isStale && programOf(cluster, start)?.commands.force !== undefined;
}

/** Null: nothing is left, or baton is still at work on it. */
export function remainsOf(cluster: Cluster, name: string, course: Course): Remains | null {
  const { runs, unseen, looks } = course;
  const stuck = runs.find(({ isStuck, isGone }) => isStuck && !isGone);
  if (stuck?.endedBy === 'loss')
    return { program: stuck.program, text: `${stuck.name} may run on under a keeper that cannot be reached` };
  if (stuck) return { program: stuck.program, text: `a process of ${stuck.name} hangs in the kernel` };
  const found = programsIn(cluster, name).find(({ id }) => unseen.includes(id) && id in looks);
  if (found) {
    const { sight, text } = looks[found.id]!;
    const what = sight === 'there' ? `${found.name} is there, and baton did not start it` : text;
    return { program: found.id, text: what };
  }
  const top = stackOf(course).at(-1);
  if (top === undefined || !isLeftOver(course, top) || mayForce(cluster, top)) return null;
  const halt = runBeside(course, top, 'halt');
  const look = looks[top.program];
  const seen = look?.sight === 'there' ? `${top.name} is still there` : (look?.text ?? `${top.name} has no monitor`);
  return { program: top.program, text: halt === undefined ? seen : `${endText(halt)}; ${seen}` };
}

export function holdsExclusive({ runs, unseen }: Course): boolean {
  return unseen.length > 0 || runs.some(({ exclusive }) => exclusive);
}

export function holdsAnyExclusive(courses: Courses): boolean {
  return Object.values(courses).some(holdsExclusive);
}
