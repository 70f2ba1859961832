/** Copies the files of the packages that an operator's command is about to move, or warns that they would stay behind. */

import { resolve } from 'node:path';
import type { Control } from '../client/control.js';
import { copyPackagesToNode } from '../companion/copy/before-move.js';
import type { MovedFiles } from '../core/request.js';
import { describeFilesLeftBehind } from '../render/wording/moved-files.js';
import { CommandFailure } from './command.js';
import { runInterruptible } from './interruption.js';
import { ProgressLine } from './progress-line.js';
import { printLines } from './terminal.js';

export interface CopyBeforeMoveFlags {
  config: string;
  'run-dir': string;
  'state-dir': string;
  force?: boolean | undefined;
}

export interface CopyPlan {
  copies: MovedFiles[];
  /** The warnings about the files that this command will not copy. */
  warnings: string[];
}

/** Only root on the active node can copy. A forced move must not wait, because it may be urgent. */
export async function planCopies(
  control: Control,
  moved: readonly MovedFiles[],
  { force }: CopyBeforeMoveFlags,
): Promise<CopyPlan> {
  const mayCopy = moved.length > 0 && !force && process.getuid?.() === 0;
  const self = mayCopy ? (await control.status()).status.node : null;
  return {
    copies: moved.filter(({ from }) => from === self),
    warnings: moved.filter(({ from }) => from !== self).map((files) => describeFilesLeftBehind(files)),
  };
}

/** Returns a warning for each copy that failed. Throws `CommandFailure` if the user interrupts one. */
export async function runCopies(
  control: Control,
  copies: readonly MovedFiles[],
  flags: CopyBeforeMoveFlags,
): Promise<string[]> {
  const warnings: string[] = [];
  const line = new ProgressLine();
  for (const files of copies) {
    // Most commands copy nothing, and need not load the configuration's parser.
    const { activeCopyTasks } = await import('./copy-command.js');
    // The operator may be moving away from damaged files, and the standby may have the only good ones.
    const order = { packages: [files.package], to: files.to, dryRun: false, keepsReplaced: true };
    line.show(`Copying the files of ${files.package} to ${files.to}`);
    const { failure, updates } = await runInterruptible(async (signal) => {
      const report = await copyPackagesToNode(
        () => activeCopyTasks(control, flags),
        order,
        resolve(flags['run-dir']),
        signal,
      );
      if (signal.aborted) throw new CommandFailure('the command was canceled, and no package was moved');
      return report;
    }).finally(() => line.end());
    printLines('stderr', updates);
    if (failure !== null) warnings.push(describeFilesLeftBehind(files, failure));
  }
  return warnings;
}
