/**
 * Stores one record per run as a file in the run directory, so that records, like programs, survive a batond restart
 * but not a reboot. batond writes the first line before it requests the run, and the keeper appends progress reports
 * (docs/internals/keeper.md).
 */

import { appendFileSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readRegularFileSync } from '../../src/config/reading/bounded-file.js';
import type { RunProgramAction } from '../../src/core/action.js';
import type { AgentOutcome, ProgramRun } from '../../src/core/input.js';
import { signalName } from '../agent/signal.js';
import { parseKeeperRefusal } from '../agent/user.js';

export const PROGRAM_RECORDS_FOLDER = 'programs';

const FORMAT = 1;
const ID = /^[0-9a-f]+-\d+$/;

export interface ProgramRecord extends Pick<RunProgramAction, 'undo' | 'user' | 'mount' | 'watch'> {
  run: ProgramRun;
  /**
   * The environment variables of an OCF agent. They are needed to stop it after it is removed from the configuration
   * file, and to identify secret values.
   */
  ocf?: Record<string, string>;
  /** The secrets among the command's arguments, which are masked in its output. */
  secrets?: string[];
  /** Whether the keeper (the process supervisor) has received the request to run this command. */
  isTaken: boolean;
  /**
   * The most recent output, kept only in memory. It is needed to mask secrets, because the process supervisor splits
   * long lines, even in the middle of a secret.
   */
  saidLast?: string;
  /** This is set if the program's mount was found but has no block device of its own. It is kept only in memory. */
  hasNoDevice?: true;
  /** The main processes that the monitor of a systemd unit has named. They are kept only in memory. */
  mainPids?: number[];
}

/** Creates the file that records a program run, and writes its first line. Throws if the directory is not writable. */
export function writeProgramRunRecord(folder: string, { run, undo, ocf, user, mount, secrets }: ProgramRecord): void {
  writeFileSync(join(folder, run.id), `${JSON.stringify({ format: FORMAT, run, undo, ocf, user, mount, secrets })}\n`, {
    mode: 0o600,
  });
}

/** Adds the block device that a start command has mounted to the run's record. */
export function recordMountedDevice(
  folder: string,
  { run }: ProgramRecord,
  device: NonNullable<ProgramRun['device']>,
): void {
  run.device = device;
  try {
    appendFileSync(join(folder, run.id), `device ${device.number} ${device.diskseq} ${encodeURI(device.path)}\n`);
  } catch {
    // The device cannot be saved because the run directory is full. After a restart, batond finds it in the mount table
    // again.
  }
}

/** Notes in the record of a start command that the program's monitor has passed. */
export function recordFirstPass(folder: string, { run }: ProgramRecord): void {
  if (run.hasPassed) return;
  run.hasPassed = true;
  try {
    appendFileSync(join(folder, run.id), 'passed\n');
  } catch {
    // The run directory is full. After a restart, batond gives the program time to get ready again.
  }
}

export function removeRecord(folder: string, id: string): void {
  try {
    rmSync(join(folder, id), { force: true });
  } catch {
    // The error is ignored, because batond removes the files of finished program runs at its next start.
  }
}

/**
 * Reads a run's record. Returns null if the record is missing or its first line is incomplete, in which case nothing
 * was run.
 */
export function readRecord(folder: string, id: string): ProgramRecord | null {
  try {
    const [first = '', ...reports] = readRegularFileSync(join(folder, id)).toString().split('\n').slice(0, -1);
    const record = { ...(JSON.parse(first) as ProgramRecord), isTaken: false };
    for (const report of reports) applyKeeperReport(record, report);
    return record.run.id === id ? record : null;
  } catch {
    return null;
  }
}

export function readRecords(folder: string): ProgramRecord[] {
  const ids = existsSync(folder) ? readdirSync(folder).filter((name) => ID.test(name)) : [];
  return ids.flatMap((id) => readRecord(folder, id) ?? []);
}

/**
 * Updates a program run's record with one progress line from the keeper (the process supervisor). A line may arrive
 * twice, from the record file and from the pipe. Unknown lines from a later version are ignored.
 */
export function applyKeeperReport(record: ProgramRecord, report: string): void {
  const { run } = record;
  const [keyword = '', ...rest] = report.split(' ');
  record.isTaken = true;
  run.outcome ??= parseOutcomeFromKeeperReport(report);
  if (keyword === 'begun') run.isBegun = true;
  if (keyword === 'device') run.device = { number: rest[0]!, diskseq: rest[1]!, path: decodeURI(rest[2]!) };
  if (keyword === 'passed') run.hasPassed = true;
  if (keyword === 'stuck') run.isStuck = true;
  if (keyword === 'ended' || keyword === 'lost') run.endedBy ??= keyword === 'ended' ? 'order' : 'loss';
  if (keyword !== 'gone') return;
  run.isGone = true;
  if (run.outcome === null) applyKeeperReport(record, 'lost');
}

export function parseOutcomeFromKeeperReport(report: string): AgentOutcome | null {
  const [keyword = ''] = report.split(' ');
  const rest = report.slice(keyword.length + 1);
  switch (keyword) {
    case 'exited':
      return { how: 'exited', code: Number(rest) };
    case 'killed':
      return { how: 'killed', signal: signalName(Number(rest)) };
    case 'refused':
      return parseKeeperRefusal(rest);
    case 'timed-out':
      return { how: 'timed-out' };
    case 'ended':
    case 'lost':
      return { how: 'ended' };
    default:
      return null;
  }
}
