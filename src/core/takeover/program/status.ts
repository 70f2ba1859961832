/** What `status` and `why` say of the programs on this node. */
import type { Ms } from '../../input.js';
import { packagesWithPrograms, programsOf } from '../../package/programs.js';
import type { ProgramStatus } from '../../status.js';
import type { World } from '../../world.js';
import { remainsOf } from './remains.js';
import { isBroken, isHalting, isUnderWay, stackOf } from './stack.js';
import type { Course, Courses, Run } from './state.js';
import { degradedText } from './watching.js';

/** By package, in the order in which they start. */
export function programsStatus({ cluster }: World, courses: Courses, now: Ms): Record<string, ProgramStatus[]> {
  const status: Record<string, ProgramStatus[]> = {};
  for (const one of packagesWithPrograms(cluster)) {
    const course = courses[one.name]!;
    const remains = remainsOf(cluster, one.name, course);
    status[one.name] = programsOf(one).map(({ id, name, kind, restartWindowMs }) => {
      const start = stackOf(course).find(({ program }) => program === id);
      const restarts = (course.restarts[id] ?? []).filter((at) => now - at < restartWindowMs).length;
      return { name, kind, state: remains?.program === id ? 'unclean' : stateOf(course, start), restarts };
    });
  }
  return status;
}

function stateOf(course: Course, start: Run | undefined): ProgramStatus['state'] {
  if (start === undefined) return 'halted';
  if (isHalting(course, start)) return 'halting';
  if (start.hasFailed || isBroken(start)) return 'failed';
  if (isUnderWay(start)) return 'starting';
  return degradedText(start) === undefined ? 'running' : 'degraded';
}
