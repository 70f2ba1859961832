/** Computes the digests under which the release tier stores its results, and from which it derives its seeds. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';

/** A step reads every file of the repository, or every file except the manual. */
export type StepInputs = 'all' | 'code';

const isManual = (path: string): boolean => path.endsWith('.md') || path.startsWith('docs/pictures/');

function digestOf(entries: readonly string[]): string {
  return createHash('sha256').update(entries.join('\0')).digest('hex').slice(0, 12);
}

/** Returns a digest of the names, modes and contents of the files in the last commit, for each kind of inputs. */
export function committedFileDigests(repository: string): Record<StepInputs, string> {
  const options = { cwd: repository, encoding: 'utf8', maxBuffer: 1 << 26 } as const;
  // Each entry is "MODE TYPE OBJECT<tab>PATH".
  const entries = execFileSync('git', ['ls-tree', '-r', '-z', 'HEAD'], options).split('\0');
  const code = entries.filter((entry) => !isManual(entry.slice(entry.indexOf('\t') + 1)));
  return { all: digestOf(entries), code: digestOf(code) };
}
