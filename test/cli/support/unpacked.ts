import { execFileSync } from 'node:child_process';

/** Name within the archive's folder → text, as the system's tar reads it. */
export function unpacked(archive: string): Record<string, string> {
  const tar = (...words: string[]): string => execFileSync('tar', words, { encoding: 'utf8', maxBuffer: 1 << 28 });
  const paths = tar('-tzf', archive).trimEnd().split('\n');
  return Object.fromEntries(paths.map((path) => [path.slice(path.indexOf('/') + 1), tar('-xzOf', archive, path)]));
}
