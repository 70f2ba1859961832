/**
 * Adds everything that is needed at run time to the package: baton's compiled files, its libraries, its native
 * binaries, and Node.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { compileProber } from '../drivers/namespaces/prober.js';
import { compileSerialEmulator } from '../drivers/namespaces/serial-line.js';
import { isRuntimeFile, RAW_SOCKET_PATH, type BundledLibrary } from './libraries.js';
import { PackagingError } from './packaging-error.js';
import { runTool } from './tools.js';
import { listFilesRecursively, EXECUTABLE_MODE, type PackageTree } from './tree.js';

/** The directory into which dpkg unpacks baton. baton runs from a copy of it, as debian/postinst explains. */
export const UNPACKED_DIRECTORY = 'usr/lib/baton/unpacked';

/**
 * Matches the npm package's build-only files and documentation. The lab's C sources stay, because their digest is part
 * of the compiled programs' names.
 */
const NOT_NEEDED_AT_RUNTIME =
  /^(?:bin\/(?:setup|bundle|declarations)\.mjs|binding\.gyp|drivers\/(?:linux|keeper)\/.*\.[ch]$|build\/.*\/\.|docs\/|src\/|LICENSE)|\.md$/;

/** Adds the runtime files and returns the paths of the binaries. Throws `PackagingError`. */
export async function addRuntime(
  tree: PackageTree,
  root: string,
  libraries: readonly BundledLibrary[],
): Promise<string[]> {
  const lab = [await compileProber(), await compileSerialEmulator()].map((path) => relative(root, path));
  const ofLibraries = libraries.flatMap(({ folder }) =>
    listFilesRecursively(join(root, folder))
      .filter(isRuntimeFile)
      .map((path) => join(folder, path)),
  );
  const paths = [...packedByNpm(root).filter((path) => !NOT_NEEDED_AT_RUNTIME.test(path)), ...lab, ...ofLibraries];
  const isProgram = (path: string): boolean => path.startsWith('build/') && !path.endsWith('.node');
  for (const path of paths)
    tree.copy(join(root, path), join(UNPACKED_DIRECTORY, path), isProgram(path) ? EXECUTABLE_MODE : undefined);
  for (const path of paths.filter((it) => /\.[cm]?js$/.test(it))) removeShebang(tree, join(UNPACKED_DIRECTORY, path));
  tree.copy(process.execPath, join(UNPACKED_DIRECTORY, 'bin/node'), EXECUTABLE_MODE);
  const binaries = ['bin/node', ...paths.filter((path) => isProgram(path) || path.endsWith('.node'))].map((path) =>
    tree.resolve(join(UNPACKED_DIRECTORY, path)),
  );
  runTool('strip', ['--strip-unneeded', '--remove-section=.comment', ...binaries]);
  assertBuiltForThisNode(tree.resolve(UNPACKED_DIRECTORY));
  return binaries;
}

/**
 * Removes a `#!/usr/bin/env node` line, which would require a system Node. The package's bundled Node loads these
 * files.
 */
function removeShebang(tree: PackageTree, path: string): void {
  const text = tree.read(path).toString();
  if (text.startsWith('#!')) tree.write(path, text.replace(/^#!.*/, ''));
}

/** Lists the files that npm would pack, because `files` in package.json is the single list of what baton consists of. */
function packedByNpm(root: string): string[] {
  const listing = runTool('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root });
  const [{ files }] = JSON.parse(listing) as [{ files: { path: string }[] }];
  return files.map(({ path }) => path);
}

/**
 * This script lists the files that were built for another Node. V8 silently ignores such a code cache, and without it
 * batond may start too slowly to keep its lease.
 */
const COMPATIBILITY_CHECK = `
const { readdirSync, readFileSync } = require('node:fs');
const { BUNDLES, scriptOf } = require('./bin/load.cjs');
for (const name of readdirSync(BUNDLES).filter((it) => it.endsWith('.js')).map((it) => it.slice(0, -3)))
  if (scriptOf(name, readFileSync(BUNDLES + '/' + name + '.v8')).cachedDataRejected) console.log(name + '.v8');
for (const addon of ['./build/Release/socket.node', './${RAW_SOCKET_PATH}'])
  try { require(addon); } catch { console.log(addon); }`;

function assertBuiltForThisNode(home: string): void {
  const incompatible = runTool(join(home, 'bin/node'), ['-e', COMPATIBILITY_CHECK], { cwd: home, env: {} }).trim();
  if (incompatible !== '')
    throw new PackagingError(
      `these files were built for a different version of Node: ${incompatible.replaceAll('\n', ', ')}. Run: npm ci && npm run build`,
    );
}

/** Returns the license text of the running Node. Throws a `PackagingError` if this Node cannot be bundled. */
export function nodeLicense(): string {
  if ((process.config.variables as Record<string, unknown>)['node_shared'] === true)
    throw new PackagingError(
      'this Node binary depends on shared system libraries and cannot be bundled. Build with a Node binary from nodejs.org.',
    );
  const prefix = dirname(dirname(realpathSync(process.execPath)));
  const places = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE'].map((it) => join(prefix, it));
  const found = places.find((place) => existsSync(place));
  if (found === undefined)
    throw new PackagingError(
      `the package must include the license of Node, which was not found at ${places.join(' or ')}`,
    );
  return readFileSync(found, 'utf8');
}
