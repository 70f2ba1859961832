/**
 * batond's client for the keeper (the process supervisor). It performs the program actions and reports each run's
 * progress to the state machine. Even if the keeper fails, every run ends with either a `program-changed` input that
 * marks it as gone, or `program-unsent`.
 */

import { resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { secretValues, secretsInCommand, redactSecrets } from '../../src/base/configured/secret.js';
import type { Ms } from '../../src/base/time.js';
import type { KeeperAction, RunProgramAction } from '../../src/core/action.js';
import type { KeeperInput, ProgramRun } from '../../src/core/input.js';
import { isOcfExitReason } from '../../src/core/placement/ocf.js';
import { commandFor } from '../../src/core/placement/programs.js';
import { hasMonitorPassed } from '../../src/core/takeover/program/result.js';
import { programPathOnThisHost } from '../agent/program-path.js';
import { cleanEnvironment } from '../agent/runner.js';
import type { ServiceWatch } from '../agent/service-watch.js';
import type { Refusal } from '../agent/trust.js';
import { wrapCommandForUser, refusalOfCommand, whyRunAsUserWasRefused } from '../agent/user.js';
import { monotonicMs } from '../linux/runtime/wake-timer.js';
import { connectKeeper, type KeeperConnection } from './connection.js';
import { deviceReleaseCheckCommand, findMountedDevice, programMount } from './mounts.js';
import {
  parseOutcomeFromKeeperReport,
  PROGRAM_RECORDS_FOLDER,
  readRecord,
  readRecords,
  recordFirstPass,
  recordMountedDevice,
  removeRecord,
  applyKeeperReport,
  writeProgramRunRecord,
  type ProgramRecord,
} from './records.js';
import { takeUnitFact, wrapSystemctlCommandInScript } from './systemd-unit.js';

const RETRY_MS: Ms = 10_000;
const COMMANDS_PER_TURN = 100;
/** The maximum length of a secret that can be masked in the output. It is large enough for a private key. */
const SECRET_LENGTH_MAX = 4096;

export interface KeeperOptions {
  runDir: string;
  /** Whether batond runs as a systemd service. */
  asUnit: boolean;
  take: (input: KeeperInput) => void;
  /** Watches the processes of the programs with crash detection. */
  watch?: Pick<ServiceWatch, 'renewProgram' | 'forgetProgram'>;
  /** Receives each line of a program's output. */
  said: (run: ProgramRun, line: string) => void;
  /** Receives the reason why the keeper (the process supervisor) is unavailable, or null once it is connected. */
  onError: (error: Error | null) => void;
}

export class KeeperClient {
  readonly #options: KeeperOptions;
  readonly #folder: string;
  readonly #records: Map<string, ProgramRecord>;
  #connection: KeeperConnection | null = null;
  /**
   * This promise chain ensures that requests reach the keeper (the process supervisor) in the order in which they were
   * made.
   */
  #queue: Promise<unknown> = Promise.resolve();
  #retry: NodeJS.Timeout | undefined;
  #isClosed = false;
  #dequeued = 0;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.#folder = resolve(options.runDir, PROGRAM_RECORDS_FOLDER);
    this.#records = new Map(readRecords(this.#folder).map((record) => [record.run.id, record]));
  }

  /** Returns the last recorded state of each program run. */
  get runs(): ProgramRun[] {
    return [...this.#records.values()].map(({ run }) => ({ ...run }));
  }

  /** Connects to the keeper (the process supervisor) in advance, so that a failover does not wait for it to start. */
  open(): void {
    this.#enqueue(() => undefined);
  }

  post(action: KeeperAction): void {
    switch (action.kind) {
      case 'run-program':
        return this.#enqueue(() => this.#run(action));
      case 'end-program':
        return this.#enqueue(() => {
          this.#findDevice(this.#records.get(action.id));
          this.#connection?.send(['end', action.id, String(Math.ceil(action.graceMs))]);
        });
      case 'forget-program':
        return this.#forget(action.id);
    }
  }

  /** Disconnects from the keeper (the process supervisor). The programs keep running. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    this.#connection?.close();
  }

  #enqueue(work: () => void): void {
    this.#queue = this.#queue.then(async () => {
      if (!this.#isClosed && this.#connection === null) await this.#connect();
      if (this.#isClosed) this.close();
      else work();
      // A failover may queue hundreds of commands, and the control socket and the arbiter must not wait for them all.
      if (++this.#dequeued % COMMANDS_PER_TURN === 0) await setImmediate();
    });
  }

  async #connect(): Promise<void> {
    const { asUnit, onError } = this.#options;
    clearTimeout(this.#retry);
    const overdue = setTimeout(() => onError(new Error('baton-keeper does not respond')), RETRY_MS).unref();
    try {
      this.#connection = await connectKeeper(this.#folder, asUnit);
      onError(null);
    } catch (error) {
      onError(error as Error);
      this.#retry = setTimeout(() => this.open(), RETRY_MS).unref();
    }
    clearTimeout(overdue);
    this.#catchUp(this.#connection?.alive ?? []);
    this.#connection?.listen(
      (line) => this.#handleLine(line),
      () => {
        this.#connection = null;
        this.open();
      },
    );
  }

  /**
   * Reports what happened to the programs while batond was disconnected from the keeper (the process supervisor). A run
   * that is not in `alive` has ended, possibly together with a previous keeper.
   */
  #catchUp(alive: readonly string[]): void {
    // Kill the programs that batond gave up on while their supervisor (the keeper) was unreachable, because nothing
    // else will end them.
    for (const id of alive) if (!isWanted(this.#records.get(id))) this.#connection?.send(['end', id, '0']);
    for (const [id, known] of [...this.#records]) {
      if (known.run.isGone) continue;
      if (alive.includes(id) && known.run.endedBy === 'loss') continue;
      const record = readRecord(this.#folder, id) ?? known;
      this.#records.set(id, record);
      if (record.run.isGone || alive.includes(id)) {
        this.#reportChange(record);
      }
      // Rule X5: a package stays held until its programs are confirmed stopped. If their supervisor (the keeper) is
      // unreachable, they may still be running.
      else if (record.isTaken) {
        this.#reportChange(record, 'lost', this.#connection === null && record.run.exclusive ? 'stuck' : 'gone');
      } else {
        this.#forget(id);
        this.#options.take({ kind: 'program-unsent', id });
      }
    }
  }

  #run(action: RunProgramAction): void {
    const { run, undo, withinMs, leaves, awaitsStuck, until = Infinity } = action;
    if (monotonicMs() >= until) return this.#options.take({ kind: 'program-unsent', id: run.id });
    const start = action.command === null ? this.#findStartRecord(run) : undefined;
    const check = run.device && deviceReleaseCheckCommand(run.device, action.killsHolders === true);
    const configured = check ?? action.command ?? commandFor(start?.undo, run.does) ?? [];
    const command = configured.map((word, i) => (i === 0 ? programPathOnThisHost(word) : word));
    // Reuse the OCF variables saved from the start command, but replace the start timeout in them with this command's
    // timeout.
    const startVariables = start?.ocf && {
      ...start.ocf,
      OCF_RESKEY_CRM_meta_timeout: String(Math.round(withinMs ?? 0)),
    };
    const variables = { ...action.environment, ...startVariables };
    const ocf =
      run.kind === 'ocf' && Object.fromEntries(Object.entries(variables).filter(([name]) => /^OCF_/.test(name)));
    // A program that was removed from the configuration is stopped as the user that started it.
    const user = run.does === 'force' || check ? undefined : (action.user ?? start?.user);
    const secrets = check || run.kind === 'systemd' ? [] : secretsInCommand(command);
    const record: ProgramRecord = {
      run: { ...run },
      ...(secrets.length > 0 && { secrets }),
      ...(undo && { undo }),
      ...(ocf && { ocf }),
      ...(user && { user }),
      ...(action.watch && { watch: true }),
      isTaken: false,
    };
    this.#records.set(run.id, record);
    const mount = programMount(action);
    // Find the record of the program's start command in order to add the mount point, which release 0.2.0 did not
    // record.
    const started = this.#findStartRecord(run);
    if (started && mount) started.mount ??= mount;
    if (started !== record) this.#findDevice(started);
    // The command that checks whether a block device is free is baton's own, so its file permissions are not verified.
    const permissionError = check ? null : refusalOfCommand(command, user);
    const refusal: Refusal | null =
      this.#connection === null
        ? { how: 'refused', text: 'baton-keeper, which supervises programs, is not running' }
        : (permissionError ?? this.#write(record));
    if (refusal !== null) {
      record.run.outcome ??= refusal;
      return this.#reportChange(record, 'gone');
    }
    const environment = cleanEnvironment(variables);
    const limits = [String(Math.ceil(withinMs ?? 0)), `${leaves ? 1 : 0}${awaitsStuck ? 'w' : ''}`];
    const argv = wrapSystemctlCommandInScript(action, command, this.#findStartRecord(run)?.run, this.#options.asUnit);
    this.#connection?.send(['run', run.id, ...limits, ...environment, '--', ...wrapCommandForUser(argv, user)]);
  }

  /**
   * Writes the file that records this program run, and returns the reason if the command must not run. A program is not
   * started without that file, but a full disk never prevents a stop.
   */
  #write(record: ProgramRecord): Refusal | null {
    try {
      writeProgramRunRecord(this.#folder, record);
      return null;
    } catch (error) {
      const text = `baton cannot record the start in its run directory: ${(error as Error).message}`;
      return record.run.does === 'start' ? { how: 'refused', text } : null;
    }
  }

  #findStartRecord({ package: name, program }: ProgramRun): ProgramRecord | undefined {
    return [...this.#records.values()].find(({ run, undo }) => undo && run.package === name && run.program === program);
  }

  /**
   * Finds and reports the block device that a start command has mounted. This is done as early as possible, because the
   * mount may later disappear while the device stays in use.
   */
  #findDevice(start: ProgramRecord | undefined): void {
    if (start && this.#noteDevice(start)) this.#reportChange(start);
  }

  /** Records the mounted block device, and returns whether this call found it. */
  #noteDevice(record: ProgramRecord): boolean {
    const { mount, run } = record;
    if (mount === undefined || run.device !== undefined || record.hasNoDevice) return false;
    const device = findMountedDevice(mount, run.outcome?.how === 'exited' && run.outcome.code === 0);
    if (device === null) record.hasNoDevice = true;
    if (device) recordMountedDevice(this.#folder, record, device);
    return Boolean(device);
  }

  #forget(id: string): void {
    this.#records.delete(id);
    this.#options.watch?.forgetProgram(id);
    removeRecord(this.#folder, id);
  }

  #handleLine(line: string): void {
    const [, id = '', report = '', said] = /^(\S+) (said (.*)|.*)$/s.exec(line) ?? [];
    const record = this.#records.get(id);
    if (record === undefined) return;
    const { run } = record;
    const refusal = record.user && whyRunAsUserWasRefused(parseOutcomeFromKeeperReport(report), record.saidLast);
    if (refusal) run.outcome ??= refusal;
    if (said !== undefined) {
      if (takeUnitFact(record, said)) return;
      const text = redactSecrets(said, [...secretValues(record.ocf ?? {}), ...(record.secrets ?? [])], record.saidLast);
      const keepsExitReason = run.kind === 'ocf' && isOcfExitReason(run.lastLine) && !isOcfExitReason(text);
      if (!keepsExitReason) run.lastLine = text;
      record.saidLast = `${record.saidLast ?? ''}${said}`.slice(-SECRET_LENGTH_MAX);
      // A monitor prints the same output every few seconds, so only its last line is logged, and only if it fails.
      if (run.does !== 'monitor' && run.does !== 'look') this.#options.said(run, text);
    } else if (report === 'gone' || report === 'stuck' || (run.does === 'start' && report !== 'taken')) {
      this.#reportChange(record, report);
    } else {
      applyKeeperReport(record, report);
    }
  }

  #reportChange(record: ProgramRecord, ...reports: string[]): void {
    for (const report of reports) applyKeeperReport(record, report);
    if (record.run.outcome !== null && record.run.isBegun) this.#noteDevice(record);
    if (record.watch && record.run.isGone) this.#renewWatch(record);
    this.#options.take({ kind: 'program-changed', run: { ...record.run } });
  }

  #renewWatch({ run, mainPids = [] }: ProgramRecord): void {
    const start = this.#findStartRecord(run);
    if (start === undefined) return;
    const { id } = start.run;
    if (!hasMonitorPassed(run)) return this.#options.watch?.renewProgram(id, []);
    const pids = run.kind === 'systemd' ? mainPids : (this.#connection?.findDaemons(id) ?? []);
    if (pids.length > 0) recordFirstPass(this.#folder, start);
    this.#options.watch?.renewProgram(id, pids);
  }
}

function isWanted(record: ProgramRecord | undefined): boolean {
  return record !== undefined && !record.run.isGone && record.run.endedBy !== 'loss';
}
