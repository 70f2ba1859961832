/**
 * batond's side of the keeper: performs the actions for programs, and tells the machine what becomes of each run. Every run ends
 * with a `program-changed` that says it is gone, or with `program-unsent`, whatever happens to the keeper.
 */
import { resolve } from 'node:path';
import type { KeeperAction, RunProgram } from '../../src/action.js';
import type { KeeperInput, Ms, ProgramRun } from '../../src/input.js';
import { secretValues, withoutValues } from '../../src/secret.js';
import { cleanEnvironment } from '../agent/runner.js';
import { distrust } from '../agent/trust.js';
import { monotonicMs } from '../linux/wake.js';
import { connectKeeper, type Connection } from './connection.js';
import { readRecord, readRecords, removeRecord, takeReport, writeRecord, type ProgramRecord } from './records.js';

const RETRY_MS: Ms = 10_000;
/** A private key fits in. */
const SECRET_LENGTH_MAX = 4096;

export interface KeeperOptions {
  runDir: string;
  /** Is batond a service of systemd? */
  asUnit: boolean;
  take: (input: KeeperInput) => void;
  /** A line of a program's output. */
  said: (run: ProgramRun, line: string) => void;
  /** Why there is no keeper; null: there is one. */
  trouble: (error: Error | null) => void;
}

export class Keeper {
  readonly #options: KeeperOptions;
  readonly #folder: string;
  readonly #records: Map<string, ProgramRecord>;
  #connection: Connection | null = null;
  /** Requests reach the keeper in the order in which they were made. */
  #queue: Promise<unknown> = Promise.resolve();
  #retry: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.#folder = resolve(options.runDir, 'programs');
    this.#records = new Map(readRecords(this.#folder).map((record) => [record.run.id, record]));
  }

  /** As far as the records tell. */
  get runs(): ProgramRun[] {
    return [...this.#records.values()].map(({ run }) => ({ ...run }));
  }

  /** Connects now, so that a takeover does not wait for a keeper to start. */
  open(): void {
    this.#inTurn(() => undefined);
  }

  post(action: KeeperAction): void {
    switch (action.kind) {
      case 'run-program':
        return this.#inTurn(() => this.#run(action));
      case 'end-program':
        return this.#inTurn(() => this.#connection?.send(['end', action.id, String(Math.ceil(action.graceMs))]));
      case 'forget-program':
        return this.#forget(action.id);
    }
  }

  /** Programs run on. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    this.#connection?.close();
  }

  #inTurn(work: () => void): void {
    this.#queue = this.#queue.then(async () => {
      if (!this.#isClosed && this.#connection === null) await this.#connect();
      if (this.#isClosed) this.close();
      else work();
    });
  }

  async #connect(): Promise<void> {
    const { asUnit, trouble } = this.#options;
    clearTimeout(this.#retry);
    const overdue = setTimeout(() => trouble(new Error('baton-keeper does not answer')), RETRY_MS).unref();
    try {
      this.#connection = await connectKeeper(this.#folder, asUnit);
      trouble(null);
    } catch (error) {
      trouble(error as Error);
      this.#retry = setTimeout(() => this.open(), RETRY_MS).unref();
    }
    clearTimeout(overdue);
    this.#catchUp(this.#connection?.alive ?? []);
    this.#connection?.listen(
      (line) => this.#hear(line),
      () => {
        this.#connection = null;
        this.open();
      },
    );
  }

  /** Tells what happened while nobody listened. A run that the keeper does not know has ended with a former keeper. */
  #catchUp(alive: readonly string[]): void {
    // These were given up while their keeper was out of reach, and nobody else will end them.
    for (const id of alive) if (!isWanted(this.#records.get(id))) this.#connection?.send(['end', id, '0']);
    for (const [id, known] of [...this.#records]) {
      if (known.run.isGone) continue;
      if (alive.includes(id) && known.run.endedBy === 'loss') continue;
      const record = readRecord(this.#folder, id) ?? known;
      this.#records.set(id, record);
      if (record.run.isGone || alive.includes(id)) this.#tell(record);
      // X5: a keeper that is out of reach may live, and its programs with it.
      else if (record.isTaken)
        this.#tell(record, 'lost', this.#connection === null && record.run.exclusive ? 'stuck' : 'gone');
      else {
        this.#forget(id);
        this.#options.take({ kind: 'program-unsent', id });
      }
    }
  }

  #run(action: RunProgram): void {
    const { run, undo, withinMs, leaves, awaitsStuck, until = Infinity } = action;
    if (monotonicMs() >= until) return this.#options.take({ kind: 'program-unsent', id: run.id });
    const start = action.command === null ? this.#startOf(run) : undefined;
    const command = action.command ?? start?.undo?.[run.does === 'look' ? 'monitor' : run.does] ?? [];
    const variables = { ...action.environment, ...start?.ocf };
    const ocf =
      run.kind === 'ocf' && Object.fromEntries(Object.entries(variables).filter(([name]) => /^OCF_/.test(name)));
    const record: ProgramRecord = { run: { ...run }, ...(undo && { undo }), ...(ocf && { ocf }), isTaken: false };
    this.#records.set(run.id, record);
    const refusal =
      this.#connection === null ? 'there is no baton-keeper' : (distrust(command[0] ?? '') ?? this.#write(record));
    if (refusal !== null) return this.#tell(record, `refused ${refusal}`, 'gone');
    const environment = cleanEnvironment(variables);
    const limits = [String(Math.ceil(withinMs ?? 0)), `${leaves ? 1 : 0}${awaitsStuck ? 'w' : ''}`];
    this.#connection?.send(['run', run.id, ...limits, ...environment, '--', ...command]);
  }

  /** Returns why it must not run. What could be forgotten is not started; but a full disk keeps nothing from being halted. */
  #write(record: ProgramRecord): string | null {
    try {
      writeRecord(this.#folder, record);
      return null;
    } catch (error) {
      return record.run.does === 'start' ? `its record cannot be written: ${(error as Error).message}` : null;
    }
  }

  #startOf({ package: name, program }: ProgramRun): ProgramRecord | undefined {
    return [...this.#records.values()].find(({ run, undo }) => undo && run.package === name && run.program === program);
  }

  #forget(id: string): void {
    this.#records.delete(id);
    removeRecord(this.#folder, id);
  }

  #hear(line: string): void {
    const [, id = '', report = '', said] = /^(\S+) (said (.*)|.*)$/s.exec(line) ?? [];
    const record = this.#records.get(id);
    if (record === undefined) return;
    const { run } = record;
    if (said !== undefined) {
      run.lastLine = withoutValues(said, secretValues(record.ocf ?? {}), record.saidLast);
      record.saidLast = `${record.saidLast ?? ''}${said}`.slice(-SECRET_LENGTH_MAX);
      // A monitor says the same every few seconds: only its last line is told, and only if it fails.
      if (run.does !== 'monitor' && run.does !== 'look') this.#options.said(run, run.lastLine);
    } else if (report === 'gone' || report === 'stuck' || (run.does === 'start' && report !== 'taken'))
      this.#tell(record, report);
    else takeReport(record, report);
  }

  #tell(record: ProgramRecord, ...reports: string[]): void {
    for (const report of reports) takeReport(record, report);
    this.#options.take({ kind: 'program-changed', run: { ...record.run } });
  }
}

function isWanted(record: ProgramRecord | undefined): boolean {
  return record !== undefined && !record.run.isGone && record.run.endedBy !== 'loss';
}
