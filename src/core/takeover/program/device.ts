/**
 * Checks that the block device of a stopped program is free before its exclusive package is released (rule X5). A monitor sees only
 * the host's mount table, and a file system can outlive its entry there.
 *
 * The check is a `look` that has a `device`. It opens the device exclusively, which would make a simultaneous mount fail. It therefore
 * runs only between the stop of the program and the release, when no other command of the package runs, and never on a standby.
 */

import type { Ms } from '../../../base/time.js';
import type { ProgramRun } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { nextRequestId } from '../host/pending-changes.js';
import { discardProgramRunRecord, logProgramState } from './commands.js';
import { findProgramOfRun, findRunForProgram, programStartRunsOldestFirst } from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';

/** The exit codes of baton-device. */
const FREE = 0;
const BUSY = 1;
const WITHIN_MS: Ms = 20_000;
const RECHECK_MS: Ms = 2000;

/**
 * Returns whether the program's block device must still be verified to be unused. If a program earlier in the start
 * order uses the same device, the check is left until that program has stopped.
 */
export function awaitsDeviceRelease(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  const { exclusive, device, deviceCheck, rank } = run;
  if (!exclusive || device === undefined || deviceCheck?.sight === 'gone') return false;
  return !programStartRunsOldestFirst(programState).some(
    (other) => other.rank < rank && other.exclusive && other.device?.number === device.number,
  );
}

export function nextDeviceCheckAt({ deviceCheck }: TrackedProgramRun): Ms {
  return deviceCheck === undefined ? 0 : deviceCheck.at + RECHECK_MS;
}

export function checkDeviceIsFree(
  { env, state, now, out }: TakeoverContext,
  programState: PackageProgramState,
  trackedRun: TrackedProgramRun,
): void {
  if (now < nextDeviceCheckAt(trackedRun)) return;
  const { package: owner, program, name, kind, rank } = trackedRun;
  const run: ProgramRun = {
    id: `${env.incarnation}-${nextRequestId(state)}`,
    package: owner,
    program,
    name,
    kind,
    rank,
    timeoutMs: WITHIN_MS,
    isCleanUp: false,
    does: 'look',
    device: trackedRun.device!,
    isBegun: false,
    outcome: null,
    isGone: false,
  };
  programState.runs.push({ ...run });
  // Rule X6: never kill the processes that use the device if the package has already moved to another node (`isStale`).
  // Killing the last one unmounts the file system, which would overwrite the new active node's data.
  const killsHolders = !trackedRun.isStale && findProgramOfRun(env.cluster, trackedRun)?.commands.force !== undefined;
  const limits = { withinMs: WITHIN_MS, leaves: false, awaitsStuck: true } as const;
  out.push({
    kind: 'run-program',
    run,
    command: null,
    environment: {},
    ...limits,
    ...(killsHolders && { killsHolders }),
  });
}

/**
 * Evaluates the device checks that have ended. A result that an earlier daemon requested may be of any age, and is
 * discarded.
 */
export function handleFinishedDeviceFreeChecks(context: TakeoverContext, programState: PackageProgramState): void {
  for (const run of programState.runs) {
    const { does, device, outcome, lastLine } = run;
    if (does !== 'look' || device === undefined || !run.isGone) continue;
    discardProgramRunRecord(context, programState, run);
    const trackedRun = findRunForProgram(programState, run, 'start');
    if (trackedRun === undefined || outcome === null || !run.id.startsWith(context.env.incarnation)) continue;
    const code = outcome.how === 'exited' ? outcome.code : null;
    const finding = code === FREE ? 'gone' : code === BUSY ? 'there' : 'unknown';
    const failure = `baton cannot tell whether ${device.path} is still in use, because the check ${context.env.wording.agentOutcome(outcome)}${lastLine ? `: ${lastLine}` : ''}`;
    const text =
      finding === 'there' ? `${run.name} has stopped, but ${lastLine ?? `${device.path} is still in use`}` : failure;
    trackedRun.deviceCheck = { sight: finding, text, at: context.now };
    if (finding === 'gone' && lastLine) logProgramState(context, trackedRun, 'halted', 'done', lastLine);
  }
}
