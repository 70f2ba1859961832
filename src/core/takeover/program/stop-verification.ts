/**
 * Verifies that the programs of exclusive packages have stopped, and reports the ones that have not (rules X4 to X6).
 *
 *   no record at daemon startup ──────────────▶ probe ──gone──▶ released
 *   stopped, whatever the stop command said ──▶  │ ▲
 *   stale: killed, and never stopped ─────────▶  ▼ │ repeatedly
 *                                              unclean
 */

import type { PackageProgram } from '../../../base/cluster.js';
import { programsInStartOrder } from '../../../base/configured/package-programs.js';
import type { Ms } from '../../../base/time.js';
import { exclusivePackages } from '../../membership/fencing/exclusive.js';
import { BLANK_VERSION, compareVersions, isAfterForce } from '../../membership/replication/cluster-state.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import {
  terminateRun,
  discardProgramRunRecord,
  probeUnstartedProgram,
  runProgramCommand,
  logProgramState,
} from './commands.js';
import { awaitsDeviceRelease, checkDeviceIsFree, handleFinishedDeviceFreeChecks } from './device.js';
import { isLeftOverAfterStop, isProgramGone, mayForceStop, findLeftoverProgram } from './leftovers.js';
import { interpretProgramProbe } from './result.js';
import {
  runsOfRemovedPrograms,
  isRunInProgress,
  programsOfPackage,
  findRunForProgram,
  programStartRunsOldestFirst,
} from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';
import { raiseStrayProgramAlarm } from './strays.js';

const REPROBE_MS: Ms = 10_000;
/**
 * The interval at which a program instance that baton did not start is probed. Such an instance blocks failover, so its
 * end must be noticed soon.
 */
const STRAY_REPROBE_MS: Ms = 2000;

/**
 * Marks the exclusive programs that must be probed at daemon startup. A missing record does not prove that a program is
 * stopped, because records can be lost and others may have mounted the storage.
 */
export function markProgramsToProbeAtStartup(
  { env, state }: Pick<TakeoverContext, 'env' | 'state'>,
  isNew: (name: string) => boolean = () => true,
): void {
  for (const pkg of exclusivePackages(env.cluster).values()) {
    if (!isNew(pkg.name)) continue;
    const programState = state.programs[pkg.name]!;
    for (const { id, commands, warm } of programsInStartOrder(pkg)) {
      if (warm) continue;
      const run = programStartRunsOldestFirst(programState).find(({ program }) => program === id);
      const hasMonitor = commands.monitor !== undefined;
      if (run) run.exclusive = { epoch: run.exclusive?.epoch ?? BLANK_VERSION, hasMonitor };
      else if (hasMonitor && pkg.nodes.includes(env.self.name)) programState.unseen.push(id);
    }
  }
}

/** Evaluates the probes that have ended. Results that an earlier daemon requested may be of any age, and are discarded. */
export function handleFinishedStopProbes(context: TakeoverContext, programState: PackageProgramState): void {
  handleFinishedDeviceFreeChecks(context, programState);
  for (const run of programState.runs) {
    if (run.does !== 'look' || !run.isGone) continue;
    discardProgramRunRecord(context, programState, run);
    if (run.endedBy !== undefined || !run.id.startsWith(context.env.incarnation)) continue;
    const finding = interpretProgramProbe(run);
    programState.looks[run.program] = { sight: finding, text: context.env.wording.runEnd(run), at: context.now };
    if (finding === 'gone' || finding === 'unwell') {
      programState.unseen = programState.unseen.filter((id) => id !== run.program);
    }
  }
}

/**
 * Rule X6: marks the programs of a package that moved away because this node was wrongly declared off. They must not be
 * stopped normally, because an unmount would overwrite what the next owner has written.
 */
export function markProgramsOfMovedAwayPackage(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  const { env, servingPermission } = context;
  const placement = servingPermission.clusterState?.placements[name];
  if (placement?.node == null || placement.node === env.self.name) return;
  const isCutOff = servingPermission.clusterState?.fences?.[env.self.name]?.cut === 'storage';
  const job = env.jobs[name];
  for (const run of programState.runs) {
    if (!run.exclusive) continue;
    const order = compareVersions(run.exclusive.epoch, placement.epoch);
    // The history of a forced start can replace this run's placement with an older one.
    if (order === 0 || (order > 0 && !isAfterForce(servingPermission.clusterState!.version, run.exclusive.epoch))) {
      continue;
    }
    if (job && !run.isStale && !isCutOff) job.ranBeside = { node: placement.node, epoch: placement.epoch };
    run.isStale = run.isDoomed = true;
    const halt = findRunForProgram(programState, run, 'halt');
    if (halt) terminateRun(context, programState, halt, 'at-once');
  }
}

export function nextProbeAt(
  { env }: TakeoverContext,
  name: string,
  programState: PackageProgramState,
  program: string,
): Ms {
  const everyMs = programsOfPackage(env.cluster, name).find(({ id }) => id === program)?.everyMs ?? Infinity;
  const lastProbe = programState.looks[program];
  if (lastProbe === undefined || lastProbe.isOutdated) return -Infinity;
  return lastProbe.at + Math.min(everyMs, programState.strays?.[program] ? STRAY_REPROBE_MS : REPROBE_MS);
}

/**
 * Probes the next exclusive program that is not known to be stopped. Programs of an earlier configuration are stopped
 * first, because they may be the same ones.
 */
export function probeUnverifiedPrograms(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  const { env, now } = context;
  if (programState.unseen.length === 0 || programState.runs.some(isRunInProgress)) return;
  if (runsOfRemovedPrograms(context).length > 0) return;
  const dueAt = ({ id }: PackageProgram): Ms => nextProbeAt(context, name, programState, id);
  const [due] = programsOfPackage(env.cluster, name)
    .filter((program) => programState.unseen.includes(program.id) && now >= dueAt(program))
    .sort((a, b) => dueAt(a) - dueAt(b) || 0);
  if (due) probeUnstartedProgram(context, name, programState, due);
}

/** Takes the next step for a program whose stop command has run but that is not confirmed to be gone. */
export function verifyProgramStopped(
  context: TakeoverContext,
  programState: PackageProgramState,
  run: TrackedProgramRun,
): void {
  if (isProgramGone(programState, run) && awaitsDeviceRelease(programState, run)) {
    return checkDeviceIsFree(context, programState, run);
  }
  if (isLeftOverAfterStop(programState, run) && mayForceStop(context.env.cluster, run)) {
    if (!findRunForProgram(programState, run, 'force')) return runProgramCommand(context, programState, run, 'force');
    run.isForced = true;
    discardProgramRunRecord(context, programState, findRunForProgram(programState, run, 'halt')!);
    return runProgramCommand(context, programState, run, 'halt');
  }
  if (run.exclusive?.hasMonitor && context.now >= nextProbeAt(context, run.package, programState, run.program)) {
    runProgramCommand(context, programState, run, 'look');
  }
}

/**
 * Reports the programs of an exclusive package that are not confirmed to be stopped: to the other nodes through the
 * package's state, and to the operator through an alarm.
 */
export function reportProgramsNotStopped(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  const { env, servingPermission } = context;
  const leftover = findLeftoverProgram(env, name, programState);
  const job = env.jobs[name];
  if (leftover === null) {
    if (job?.isUnclean) delete job.isUnclean;
    return clearTakeoverAlarm(context, `unclean ${name}`);
  }
  if (job) job.isUnclean = true;
  const stray = programsOfPackage(env.cluster, name).find(
    ({ id }) => id === leftover.program && programState.strays?.[id],
  );
  if (stray) return raiseStrayProgramAlarm(context, name, stray);
  const run = programStartRunsOldestFirst(programState).find(({ program }) => program === leftover.program);
  if (run) logProgramState(context, run, 'unclean', 'failed', leftover.text);
  const self = env.self.name;
  const owner = servingPermission.clusterState?.placements[name]?.node ?? self;
  const mayUnmount = owner === self || !(run?.isStale ?? programState.looks[leftover.program]?.sight === 'there');
  const { program, text: error, isVisible = false } = leftover;
  const facts = { package: name, program, owner, error, isVisible };
  raiseTakeoverAlarm(context, `unclean ${name}`, mayUnmount ? 'unclean' : 'stale-storage', facts);
}
