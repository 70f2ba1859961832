/** Defines the state of the programs that this node runs, as plain data. */

import type { Ms } from '../../../base/time.js';
import type { ProgramRun } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import type { ProgramStatus } from '../../status.js';

/**
 * One execution of a program's command, as the process supervisor (keeper) last reported it, with this daemon's own
 * tracking data.
 */
export interface TrackedProgramRun extends ProgramRun {
  /**
   * Whether this monitor command is a standby node's periodic check that the program is not running there (rule X8).
   * The process supervisor stores the flag with the command.
   */
  isProbe?: true;
  /**
   * On the record of a start command: the program's last logged state and the time of that log entry. It is absent if
   * an earlier daemon started the program.
   */
  lastLogged?: { state: ProgramStatus['state']; at: Ms };
  /** Set once the run's processes have been told to terminate. `at-once` means SIGKILL without a preceding SIGTERM. */
  ending?: 'gently' | 'at-once';
  /** On the record of a start command: whether the program has failed and that failure has been counted. */
  hasFailed?: true;
  /**
   * On the record of a start command: whether the program must be killed before its stop command runs (`onFailure:
   * kill`).
   */
  isDoomed?: true;
  /**
   * On the record of a start command: the time at which the program's monitor is next due, and how many monitors in a
   * row gave no answer.
   */
  monitorAt?: Ms;
  silences?: number;
  /** On the record of a start command: the early monitors, which replace the regular ones while this is set. */
  early?: EarlyMonitors;
  /** On the record of a start command: whether the monitor of the present configuration has run, and has ever passed. */
  monitoring?: 'asked' | 'passed';
  /** On the record of a start command, during a probation period: the extra monitors, until one has passed. */
  trial?: { dueAt: Ms; until: Ms; timeouts: number };
  /** On the record of a start command: whether its latest monitor was one of those. */
  isMonitorExtra?: true;
  /**
   * On the record of a start command: the time at which the program's monitor is next due at each OCF check level, and
   * the level of its last monitor.
   */
  deepAt?: Record<string, Ms>;
  depth?: number;
  /**
   * On the record of a start command: the time by which the program must report its health, and its message if it
   * reported a failure.
   */
  reportBy?: Ms;
  reportedFailure?: string;
  /**
   * On the record of a start command: the messages with which the monitor or the program itself has reported the
   * program as degraded.
   */
  degraded?: { monitor?: string; report?: string };
  /**
   * On the record of a start command: whether the program's stop command is being run again after the processes that
   * used its file system were killed.
   */
  isForced?: true;
  /**
   * On the record of a start command: whether the package was given to another node while the program still ran here,
   * so that it must be killed without a stop command (rule X6).
   */
  isStale?: true;
  /**
   * On the record of a start command: the latest check of whether the program's block device is free after the program
   * has stopped.
   */
  deviceCheck?: ProgramProbeRecord;
  /** On a planned stop: the time from which it counts as slow. */
  slowAt?: Ms;
  /** On a planned stop of a node without a lease: the time at which it is ended, unless the lease returns. */
  unleasedUntil?: Ms;
}

/** The monitors that follow a program's start or the exit of its process, until it is known to work or to have failed. */
export interface EarlyMonitors {
  since: Ms;
  dueAt: Ms;
  /** The time at which the latest of these monitors began. */
  askedAt?: Ms;
  /** The time at which the first of the consecutive failed monitors began. */
  goneSince?: Ms;
  /** Whether a process has exited since the latest monitor began. */
  isOutdated?: true;
}

/**
 * The result of probing whether a program is still running. `unwell` means that it does not work, which does not prove
 * that it is gone. `unknown` means that the monitor gave no usable answer.
 */
export type ProgramProbeResult = 'gone' | 'unwell' | 'there' | 'unknown';

export interface ProgramProbeRecord {
  sight: ProgramProbeResult;
  text: string;
  at: Ms;
  /**
   * Whether this probe result is out of date, because baton has since stopped an instance of the program that it had
   * not started.
   */
  isOutdated?: true;
}

/** An instance of an exclusive program that baton did not start (rule X8). */
export interface StrayInstance {
  since: Ms;
  /** How often baton has tried to stop the instance, and when it last did. */
  stops: number;
  stoppedAt?: Ms;
}

export interface WatchdogState {
  /** Whether the driver has confirmed that the watchdog would reset the node. */
  isArmed: boolean;
  feedAt: Ms;
  /** The timeout of a watchdog that this or an earlier daemon may have armed. It is absent once that is disarmed. */
  timeoutMs?: Ms;
}

/** The state of one package's programs on this node. */
export interface PackageProgramState {
  /**
   * The records of the start commands of programs that have not stopped yet, and of the other commands that run for
   * these programs.
   */
  runs: TrackedProgramRun[];
  /** The times at which each program, by ID, was restarted within its `restartWindow`. */
  restarts: Record<string, Ms[]>;
  /** The time before which no program is started, so that a program that dies immediately does not keep the host busy. */
  startAt: Ms;
  /** The reason why programs are being started or stopped now. It is null if the reason is the package's placement. */
  cause: Cause | null;
  /** A description of the last program failure. It is empty if there has been none since the daemon started. */
  lastFailure: string;
  /**
   * The value that the package's reset counter (`resets` in the cluster state) had when the package last failed on this
   * node.
   */
  resetsAtFailure?: number;
  /**
   * The IDs of the exclusive programs that have no start record and that this daemon has not yet confirmed to be gone
   * (rule X4).
   */
  unseen: string[];
  /** The latest probe of each program, by ID, since its last command. */
  looks: Record<string, ProgramProbeRecord>;
  /** Set if the last change of the configuration left these programs as they were, so that they cannot fail its probation. */
  isUnchanged?: true;
  /** Set if a program has never passed its monitor under the configuration that is on probation. */
  hasFailedTrial?: true;
  /** The time until which the next monitor command waits for the one in progress to finish. */
  monitorsWaitUntil?: Ms;
  /** On a standby, the probes in progress and the time at which the next ones are due. */
  probes?: TrackedProgramRun[];
  probeAt?: Ms;
  /**
   * The running instances that baton did not start, by program ID. Each is also listed in `unseen`, as not confirmed to
   * be gone.
   */
  strays?: Record<string, StrayInstance>;
  /**
   * The programs that an operator has declared stopped. Probes do not report them as running until they have been seen
   * gone once.
   */
  dismissed?: Record<string, true>;
}

/** The program state of each package, including the packages of an earlier configuration. */
export type ProgramStatesByPackage = Record<string, PackageProgramState>;

export function addRun(programState: PackageProgramState, run: TrackedProgramRun): void {
  (run.isProbe ? (programState.probes ??= []) : programState.runs).push(run);
}

export function removeRun(programState: PackageProgramState, id: string): void {
  programState.runs = programState.runs.filter((run) => run.id !== id);
  programState.probes &&= programState.probes.filter((run) => run.id !== id);
}

export function ensureProgramState(programStates: ProgramStatesByPackage, name: string): PackageProgramState {
  return (programStates[name] ??= {
    runs: [],
    restarts: {},
    startAt: 0,
    cause: null,
    lastFailure: '',
    unseen: [],
    looks: {},
  });
}
