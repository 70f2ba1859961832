/**
 * The records of runs: one file each in the run directory, so that they outlive batond and go with a reboot, as programs do. batond
 * writes the first line before it asks for the run; the keeper appends what becomes of it (docs/keeper.md).
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunProgram } from '../../src/action.js';
import type { AgentOutcome, ProgramRun } from '../../src/input.js';
import { signalName } from '../agent/signal.js';

const FORMAT = 1;
const ID = /^[0-9a-f]+-\d+$/;

export interface ProgramRecord extends Pick<RunProgram, 'undo'> {
  run: ProgramRun;
  /** The variables of an OCF agent: its halt needs them when it has left the cluster file, and they tell what is secret. */
  ocf?: Record<string, string>;
  /** The keeper has got the request. */
  isTaken: boolean;
  /** The end of its output so far, in memory alone: the keeper cuts long lines, also in the middle of a secret. */
  saidLast?: string;
}

/** Throws if the folder takes nothing. */
export function writeRecord(folder: string, { run, undo, ocf }: ProgramRecord): void {
  writeFileSync(join(folder, run.id), `${JSON.stringify({ format: FORMAT, run, undo, ocf })}\n`, { mode: 0o600 });
}

export function removeRecord(folder: string, id: string): void {
  try {
    rmSync(join(folder, id), { force: true });
  } catch {
    // The next batond finds a run that is over, and removes it.
  }
}

/** Null: there is none, or its first line was not written to the end, and so nothing was run. */
export function readRecord(folder: string, id: string): ProgramRecord | null {
  try {
    const [first = '', ...reports] = readFileSync(join(folder, id), 'utf8').split('\n').slice(0, -1);
    const record = { ...(JSON.parse(first) as ProgramRecord), isTaken: false };
    for (const report of reports) takeReport(record, report);
    return record.run.id === id ? record : null;
  } catch {
    return null;
  }
}

export function readRecords(folder: string): ProgramRecord[] {
  const ids = existsSync(folder) ? readdirSync(folder).filter((name) => ID.test(name)) : [];
  return ids.flatMap((id) => readRecord(folder, id) ?? []);
}

/** Applies one line of the keeper. A line may come twice, from the file and as news; one of a later version is skipped. */
export function takeReport(record: ProgramRecord, report: string): void {
  const { run } = record;
  const [word = '', ...rest] = report.split(' ');
  record.isTaken = true;
  run.outcome ??= outcomeOf(word, rest.join(' '));
  if (word === 'begun') run.isBegun = true;
  if (word === 'stuck') run.isStuck = true;
  if (word === 'ended' || word === 'lost') run.endedBy ??= word === 'ended' ? 'order' : 'loss';
  if (word !== 'gone') return;
  run.isGone = true;
  if (run.outcome === null) takeReport(record, 'lost');
}

function outcomeOf(word: string, rest: string): AgentOutcome | null {
  switch (word) {
    case 'exited':
      return { how: 'exited', code: Number(rest) };
    case 'killed':
      return { how: 'killed', signal: signalName(Number(rest)) };
    case 'refused':
      return { how: 'refused', text: rest };
    case 'timed-out':
      return { how: 'timed-out' };
    case 'ended':
    case 'lost':
      return { how: 'ended' };
    default:
      return null;
  }
}
