/** Finds moto, an imitation of the AWS API, or installs it from conda-forge. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns the path of `moto_server`. */
export function findMoto(): string {
  const prefix = join(homedir(), '.cache/baton/moto');
  const path = join(prefix, 'bin/moto_server');
  if (existsSync(path)) return path;
  const args = ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', 'moto', 'flask', 'flask-cors'];
  const { error, stderr } = spawnSync('micromamba', args, { encoding: 'utf8', timeout: 300_000 });
  if (existsSync(path)) return path;
  const isMissing = (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
  const cause = isMissing ? 'micromamba is not in PATH' : (error?.message ?? stderr.trim().split('\n').at(-1));
  throw new Error(`moto cannot be installed: ${cause}`);
}
