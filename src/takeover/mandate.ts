/** What the membership allows this node to do with a package at this moment. */
import type { Version } from '../membership/document.js';
import type { Context } from './context.js';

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
  return context.mandate.may[name] ?? null;
}

export function isPlacedHere({ world, mandate }: Context, name: string): boolean {
  const placement = mandate.document?.placements[name];
  return placement?.state === 'run' && placement.node === world.self.name;
}
