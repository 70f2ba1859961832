import { execFileSync } from 'node:child_process';

/**
 * Reads an archive with the system's tar. Returns the text of each file, keyed by its path within the archive's top
 * folder.
 */
export function readArchiveFiles(archive: string): Record<string, string> {
  const tar = (...words: string[]): string => execFileSync('tar', words, { encoding: 'utf8', maxBuffer: 1 << 28 });
  const paths = tar('-tzf', archive).trimEnd().split('\n');
  return Object.fromEntries(paths.map((path) => [path.slice(path.indexOf('/') + 1), tar('-xzOf', archive, path)]));
}
