/**
 * Bundles each thread and process of batond into one file of `dist/bundles`, which `load.cjs` runs. A thread that loads a hundred
 * modules takes longer to start, and keeps parts of them in memory that it never uses. The commands are bundled together: what
 * several of them need is in files that they share (`dist/shared`).
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { BUNDLES, scriptOf } from './load.cjs';

/** Name of the bundle → where it begins. */
const PROGRAMS = {
  daemon: 'src/daemon/main.ts',
  reader: 'src/daemon/reader-process.ts',
  engine: 'src/daemon/engine.ts',
  hands: 'drivers/linux/hands-thread.ts',
  serial: 'drivers/linux/serial/serial-thread.ts',
  'at-once': 'src/cli/at-once.ts',
};

const isCommand = (path) => path.startsWith('src/cli/commands/') || path === 'src/cli/main.ts';

/** Bunyan tries these, and goes on without them. */
const WITHOUT = ['dtrace-provider', 'mv', 'moment', 'safe-json-stringify', 'source-map-support'];

/** What came from another file asks where it stands, for a file beside it: that place is kept. */
const ownPlaces = (root) => ({
  name: 'own-places',
  setup(build) {
    build.onLoad({ filter: /\/(?:src|drivers)\/.*\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      const place = relative(root, path).replace(/\.ts$/, '.js');
      const url = `new URL(${JSON.stringify(place)}, batonOutput).href`;
      return { loader: 'ts', contents: text.replaceAll('import.meta.url', url) };
    });
  },
});

const withoutThese = {
  name: 'without-these',
  setup(build) {
    const filter = new RegExp(`^(?:${WITHOUT.join('|')})$`);
    build.onResolve({ filter }, ({ path }) => ({ path, namespace: 'none' }));
    build.onLoad({ filter: /.*/, namespace: 'none' }, ({ path }) => ({ contents: `throw new Error('no ${path}');` }));
  },
};

/** Before all else in each bundle: where `dist` is. No module has a name like this. */
const PROGRAM_BANNER = `'use strict';const batonOutput = require('node:url').pathToFileURL(__dirname);`;

/** The same for the commands, which are ES modules, and what bundled CommonJS asks for. */
const COMMAND_BANNER = `
import { createRequire as batonRequireFrom } from 'node:module';
import { fileURLToPath as batonPathOf } from 'node:url';
const batonOutput = import.meta.url.slice(0, import.meta.url.lastIndexOf('/dist/') + 6);
const require = batonRequireFrom(import.meta.url);
const __filename = batonPathOf(import.meta.url);
const __dirname = batonPathOf(new URL('.', import.meta.url));
`;

/** After all modules were compiled on their own. `sources`: their paths below the root. */
export async function bundle(esbuild, root, sources) {
  const common = {
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    sourcemap: true,
    // Names stay, so that the trace of an error can be read. Comments and blanks cost time at each start.
    minifyWhitespace: true,
    minifySyntax: true,
    tsconfig: 'tsconfig.json',
    plugins: [ownPlaces(root), withoutThese],
  };
  for (const folder of [join(root, 'dist/shared'), BUNDLES]) rmSync(folder, { recursive: true, force: true });
  await Promise.all([
    esbuild.build({
      ...common,
      entryPoints: PROGRAMS,
      outdir: BUNDLES,
      format: 'cjs',
      banner: { js: PROGRAM_BANNER },
      supported: { 'dynamic-import': false },
    }),
    esbuild.build({
      ...common,
      entryPoints: sources.filter(isCommand),
      outdir: 'dist',
      outbase: '.',
      format: 'esm',
      banner: { js: COMMAND_BANNER },
      splitting: true,
      chunkNames: 'shared/[hash]',
      // oclif wants the first only where commands are run from their sources; the second has a native part beside it.
      external: ['typescript', 'raw-socket'],
    }),
  ]);
  precompile();
}

/** Lets the V8 of this Node compile every function of each bundle, and keeps the result beside it. */
export function precompile() {
  for (const name of Object.keys(PROGRAMS)) {
    if (!existsSync(join(BUNDLES, `${name}.js`))) continue;
    setFlagsFromString('--no-lazy');
    const script = scriptOf(name);
    // V8 takes compiled code only under the flags that it was stored with.
    setFlagsFromString('--lazy');
    writeFileSync(join(BUNDLES, `${name}.v8`), script.createCachedData());
  }
}
