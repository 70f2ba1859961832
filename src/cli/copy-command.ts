/** Base of the `copy` commands. They do their work themselves, under the same locks and rules as the schedule. */
import { Args, Flags } from '@oclif/core';
import type { Control } from '../client/control.js';
import { parseCluster, readClusterFile } from '../config/parse.js';
import { unknownWord } from '../config/problem.js';
import { NotHolder, runRound, type Round } from '../copy/round.js';
import { tasksOf, type Outcome, type Task } from '../copy/task.js';
import { programOf } from '../daemon/secrets.js';
import { isSame } from '../equality.js';
import { BatonCommand, EXIT, Failure } from './command.js';
import { interruptible } from './interruption.js';
import { outcomeLines } from './output/copy-text.js';
import { paintFor } from './output/paint.js';
import { count } from './output/words.js';
import { ProgressLine } from './progress-line.js';

export const packageArg = { package: Args.string({ description: 'the package', required: true }) };

export const choiceFlags = {
  path: Flags.string({ description: 'only the job with this path' }),
  to: Flags.string({ description: 'only this other node' }),
};

interface Choice {
  config: string;
  'run-dir': string;
  'state-dir': string;
  path?: string | undefined;
  to?: string | undefined;
}

export interface Copies {
  copies: (Outcome & { package: string; path: string })[];
}

export abstract class CopyCommand extends BatonCommand {
  /** Prints each outcome. The exit code is 1 unless all nodes are up to date, or would be. */
  protected async rounds(name: string, choice: Choice, wishes: Omit<Round, 'task'>): Promise<Copies> {
    if (process.getuid?.() !== 0) throw new Failure("copies read all users' files: run this as root");
    const copies: Copies['copies'] = [];
    const line = new ProgressLine();
    await this.withDaemon(choice['run-dir'], async (control) => {
      const tasks = chosen(await tasksInForce(control, choice), name, choice);
      await interruptible(async (signal) => {
        for (const task of tasks) {
          if (signal.aborted) throw new Failure('called off');
          const { path } = task.job;
          line.show(`${path}: looking`);
          const progress = (to: string, changes: number): void => line.show(`${path} to ${to}: ${count(changes)}`);
          const outcomes = await runRound({ ...wishes, task, progress }, control, signal)
            .catch(asFailure)
            .finally(() => line.end());
          for (const outcome of outcomes) {
            copies.push({ package: name, path, ...outcome });
            for (const text of outcomeLines(task, outcome, wishes.does, paintFor(process.stdout))) this.log(text);
          }
        }
      });
    });
    if (copies.some(({ result }) => result !== 'done' && result !== 'same')) process.exitCode = EXIT.refused;
    return { copies };
  }
}

function asFailure(error: NodeJS.ErrnoException): never {
  if (error instanceof NotHolder) throw new Failure(error.message);
  throw error.syscall === undefined ? error : new Failure(`the results cannot be stored: ${error.message}`);
}

/** batond tells the cluster file without the words of commands, so the jobs are read from the disk, and compared with those in force. */
export async function tasksInForce(control: Control, choice: Choice): Promise<Task[]> {
  const { node } = (await control.status()).status;
  const tasks = tasksOf(readClusterFile(choice.config).cluster, node, choice['state-dir']);
  const inForce = tasksOf(parseCluster((await control.clusterFile()).text), node, choice['state-dir']);
  const shown = (all: Task[]): object[] =>
    all.map(({ job, ...rest }) => ({
      ...rest,
      ...job,
      ssh: programOf(job.ssh),
      when: job.when && programOf(job.when),
    }));
  if (isSame(shown(tasks), shown(inForce))) return tasks;
  throw new Failure(
    `the copy jobs of ${choice.config} are not those in force\nsee: baton file diff; then: baton apply`,
  );
}

function chosen(all: readonly Task[], name: string, { path, to }: Choice): Task[] {
  const demand = (what: string, word: string | undefined, known: string[]): void => {
    if (word !== undefined && !known.includes(word))
      throw new Failure(unknownWord(what, word, [...new Set(known)]), EXIT.usage);
  };
  const folder = path?.replace(/\/+$/, '');
  const tasks = all.filter((task) => task.package === name);
  const packages = all.map((task) => task.package);
  demand('package with copy jobs on this node', name, packages);
  const paths = tasks.map(({ job }) => job.path);
  demand('path', folder, paths);
  const others = tasks[0]!.targets.map(({ node }) => node);
  if (others.length === 0) throw new Failure(`${name} has no other node to copy to`);
  demand('other node', to, others);
  return tasks
    .filter(({ job }) => folder === undefined || job.path === folder)
    .map((task) => ({ ...task, targets: task.targets.filter(({ node }) => to === undefined || node === to) }));
}
