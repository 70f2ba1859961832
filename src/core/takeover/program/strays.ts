/**
 * Handles a stray instance: a program of an exclusive package that runs on this node although baton did not start it (rule X8).
 * Until it is seen gone the package is unclean here, so it starts on no node.
 *
 *   systemd unit          stopped at once, because systemd reports on this host only
 *   other program         stopped only while no node runs the package, because its monitor may be seeing the active node's
 *                         instance through the virtual IP or shared files, and its stop command would then stop that instance
 *   storage               never touched, because an unmount writes (rule X6)
 */

import type { PackageProgram } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { ClusterState } from '../../membership/replication/cluster-state.js';
import { logEvent, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { hasValidLease } from '../floating/serving-permission.js';
import { stopStrayProgram } from './commands.js';
import { isRunInProgress, programsOfPackage, programStartRunsOldestFirst } from './stack.js';
import type { PackageProgramState, StrayInstance } from './state.js';

/** A program that keeps coming back is not stopped more often than this. */
const STOP_AGAIN_MS: Ms = 5000;
/** OCF agents and systemd units that attach storage, and that may write to it when they release it. */
const STORAGE_AGENT = /^(Filesystem|LVM|LVM-activate|ZFS|Raid1|mdraid|crypt|iscsi|drbd)$/;
const STORAGE_UNIT = /\.(mount|automount|swap)$|^systemd-cryptsetup@/;

export function recordStrayProgram({ now }: TakeoverContext, programState: PackageProgramState, id: string): void {
  (programState.strays ??= {})[id] ??= { since: now, stops: 0 };
}

/**
 * Returns whether any package has started the program here. Two packages may list the same program, and an instance
 * started by either is not a stray instance of the other.
 */
export function isProgramStartedOnThisNode({ state }: TakeoverContext, id: string): boolean {
  return Object.values(state.programs).some((programState) =>
    programStartRunsOldestFirst(programState).some(({ program }) => program === id),
  );
}

function isStorageProgram({ kind, commands, ocf, mountPoint }: PackageProgram): boolean {
  if (mountPoint !== undefined) return true;
  return kind === 'systemd' ? STORAGE_UNIT.test(commands.start.at(-1)!) : STORAGE_AGENT.test(ocf?.type ?? '');
}

/** Returns the other node that may be running the package, or null if there is none. */
function activeNode({ env, servingPermission: { clusterState } }: TakeoverContext, name: string): string | null {
  const { node = null, isLetGo } = clusterState?.placements[name] ?? {};
  if (node === null || node === env.self.name || isLetGo) return null;
  return clusterState!.fences?.[node]?.cut === undefined ? node : null;
}

/** Returns why an administrator may have started the program on purpose, or null. */
function operatorReason({ orders: overrides }: ClusterState, name: string): string | null {
  if (overrides.kept !== undefined) return 'the cluster is in maintenance mode';
  if (overrides.locks?.[`package ${name}`] !== undefined) return `${name} is locked`;
  return overrides.clusterHalted || overrides.packages[name]?.halted ? `${name} was stopped by an operator` : null;
}

/**
 * Handles program instances that baton did not start: forgets the ones that are gone, and stops the next one where that
 * is safe.
 */
export function stopStrayProgramInstances(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  if (programState.unseen.length === 0 && programState.strays === undefined) return;
  const programs = programsOfPackage(context.env.cluster, name);
  updateStrays(context, name, programState, programs);
  const { clusterState } = context.servingPermission;
  if (clusterState === null || operatorReason(clusterState, name) !== null) return;
  if (programState.runs.some(isRunInProgress)) return;
  // Before stopping the program, wait until it is known whether the shared storage is mounted on this node too, because
  // an orderly stop would flush data to it.
  const storage = programs.filter(isStorageProgram).map(({ id }) => id);
  if (programState.probes?.some(({ program }) => storage.includes(program))) return;
  const mounted = storage.filter((id) => programState.unseen.includes(id));
  if (mounted.some((id) => programState.looks[id] === undefined)) return;
  const program = programs.findLast((one) => mayStop(context, name, programState, one, mounted.length > 0));
  if (program === undefined) return;
  const stray = programState.strays![program.id]!;
  // Kill a systemd unit if the shared storage is mounted here, or if the unit survived its stop. The next attempt is a
  // stop again, because `Restart=` undoes a kill.
  const kills = program.kind === 'systemd' && (mounted.length > 0 || stray.stops % 2 === 1);
  if (stray.stops++ === 0) logStray(context, name, program, 'halting');
  stray.stoppedAt = context.now;
  stopStrayProgram(context, name, programState, program, kills ? 'kill' : 'halt');
}

function updateStrays(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
  programs: readonly PackageProgram[],
): void {
  for (const [id, { stops }] of Object.entries(programState.strays ?? {})) {
    if (programState.unseen.includes(id)) continue;
    delete programState.strays![id];
    const program = programs.find((one) => one.id === id);
    if (program !== undefined && stops > 0) logStray(context, name, program, 'halted');
  }
  if (Object.keys(programState.strays ?? {}).length === 0) delete programState.strays;
  // A systemd unit that was already running when the daemon started may be the only instance. It counts as unwanted
  // only if another node has the package.
  if (!hasValidLease(context) || activeNode(context, name) === null) return;
  for (const program of programs) {
    const isFound = programState.unseen.includes(program.id) && programState.looks[program.id]?.sight === 'there';
    if (isFound && program.kind === 'systemd' && !isStorageProgram(program)) {
      recordStrayProgram(context, programState, program.id);
    }
  }
}

function mayStop(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
  program: PackageProgram,
  isMounted: boolean,
): boolean {
  const { env, now } = context;
  const stray = programState.strays?.[program.id];
  if (stray === undefined || isStorageProgram(program) || isProgramStartedOnThisNode(context, program.id)) return false;
  const lastProbe = programState.looks[program.id];
  if (lastProbe?.sight !== 'there' || lastProbe.isOutdated || now < nextStopAt(stray)) return false;
  if (program.kind === 'systemd') return true;
  // Once this node has reported the unwanted instance for one node timeout and has a lease, the coordinator knows of it
  // and starts the package nowhere.
  const isKnown = hasValidLease(context) && now >= stray.since + env.cluster.timing.nodeTimeoutMs;
  return isKnown && !isMounted && activeNode(context, name) === null;
}

function nextStopAt({ stoppedAt = -Infinity }: StrayInstance): Ms {
  return stoppedAt + STOP_AGAIN_MS;
}

function logStray(context: TakeoverContext, name: string, program: PackageProgram, to: 'halting' | 'halted'): void {
  const evidence = { program: program.name, text: `${program.name} was started outside baton` };
  const from = to === 'halting' ? 'unclean' : 'halting';
  logEvent(context, { event: 'program', package: name, from, to, cause: 'unclean', evidence });
}

/** Raises the alarm about a running instance of the program that baton did not start. */
export function raiseStrayProgramAlarm(context: TakeoverContext, name: string, program: PackageProgram): void {
  const { clusterState } = context.servingPermission;
  raiseTakeoverAlarm(context, `unclean ${name}`, isStorageProgram(program) ? 'stale-storage' : 'unclean', {
    package: name,
    program: program.id,
    programName: program.name,
    active: activeNode(context, name),
    keptBecause: (clusterState && operatorReason(clusterState, name)) ?? null,
    isUnit: program.kind === 'systemd',
    isVisible: true,
  });
}
