/**
 * Records the commit of the build in `dist/commit.json`, which `buildCommit` in src/config/version.ts reads at run time.
 * No compiled file contains the commit, so a new commit needs no recompilation.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** `git archive` replaces this text with the commit. npm installs from such an archive if the git host offers one. */
const ARCHIVED_COMMIT = '$Format:%H$';
/** An untracked file changes the build only if it is in one of these folders. */
const SHIPPED_FOLDERS = ['bin', 'docs', 'drivers', 'packaging', 'scenarios', 'src'];

/** Returns whether `root` is the temporary clone that npm builds when it installs from git. */
export const isNpmClone = (root) => /\/_cacache\/tmp\/git-clone/.test(root);

/** Returns null if the commit is unknown. */
function findCommit(root) {
  if (/^[\da-f]+$/.test(ARCHIVED_COMMIT)) return { commit: ARCHIVED_COMMIT, modified: false };
  // Otherwise, git would describe any other repository that contains this tree.
  if (!existsSync(join(root, '.git'))) return null;
  const git = (...args) => {
    const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], { cwd: root, encoding: 'utf8' });
    return status === 0 ? stdout.trim() : null;
  };
  const commit = git('rev-parse', '--verify', 'HEAD');
  if (commit === null) return null;
  const changed = git('status', '--porcelain', '--untracked-files=no');
  const added = git('ls-files', '--others', '--exclude-standard', '--', ...SHIPPED_FOLDERS);
  // npm may rewrite the lock file in its own clone.
  return { commit, modified: !isNpmClone(root) && (changed !== '' || added !== '') };
}

/** If the commit is unknown, an earlier record stays valid until something is rebuilt. */
export function recordCommit(root, wasRebuilt) {
  const file = join(root, 'dist/commit.json');
  const found = findCommit(root);
  if (found === null) {
    if (wasRebuilt) rmSync(file, { force: true });
    return;
  }
  const text = `${JSON.stringify({ format: 1, ...found })}\n`;
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return;
  try {
    writeFileSync(file, text);
  } catch (error) {
    // A user who cannot write to the tree can still run an up-to-date build.
    if (wasRebuilt) throw error;
  }
}
