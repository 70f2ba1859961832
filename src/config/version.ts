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
