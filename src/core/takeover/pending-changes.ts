/**
 * What the kernel was asked to change and has not answered yet. Each entry says who waits for the answer, so that `turn.ts` hands
 * it to that one alone.
 *
 *   askKernel ──change-host──▶ hands ──host-changed──▶ answered ──▶ who asked
 */
import type { Action } from '../action.js';
import type { Context } from './context.js';
import type { Asker, TakeoverState } from './state.js';

type HostChange = Pick<Action & { kind: 'change-host' }, 'steps' | 'undo' | 'record'>;

/** The hands work in the order of asking. `first`: before the nets that change their NIC in this same turn. */
export function askKernel({ state, out }: Context, asker: Asker, change: HostChange, first = false): number {
  const id = state.nextId++;
  const next = first
    ? out.findIndex((known) => known.kind === 'change-host' && state.pending[known.id]?.for === 'net')
    : -1;
  state.pending[id] = asker;
  out.splice(next < 0 ? out.length : next, 0, { kind: 'change-host', id, ...change });
  return id;
}

/** Who asked for that change; undefined: nobody of this run. It waits no longer. */
export function answered({ pending }: TakeoverState, id: number): Asker | undefined {
  const asker = pending[id];
  delete pending[id];
  return asker;
}

/** Does somebody like that still wait for the kernel? */
export function isAwaited({ pending }: TakeoverState, isMeant: (asker: Asker) => boolean): boolean {
  return Object.values(pending).some(isMeant);
}
