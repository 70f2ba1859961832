/** Where the addresses of a package stand among its programs, and what the programs mean for its job (rules R3, R5). */
import { computedOnce } from '../../computed-once.js';
import type { Package } from '../../config/cluster.js';
import { isProgram } from '../../package/programs.js';
import type { Context } from '../context.js';
import { addressesOf, type FloatingAddress } from '../floating-address.js';
import { isLeftAlone } from '../mandate.js';
import { holdsExclusive, remainsOf } from './remains.js';
import { formerRuns, isDead, movingStarts, packageNamed, programsIn, stackOf, upCount } from './stack.js';

/** For each address, in the order of the file: how many programs start before it. */
const turnsIn = computedOnce(({ resources }: Package): readonly number[] => {
  const turns: number[] = [];
  let programs = 0;
  for (const resource of resources) {
    if (resource.kind === 'address') turns.push(programs);
    else if (isProgram(resource) && !resource.deferred) programs++;
  }
  return turns;
});

/** The addresses of the package for which `isChosen` holds, which is told how many programs start before each. */
export function addressesByTurn(
  { world }: Context,
  name: string,
  isChosen: (turn: number) => boolean,
): FloatingAddress[] {
  const one = packageNamed(world.cluster, name);
  return one === undefined ? [] : addressesOf(world.cluster, name).filter((_, i) => isChosen(turnsIn(one)[i]!));
}

/** Of a package that has addresses here: those whose turn has not come yet in its start, or is over in its halt. */
export function withheldAddresses(context: Context, name: string): readonly FloatingAddress[] {
  const { world, state } = context;
  const course = state.programs[name];
  const job = world.jobs[name]!;
  // While a program is restarted the addresses stay.
  if (course === undefined || job.state === 'running' || isLeftAlone(context, name)) return [];
  const started = stackOf(course).length;
  const up = job.state === 'starting' ? upCount(course, programsIn(world.cluster, name)) : -1;
  return addressesByTurn(context, name, (turn) => up < turn && started <= turn);
}

/** Do all run that clients wait for? */
export function areProgramsUp(context: Context, name: string): boolean {
  const { world, state } = context;
  const course = state.programs[name];
  if (course === undefined || isLeftAlone(context, name)) return true;
  const programs = programsIn(world.cluster, name);
  return programs.slice(upCount(course, programs)).every(({ deferred }) => deferred);
}

/** Does the gate let its addresses speak? A client that gets no answer tries again; one that is refused gives up. */
export function mayAnswer(context: Context, name: string): boolean {
  const { state, draining } = context.world.jobs[name]!;
  if (state !== 'starting') return draining !== 'mute';
  return areProgramsUp(context, name) || packageNamed(context.world.cluster, name)!.answers === 'in-order';
}

/** Is one of its programs here, or may it be? One that was killed does not count while its halt tidies up, unless it is exclusive. */
export function holdsPrograms({ world: { cluster }, state }: Context, name: string): boolean {
  const course = state.programs[name];
  if (course === undefined) return false;
  if (holdsExclusive(course)) return true;
  // What a former cluster file left may be the same storage under another name.
  if (packageNamed(cluster, name)!.exclusive && formerRuns(cluster, state.programs).some((run) => run.exclusive))
    return true;
  return movingStarts(cluster, course).some((start) => !(start.isDoomed && isDead(course, start)));
}

/** Are there programs that get their time to halt? */
export function haltsInOrder({ world: { cluster }, state }: Context, name: string): boolean {
  const course = state.programs[name];
  if (course === undefined || remainsOf(cluster, name, course) !== null) return false;
  return movingStarts(cluster, course).some(({ isDoomed }) => !isDoomed);
}

/** Is there nothing more that a daemon which stops could do for its programs? */
export function areProgramsSettled({ world, state }: Context): boolean {
  return Object.entries(state.programs).every(
    ([name, course]) => course.runs.length === 0 || remainsOf(world.cluster, name, course) !== null,
  );
}
