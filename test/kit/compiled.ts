/** Finds the compiled file of a source, for tests that run it in a process of its own. */

import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';

/** A JavaScript file needs no compilation. A compiled test names its neighbors as if their sources were in `dist`. */
export function compiledPathOf(source: URL): string {
  const path = fileURLToPath(source);
  if (!path.endsWith('.ts')) return path;
  const inRepository = relative(fileURLToPath(packageRoot()), path).replace(/^dist\//, '');
  return fileURLToPath(new URL(`dist/${inRepository.replace(/\.ts$/, '.js')}`, packageRoot()));
}
