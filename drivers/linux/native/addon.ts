/** Loads the native addon, which is built from the C files in this directory. Any number of threads may load it. */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The native addon's exports. The TypeScript file next to each C file declares their types. */
export const nativeAddon = load();

/**
 * Finds and loads the addon. The package root is three directories above the source file, and four above the compiled
 * file in dist/.
 */
function load(): unknown {
  const here = dirname(fileURLToPath(import.meta.url));
  const candidates = ['../../..', '../../../..'].map((up) => join(here, up, 'build/Release/socket.node'));
  const path = candidates.find((candidate) => existsSync(candidate));
  if (path === undefined) {
    throw new Error(`baton's native module has not been built (${candidates[0]} is missing). Run: npm run build`);
  }
  try {
    const addon = { exports: {} };
    process.dlopen(addon, path);
    return addon.exports;
  } catch (error) {
    throw new Error(`baton's native module cannot be loaded (${String(error)}). Run: npm run build`, { cause: error });
  }
}
