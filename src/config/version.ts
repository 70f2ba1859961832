import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/**
 * Returns the directory that holds package.json. It is the parent of `src` when tests run from a checkout, and
 * otherwise two levels above `dist/src`.
 */
export function packageRoot(): URL {
  const here = new URL('./', import.meta.url);
  return new URL(here.pathname.endsWith('/dist/src/config/') ? '../../../' : '../../', here);
}

/** Returns the path of the `baton` command, for callers that run it as a separate process. */
export function batonExecutablePath(): string {
  return fileURLToPath(new URL('bin/baton.js', packageRoot()));
}

export function packageVersion(): string {
  return (JSON.parse(readFileSync(new URL('package.json', packageRoot()), 'utf8')) as { version: string }).version;
}

/**
 * Returns the abbreviated commit that baton was built from, followed by `-modified` if the tree had other changes. Returns
 * null if the commit is unknown. bin/commit.mjs writes the file.
 */
export function buildCommit(root: URL = packageRoot()): string | null {
  try {
    const text = readFileSync(new URL('dist/commit.json', root), 'utf8');
    const { commit, modified } = JSON.parse(text) as { commit: string; modified: boolean };
    return `${commit.slice(0, 12)}${modified ? '-modified' : ''}`;
  } catch {
    return null;
  }
}

/** Returns the output of `baton --version`. Scripts depend on the first three words, and on there being only one line. */
export function versionLine(commit: string | null = buildCommit()): string {
  const line = `baton/${packageVersion()} ${process.platform}-${process.arch} node-${process.version}`;
  return commit === null ? line : `${line} commit-${commit}`;
}
