/** Rule R8: watches a planned stop, reports it once it is slow, and ends it if the node has lost its lease. */

import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import { programTimeoutMs } from '../../placement/programs.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { hasValidLease } from '../floating/serving-permission.js';
import { terminateRun } from './commands.js';
import { findProgramOfRun } from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';

export function watchPlannedStop(context: TakeoverContext, name: string, programState: PackageProgramState): void {
  const { env, state, now } = context;
  const job = env.jobs[name];
  const halt = programState.runs.find(({ isPlanned, isGone }) => isPlanned && !isGone);
  if (halt !== undefined) {
    const timeoutMs = programTimeoutMs(halt, 'halt');
    halt.slowAt ??= now + timeoutMs;
    // A node that shuts down together with its peers has no lease either.
    if (hasValidLease(context) || state.stopping !== null) delete halt.unleasedUntil;
    else halt.unleasedUntil ??= now + timeoutMs;
    if (now >= (halt.unleasedUntil ?? Infinity)) terminateRun(context, programState, halt, 'at-once');
  }
  if (halt === undefined || now < halt.slowAt!) {
    if (job?.slowStopUntil === FAR_FUTURE) job.slowStopUntil = now;
    return clearTakeoverAlarm(context, `slow-stop ${name}`);
  }
  if (job) job.slowStopUntil = FAR_FUTURE;
  const unit = findProgramOfRun(env.cluster, halt)?.commands.start.at(-1) ?? halt.name;
  raiseTakeoverAlarm(context, `slow-stop ${name}`, 'slow-stop', { package: name, program: halt.program, unit });
}

/** Returns the times at which the run must be looked at again. */
export function plannedStopDeadlines({ slowAt, unleasedUntil }: TrackedProgramRun, leaseEnd: Ms | null): Ms[] {
  return slowAt === undefined ? [] : [slowAt, unleasedUntil ?? leaseEnd ?? 0];
}
