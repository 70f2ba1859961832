/** A drill copies first: a standby with old files would serve those, and what it wrote would not fit the holder's. */
import type { Cluster } from '../config/cluster.js';
import { launch } from './launch.js';
import { sentenceOf } from './results.js';
import { messageOf, type Task } from './task.js';

export interface FirstCopy {
  packages: string[];
  from: string;
  to: string;
  dryRun: boolean;
}

/** Null: that node has the files, or would get them. Else why not. */
export type Copier = (copy: FirstCopy, signal: AbortSignal) => Promise<string | null>;

/** `tasks`: those of this node, with the words of their commands. They are asked for only if there is something to copy. */
export function copierOf(
  { packages: all }: Cluster,
  node: string,
  runDir: string,
  tasks: () => Task[] | Promise<Task[]>,
): Copier {
  return async ({ packages, from, to, dryRun }, signal) => {
    if (!all.some(({ name, copy }) => packages.includes(name) && copy?.some(({ does }) => does === 'copy')))
      return null;
    if (from !== node || process.getuid?.() !== 0)
      return `its files have to be copied first, so only root on ${from} can drill it`;
    try {
      for (const whole of await tasks()) {
        if (!packages.includes(whole.package) || whole.job.does !== 'copy') continue;
        const task = { ...whole, targets: whole.targets.filter((it) => it.node === to) };
        const outcomes = await launch({ task, does: dryRun ? 'dry-run' : 'copy', runDir }, signal);
        const bad = outcomes.find(({ result }) => result !== 'done' && result !== 'same');
        if (bad !== undefined) return `its files are not copied: ${sentenceOf(task, bad)}`;
      }
      return null;
    } catch (error) {
      return `its files are not copied: ${messageOf(error)}`;
    }
  };
}
