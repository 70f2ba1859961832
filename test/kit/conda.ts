/** Installs programs from conda-forge into the tests' cache. */

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

export function condaProgramDirectory(name: string): string {
  return join(homedir(), '.cache/baton', name, 'bin');
}

/** Returns the `bin` directory of the environment `name`, which is created from `packages` unless it has `program`. */
export function findCondaPrograms(name: string, program: string, packages: readonly string[]): string {
  const bin = condaProgramDirectory(name);
  if (existsSync(join(bin, program))) return bin;
  const args = ['create', '-y', '-q', '-p', dirname(bin), '-c', 'conda-forge', ...packages];
  const { error, stderr } = spawnSync('micromamba', args, { encoding: 'utf8', timeout: 300_000 });
  if (existsSync(join(bin, program))) return bin;
  const isMissing = (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
  const cause = isMissing ? 'micromamba is not in PATH' : (error?.message ?? stderr.trim().split('\n').at(-1));
  throw new Error(`${name} cannot be installed: ${cause}`);
}
