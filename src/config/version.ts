import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Folder that holds package.json: the parent of `src` in a checkout run by a test, two up from `dist/src` otherwise. */
export function packageRoot(): URL {
  const here = new URL('./', import.meta.url);
  return new URL(here.pathname.endsWith('/dist/src/') ? '../../' : '../', here);
}

/** The file of the `baton` command, for those who run it in a process of its own. */
export function batonProgram(): string {
  return fileURLToPath(new URL('bin/baton.js', packageRoot()));
}

export function packageVersion(): string {
  return (JSON.parse(readFileSync(new URL('package.json', packageRoot()), 'utf8')) as { version: string }).version;
}
