/** Loads the native addon, which is built from the C files beside this one. Any number of threads may load it. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** `socket.ts` and `crypto.ts` say what it has. */
export const nativeAddon = load();

/** The package root is two folders above the source, three above what is compiled into dist/. */
function load(): unknown {
  const here = dirname(fileURLToPath(import.meta.url));
  const places = ['../..', '../../..'].map((up) => join(here, up, 'build/Release/socket.node'));
  const path = places.find((place) => existsSync(place));
  if (path === undefined) throw new Error(`the native socket is not built (${places[0]}): run \`npm run build\``);
  try {
    const addon = { exports: {} };
    process.dlopen(addon, path);
    return addon.exports;
  } catch (error) {
    throw new Error(`the native socket does not load (${String(error)}): run \`npm run build\``, { cause: error });
  }
}
