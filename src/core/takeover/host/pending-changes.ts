/**
 * Tracks the kernel changes that have been requested but not yet answered. Each entry names its requester, so that the
 * result is delivered to that requester only.
 *
 *   requestKernelChange ──change-host──▶ netlink worker ──host-changed──▶ popPendingChange ──▶ requester
 */

import type { Action } from '../../action.js';
import type { TakeoverContext } from '../context.js';
import type { KernelChangeRequester, TakeoverState } from '../state.js';
import { pendingChange } from '../switch/progress.js';

type HostChange = Pick<Action & { kind: 'change-host' }, 'steps' | 'undo' | 'record'>;

/** Uses up an ID. Kernel changes, writes of the gate, program runs and path tests share one sequence. */
export function nextRequestId(state: TakeoverState): number {
  return state.nextId++;
}

/**
 * Requests a kernel change and returns its ID. The netlink worker applies changes in request order, and `first` puts
 * this one ahead of the interface failovers of the same step.
 */
export function requestKernelChange(
  { state, out }: TakeoverContext,
  requester: KernelChangeRequester,
  change: HostChange,
  first = false,
): number {
  const id = nextRequestId(state);
  const next = first
    ? out.findIndex((known) => known.kind === 'change-host' && state.pending[known.id]?.for === 'net')
    : -1;
  state.pending[id] = requester;
  out.splice(next < 0 ? out.length : next, 0, { kind: 'change-host', id, ...change });
  return id;
}

/**
 * If the last request of this step is an interface failover, has its result reported together with that of the change
 * that the caller requests next. The addresses of both are then announced in one step.
 */
export function joinInterfaceFailover({ state, out }: TakeoverContext): void {
  const last = out.findLast(({ kind }) => kind === 'change-host' || kind === 'persist' || kind === 'observe');
  if (last?.kind !== 'change-host') return;
  const requester = state.pending[last.id];
  const net = requester?.for === 'net' ? state.nets[requester.net] : undefined;
  if (net && pendingChange(net)?.kind === 'switch') last.reportWithNext = true;
}

/** Removes a pending change and returns its requester. Returns undefined if this run of the daemon did not request it. */
export function popPendingChange({ pending }: TakeoverState, id: number): KernelChangeRequester | undefined {
  const requester = pending[id];
  delete pending[id];
  return requester;
}

/** Returns whether a requester that matches the predicate is still waiting for the kernel. */
export function hasPendingChange(
  { pending }: TakeoverState,
  matches: (requester: KernelChangeRequester) => boolean,
): boolean {
  return Object.values(pending).some(matches);
}
