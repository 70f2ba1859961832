/** The programs of packages as the cluster file has them, and how long they may take. */
import { computedOnce } from '../computed-once.js';
import type { Cluster, Package, Program, Resource } from '../config/cluster.js';
import type { Ms } from '../input.js';

/** A start that is under way, the halt, the end of what the halt left, and the start on the next node: each has the time-out. */
const STEPS_OF_A_MOVE = 4;
/** And a look after the halt; with `forceHalt` the end of its users, a second halt, and a second look. */
const STEPS_IF_EXCLUSIVE = 8;

export function isProgram(resource: Resource): resource is Program {
  return 'commands' in resource;
}

/** In the order in which they start: as in the file, the deferred ones last. */
export const programsOf = computedOnce(({ resources }: Package): readonly Program[] => {
  const all = resources.filter(isProgram);
  return [...all.filter(({ deferred }) => !deferred), ...all.filter(({ deferred }) => deferred)];
});

export const packagesWithPrograms = computedOnce(({ packages }: Cluster): readonly Package[] =>
  packages.filter((one) => programsOf(one).length > 0),
);

/** What its programs add to a move at most. */
export function programsMs(one: Package): Ms {
  const steps = one.exclusive ? STEPS_IF_EXCLUSIVE : STEPS_OF_A_MOVE;
  return programsOf(one).reduce((sum, { timeoutMs }) => sum + steps * timeoutMs, 0);
}

/** The same for all packages, which go one after the other where they depend on each other. */
export const allProgramsMs = computedOnce(({ packages }: Cluster): Ms =>
  packages.reduce((sum, one) => sum + programsMs(one), 0),
);
