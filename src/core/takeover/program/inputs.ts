/**
 * Handles the inputs about this node's programs, which come from the process supervisor (keeper), the watchdog,
 * operators and the programs themselves.
 */

import { batchIntervalMs } from '../../../base/batching.js';
import { findPackage } from '../../../base/lookup.js';
import type { Input } from '../../input.js';
import type { OperatorAnswer, OperatorRequest } from '../../request.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { evaluateBy } from '../floating/evaluation-schedule.js';
import { discardProgramRunRecord, logProgramState } from './commands.js';
import { monitorVanishedPrograms } from './crash.js';
import { findLeftoverProgram } from './leftovers.js';
import { setDegradedReason } from './monitoring.js';
import {
  hasProgramFailedOrExited,
  isProgramStopping,
  isRunInProgress,
  programsOfPackage,
  programStartRunsOldestFirst,
} from './stack.js';
import { addRun, ensureProgramState, removeRun, type TrackedProgramRun } from './state.js';
import { markProgramsToProbeAtStartup } from './stop-verification.js';
import { handleWatchdogStatus } from './watchdog.js';

type Request<Ask> = Extract<OperatorRequest, { ask: Ask }>;

const TEXT_MAX = 200;

export function applyInputToPrograms(context: TakeoverContext, input: Input): void {
  const { programs } = context.state;
  switch (input.kind) {
    case 'started':
      for (const run of input.runs ?? []) addRun(ensureProgramState(programs, run.package), { ...run });
      if (input.armedWatchdogMs !== undefined) context.state.watchdog.timeoutMs = input.armedWatchdogMs;
      return markProgramsToProbeAtStartup(context);
    case 'program-changed':
      return handleRunChanged(context, input.run);
    case 'program-unsent':
      for (const programState of Object.values(programs)) removeRun(programState, input.id);
      return;
    case 'services-vanished':
      return monitorVanishedPrograms(context, input.programs ?? []);
    case 'watchdog-changed':
      return handleWatchdogStatus(context, input.trouble);
    case 'stalled':
      // Extend the deadlines for the programs' health reports by the time that this daemon was stalled, because the
      // reports may have been queued meanwhile.
      for (const { runs } of Object.values(programs)) {
        for (const run of runs) if (run.reportBy) run.reportBy += input.forMs;
      }
      return;
    case 'operator-asked':
      return handleOperatorRequest(context, input);
    default:
      return;
  }
}

function handleRunChanged(context: TakeoverContext, reported: TrackedProgramRun): void {
  const programState = context.state.programs[reported.package];
  const run = (reported.isProbe ? programState?.probes : programState?.runs)?.find(({ id }) => id === reported.id);
  if (run === undefined) return;
  const wasUnderWay = isRunInProgress(run);
  Object.assign(run, reported, run.exclusive && { exclusive: run.exclusive });
  if (run.does !== 'start' || !wasUnderWay || isRunInProgress(run)) return;
  if (hasProgramFailedOrExited(run)) logProgramState(context, run, 'failed', 'failed', context.env.wording.runEnd(run));
  else logProgramState(context, run, 'running', 'done');
}

function handleOperatorRequest(context: TakeoverContext, { id, request }: Input & { kind: 'operator-asked' }): void {
  if (request.ask !== 'package-clear' && request.ask !== 'agent-report') return;
  const { state, now, out } = context;
  const answer = (result: OperatorAnswer): void => void out.push({ kind: 'answer-operator', id, answer: result });
  if (!Object.hasOwn(state.programs, request.package)) {
    return answer({
      ok: false,
      code: 'unknown-name',
      text: findPackage(context.env.cluster, request.package)
        ? `package ${request.package} has no programs on ${context.env.self.name}`
        : `there is no package named ${request.package}`,
    });
  }
  answer(request.ask === 'package-clear' ? clearPackage(context, request) : handleAgentReport(context, request));
  if (context.env.cluster.packages.length === 0) return;
  const { floating } = state;
  const { lastEvaluation } = floating;
  // Hundreds of programs may report every few seconds, so their reports are evaluated together.
  const dueAt = request.ask === 'agent-report' ? now + batchIntervalMs(context.env.cluster) : now;
  if (lastEvaluation) lastEvaluation.programsDueAt = Math.min(lastEvaluation.programsDueAt ?? dueAt, dueAt);
  evaluateBy(floating, dueAt);
}

/**
 * Handles an operator's declaration that a program which baton could not confirm as stopped is gone. The programs
 * before it in the start order are then stopped and probed in turn.
 */
function clearPackage(
  context: TakeoverContext,
  { package: name, force, dryRun }: Request<'package-clear'>,
): OperatorAnswer {
  const { self } = context.env;
  const programState = context.state.programs[name]!;
  const leftover = findLeftoverProgram(context.env, name, programState);
  if (leftover === null) {
    return {
      ok: false,
      code: 'wrong-state',
      text: `${name} has nothing to clear on ${self.name}. Run this command on the node where baton status shows the package as unclean`,
    };
  }
  const runs = programState.runs.filter(({ program, does }) => program === leftover.program && does !== 'look');
  const isStillDetected =
    programState.looks[leftover.program]?.sight === 'there' ||
    runs.some(({ isGone, deviceCheck }) => !isGone || deviceCheck?.sight === 'there');
  if (isStillDetected && !force) {
    return {
      ok: false,
      code: 'wrong-state',
      text: `${leftover.text}. If you are certain that it has stopped, add --force`,
    };
  }
  const text = `${name} is marked as stopped on ${self.name}. The last finding was: ${leftover.text}`;
  if (dryRun) return { ok: true, text: `dry run: ${text}` };
  programState.unseen = programState.unseen.filter((id) => id !== leftover.program);
  (programState.dismissed ??= {})[leftover.program] = true;
  for (const run of runs) discardProgramRunRecord(context, programState, run);
  logEvent(context, { event: 'operator', package: name, cause: 'package-clear', evidence: { done: true, text } });
  return { ok: true, text };
}

function handleAgentReport(context: TakeoverContext, request: Request<'agent-report'>): OperatorAnswer {
  const { env, state, now } = context;
  const { package: name, state: result } = request;
  const programState = state.programs[name]!;
  const reporting = programsOfPackage(env.cluster, name).filter(({ reportsWithinMs }) => reportsWithinMs !== undefined);
  if (reporting.length === 0) {
    return {
      ok: false,
      code: 'not-configured',
      text: `no program of ${name} is configured to send health reports (the key reportsWithin is not set)`,
    };
  }
  const [program, second] = reporting.filter((one) => one.name === (request.program ?? one.name));
  if (program === undefined || second !== undefined) {
    return {
      ok: false,
      code: 'unknown-name',
      text: `specify which program the report is for: --program ${reporting.map((one) => one.name).join('|')}`,
    };
  }
  const trackedRun = programStartRunsOldestFirst(programState).find((run) => run.program === program.id);
  if (trackedRun === undefined || isProgramStopping(programState, trackedRun)) {
    return {
      ok: false,
      code: 'wrong-state',
      text: `${program.name} of package ${name} is not running on ${env.self.name}`,
    };
  }
  const message = request.text?.replace(/\p{Cc}+/gu, ' ').slice(0, TEXT_MAX);
  const text = `${program.name} reports ${result}${message ? `: ${message}` : ''}`;
  if (request.dryRun) return { ok: true, text: `dry run: ${text}` };
  if (trackedRun.reportBy !== undefined) trackedRun.reportBy = now + program.reportsWithinMs!;
  if (result === 'failed') trackedRun.reportedFailure = text;
  setDegradedReason(trackedRun, 'report', result === 'degraded' ? text : null);
  return { ok: true, text };
}
