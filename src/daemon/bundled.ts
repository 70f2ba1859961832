/** Starts a thread or process of batond from its bundle (`bin/bundle.mjs` makes them, `bin/load.cjs` runs them). */
import { fileURLToPath } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { packageRoot } from '../version.js';

/** Takes the name of a bundle as its argument. */
export const LOADER = fileURLToPath(new URL('bin/load.cjs', packageRoot()));

export function bundlePath(name: string): string {
  return fileURLToPath(new URL(`dist/bundles/${name}.js`, packageRoot()));
}

export function startThread(name: string, options: WorkerOptions): Worker {
  return new Worker(LOADER, { ...options, name, argv: [name] });
}
