/**
 * Bundles each thread and process of batond into one file in `dist/bundles`, which `load.cjs` runs. A thread that loads
 * a hundred modules takes longer to start, and keeps unused parts of them in memory. The CLI commands are bundled
 * together, and the code that several of them need goes into shared chunks (`dist/shared`).
 */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { BUNDLES, codeCachePath, scriptOf } from './load.cjs';

/** Maps the name of each bundle to its entry point. */
const ENTRY_POINTS = {
  daemon: 'src/daemon/main.ts',
  reader: 'src/daemon/startup/reader-process.ts',
  engine: 'src/daemon/engine/engine.ts',
  hands: 'drivers/linux/host-network/netlink-worker.ts',
  serial: 'drivers/linux/serial/serial-thread.ts',
  'tie-breaker': 'src/daemon/tie-breaker/main.ts',
  http: 'src/companion/console/http/main.ts',
  'at-once': 'src/cli/fast-path.ts',
};

const isCommand = (path) =>
  /^src\/cli\/(commands|hooks)\//.test(path) || ['src/cli/main.ts', 'src/simulation/what-if/worker.ts'].includes(path);

/** Optional dependencies that Bunyan tries to load and can run without. */
const OMITTED_MODULES = ['dtrace-provider', 'mv', 'moment', 'safe-json-stringify', 'source-map-support'];

/**
 * An esbuild plugin that preserves each module's original `import.meta.url`, which modules use to find files next to
 * them.
 */
const preserveModuleUrls = (root) => ({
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

const omitOptionalModules = {
  name: 'without-these',
  setup(build) {
    const filter = new RegExp(`^(?:${OMITTED_MODULES.join('|')})$`);
    build.onResolve({ filter }, ({ path }) => ({ path, namespace: 'none' }));
    build.onLoad({ filter: /.*/, namespace: 'none' }, ({ path }) => ({ contents: `throw new Error('no ${path}');` }));
  },
};

/** This banner starts each bundle and defines the location of `dist`, under a variable name that no module uses. */
const PROGRAM_BANNER = `'use strict';const batonOutput = require('node:url').pathToFileURL(__dirname);`;

/**
 * This banner defines the location of `dist` for the CLI commands, which are ES modules, and also the globals that
 * bundled CommonJS code needs.
 */
const COMMAND_BANNER = `
import { createRequire as batonRequireFrom } from 'node:module';
import { fileURLToPath as batonPathOf } from 'node:url';
const batonOutput = import.meta.url.slice(0, import.meta.url.lastIndexOf('/dist/') + 6);
const require = batonRequireFrom(import.meta.url);
const __filename = batonPathOf(import.meta.url);
const __dirname = batonPathOf(new URL('.', import.meta.url));
`;

/**
 * Builds the bundles, after all modules have been compiled individually. `sources` lists the module paths relative to
 * `root`.
 */
export async function bundle(esbuild, root, sources) {
  const common = {
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    sourcemap: true,
    // Identifiers are kept so that stack traces stay readable. Comments and whitespace are removed because they slow
    // down each start.
    minifyWhitespace: true,
    minifySyntax: true,
    tsconfig: 'tsconfig.json',
    plugins: [preserveModuleUrls(root), omitOptionalModules],
  };
  for (const folder of [join(root, 'dist/shared'), BUNDLES]) rmSync(folder, { recursive: true, force: true });
  await Promise.all([
    esbuild.build({
      ...common,
      entryPoints: ENTRY_POINTS,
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
      // oclif needs `typescript` only to run commands from their sources, and `raw-socket` has a native addon next to
      // it.
      external: ['typescript', 'raw-socket'],
    }),
  ]);
  precompile();
}

/** Makes this Node's V8 compile every function of each bundle, and stores the code cache next to the bundle. */
export function precompile() {
  for (const name of Object.keys(ENTRY_POINTS)) {
    if (!existsSync(join(BUNDLES, `${name}.js`))) continue;
    setFlagsFromString('--no-lazy');
    const script = scriptOf(name);
    // V8 accepts a code cache only under the flags that were set when the cache was stored.
    setFlagsFromString('--lazy');
    writeFileSync(codeCachePath(name), script.createCachedData());
  }
}
