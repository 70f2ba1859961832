/** Lets `baton init` and `baton join` take back their steps if one fails or the user interrupts the command. */

import { existsSync, lstatSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../host/folder.js';
import { CommandFailure, exitCodeForError } from '../command.js';
import { runInterruptible } from '../interruption.js';

interface UndoStep {
  /** What remains if the step fails, such as `batond is still running`. */
  leftover: string;
  undo: () => Promise<void> | void;
}

/** Unlike `existsSync`, this also finds a symbolic link without a target. */
export function isPathTaken(path: string): boolean {
  try {
    lstatSync(path);
    return true;
  } catch {
    return false;
  }
}

export class UndoList {
  readonly #steps: UndoStep[] = [];

  constructor(readonly signal: AbortSignal) {}

  add(leftover: string, undo: UndoStep['undo']): void {
    this.#steps.push({ leftover, undo });
  }

  /** Creates the directory and its missing parents. Throws `CommandFailure`. */
  makeFolder(path: string, mode = 0o755): void {
    if (existsSync(path)) return;
    this.makeFolder(dirname(path));
    try {
      makeFolder(path, mode);
    } catch (error) {
      throw new CommandFailure(`cannot create ${path}: ${(error as Error).message}`);
    }
    // systemd may have removed a directory of its service.
    this.add(`${path} still exists`, () => (existsSync(path) ? rmdirSync(path) : undefined));
  }

  /** Creates a directory for batond. It is emptied again only if it was empty, because others may use it otherwise. */
  makeDaemonFolder(path: string, mode: number): void {
    this.makeFolder(path, mode);
    const entries = (): string[] => readdirSync(path).filter((name) => name !== 'lost+found');
    if (entries().length > 0) return;
    this.add(`${path} is not empty`, () => {
      for (const name of entries()) rmSync(join(path, name), { recursive: true, force: true });
    });
  }

  removeOnUndo(path: string): void {
    this.add(`${path} still exists`, () => rmSync(path, { force: true }));
  }

  /** Undoes the steps, the last one first. Returns a line for each that could not be undone. */
  async undoAll(): Promise<string[]> {
    const leftovers: string[] = [];
    for (const { leftover, undo } of this.#steps.splice(0).reverse()) {
      try {
        await undo();
      } catch (error) {
        leftovers.push(`${leftover}: ${(error as Error).message}`);
      }
    }
    return leftovers;
  }
}

/** Runs `work`. If it fails, its steps are undone, and the error says whether anything remains. */
export function allOrNothing<T>(work: (undo: UndoList) => Promise<T>): Promise<T> {
  return runInterruptible(async (signal) => {
    const undo = new UndoList(signal);
    try {
      return await work(undo);
    } catch (error) {
      const leftovers = await undo.undoAll();
      const exitCode = exitCodeForError(error);
      if (exitCode === null && (error as NodeJS.ErrnoException).errno === undefined) throw error;
      const outcome = leftovers.length === 0 ? ['Nothing was changed.'] : ['Not every step was undone.', ...leftovers];
      // Ctrl-C also ends ssh, whose failure would give the wrong advice.
      const reason = signal.aborted ? 'the command was interrupted' : (error as Error).message;
      throw new CommandFailure([reason, ...outcome].join('\n'), exitCode ?? undefined);
    }
  });
}
