/**
 * The base class of the `copy` commands. They copy files in their own process, under the same locks and rules as
 * scheduled copies.
 */

import { Args, Flags } from '@oclif/core';
import { isDeepEqual } from '../base/equality.js';
import type { Control } from '../client/control.js';
import { NotActiveNodeError, runCopyJob, type CopyRunOptions } from '../companion/copy/run.js';
import { copyTasksForNode, type CopyOutcome, type CopyTask } from '../companion/copy/task.js';
import { parseCluster } from '../config/parse.js';
import { unknownNameMessage } from '../config/problem.js';
import { redactArguments } from '../config/redaction/secrets.js';
import { colorizerFor } from '../render/text/colors.js';
import { formatCount } from '../render/text/words.js';
import { BatonCommand, EXIT, CommandFailure } from './command.js';
import { runInterruptible } from './interruption.js';
import { copyOutcomeLines } from './output/copy-text.js';
import { ProgressLine } from './progress-line.js';
import { readTrustedClusterFile } from './trusted-file.js';

export const packageArg = { package: Args.string({ description: 'Name of the package', required: true }) };

export const copySelectionFlags = {
  path: Flags.string({
    description: 'Select only the copy job for this directory or, if several share it, for this included path',
  }),
  to: Flags.string({ description: 'Select only this standby node' }),
};

interface CopySelection {
  config: string;
  'run-dir': string;
  'state-dir': string;
  path?: string | undefined;
  to?: string | undefined;
}

export interface CopyResults {
  copies: (CopyOutcome & { package: string; path: string; include: string[] })[];
}

export abstract class FileReplicationCommand extends BatonCommand {
  /**
   * Runs the selected copy jobs and prints each outcome. The exit code is 1 unless all nodes are up to date (or would
   * be, in a dry run).
   */
  protected async runCopyJobs(
    name: string,
    selection: CopySelection,
    options: Omit<CopyRunOptions, 'task'>,
  ): Promise<CopyResults> {
    if (process.getuid?.() !== 0) {
      throw new CommandFailure('this command must be run as root, because it reads files that belong to other users');
    }
    const copies: CopyResults['copies'] = [];
    const line = new ProgressLine();
    await this.withDaemon(selection['run-dir'], async (control) => {
      const tasks = selectTasks(await activeCopyTasks(control, selection), name, selection);
      await runInterruptible(async (signal) => {
        for (const task of tasks) {
          if (signal.aborted) throw new CommandFailure('the command was canceled');
          const { path, include } = task.job;
          line.show(`${path}: scanning files`);
          const progress = (to: string, changes: number): void =>
            line.show(`${path} to ${to}: ${formatCount(changes)}`);
          const outcomes = await runCopyJob({ ...options, task, progress }, control, signal)
            .catch(rethrowAsFailure)
            .finally(() => line.end());
          for (const outcome of outcomes) {
            copies.push({ package: name, path, include, ...outcome });
            for (const text of copyOutcomeLines(task, outcome, options.does, colorizerFor(process.stdout))) {
              this.log(text);
            }
          }
        }
      });
    });
    if (copies.some(({ result }) => result !== 'done' && result !== 'same')) process.exitCode = EXIT.refused;
    return { copies };
  }
}

function rethrowAsFailure(error: NodeJS.ErrnoException): never {
  if (error instanceof NotActiveNodeError) throw new CommandFailure(error.message);
  throw error.syscall === undefined
    ? error
    : new CommandFailure(`cannot save the results of the copy: ${error.message}`);
}

/**
 * Returns the file replication jobs of the active configuration. batond omits command arguments when it reports its
 * configuration, so the jobs are read from the file on disk and compared with the active ones.
 */
export async function activeCopyTasks(control: Control, selection: CopySelection): Promise<CopyTask[]> {
  const { node } = (await control.status()).status;
  const tasks = copyTasksForNode(
    (await readTrustedClusterFile(selection.config, selection['state-dir'])).cluster,
    node,
    selection['state-dir'],
  );
  const active = copyTasksForNode(parseCluster((await control.clusterFile()).text), node, selection['state-dir']);
  const shown = (all: CopyTask[]): object[] =>
    all.map(({ job, ...rest }) => ({
      ...rest,
      ...job,
      ssh: redactArguments(job.ssh),
      when: job.when && redactArguments(job.when),
    }));
  if (isDeepEqual(shown(tasks), shown(active))) return tasks;
  throw new CommandFailure(
    `the copy jobs in ${selection.config} differ from the active configuration\nReview the differences with "baton file diff", then run: baton apply`,
  );
}

export function selectTasks(
  all: readonly CopyTask[],
  name: string,
  { path, to }: Pick<CopySelection, 'path' | 'to'>,
): CopyTask[] {
  const requireKnown = (what: string, value: string | undefined, known: string[]): void => {
    if (value !== undefined && !known.includes(value)) {
      throw new CommandFailure(unknownNameMessage(what, value, [...new Set(known)]), EXIT.usage);
    }
  };
  const folder = path?.replace(/\/+$/, '');
  const tasks = all.filter((task) => task.package === name);
  const packages = all.map((task) => task.package);
  if (tasks.length === 0) {
    const others = packages.length === 0 ? '' : `. These packages have one: ${[...new Set(packages)].join(', ')}`;
    throw new CommandFailure(`${name} has no copy job on this node${others}`, EXIT.usage);
  }
  const includedBy = ({ job, isPart }: CopyTask): string[] =>
    isPart ? job.include.map((it) => `${job.path}/${it}`) : [job.path];
  const paths = tasks.flatMap((task) => [task.job.path, ...includedBy(task)]);
  requireKnown('path', folder, paths);
  const others = tasks[0]!.targets.map(({ node }) => node);
  if (others.length === 0) throw new CommandFailure(`${name} has no standby node to copy files to`);
  requireKnown('standby node', to, others);
  const named = tasks.filter((task) => folder === undefined || includedBy(task).includes(folder));
  return (named.length > 0 ? named : tasks.filter(({ job }) => job.path === folder)).map((task) => ({
    ...task,
    targets: task.targets.filter(({ node }) => to === undefined || node === to),
  }));
}
