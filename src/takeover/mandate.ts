/** What the membership allows this node to do with a package at this moment. */
import type { Version } from '../membership/document.js';
import type { Context } from './context.js';
import { addressesOf } from './floating-address.js';
import { hasRun, isHalting, movingStarts, programsIn, stackOf } from './program/stack.js';

/** Is the lease running? Asked first of all, at every input. */
export function hasLease({ mandate, now }: Context): boolean {
  return mandate.leaseEnd !== null && now < mandate.leaseEnd;
}

/** The daemon stops, and nobody will take from it what it still has. */
export function isSurrendering({ state }: Context): boolean {
  return state.stopping !== null && state.stopping.phase !== 'leaving';
}

/** Epoch under which the package may be served now; null: it may not. */
export function allowed(context: Context, name: string): Version | null {
  if (!hasLease(context) || isSurrendering(context) || context.world.jobs[name]?.failure) return null;
  if (context.mandate.isKept && !isStillHere(context, name)) return null;
  return context.mandate.may[name] ?? null;
}

/** K2: a node that has booted starts nothing by a document of maintenance, which may be of any age. */
function isStillHere({ world, state }: Context, name: string): boolean {
  if (world.jobs[name]?.state !== 'halted' || state.floating.adopting.includes(name)) return true;
  return addressesOf(world.cluster, name).length === 0 && movingStarts(world.cluster, state.programs[name]!).length > 0;
}

/** An operator works on it: its programs are neither watched nor restarted. */
export function isLeftAlone(context: Context, name: string): boolean {
  const { world, state, mandate } = context;
  if (mandate.isKept) return true;
  if (mandate.document?.orders.locks?.[`package ${name}`] === undefined || allowed(context, name) === null)
    return false;
  // A start or a restart is brought to its end first.
  const course = state.programs[name]!;
  const stack = stackOf(course);
  const programs = programsIn(world.cluster, name);
  if (stack.length !== programs.length || world.jobs[name]!.state === 'halting') return false;
  return stack.every(
    (start, i) => start.program === programs[i]!.id && hasRun(start) && !start.hasFailed && !isHalting(course, start),
  );
}

export function isPlacedHere({ world, mandate }: Context, name: string): boolean {
  const placement = mandate.document?.placements[name];
  return placement?.state === 'run' && placement.node === world.self.name;
}
