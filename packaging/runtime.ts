/**
 * Adds everything that is needed at run time to the package: baton's compiled files, its libraries, its native
 * binaries, and Node.
 */

import { chmodSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { compileLabProgram } from '../drivers/namespaces/lab-program.js';
import { adaptToNode, assertBuiltForNode } from './addons.js';
import { ARM64_STRIP, compileForArm64 } from './arm64.js';
import { embedNode } from './embedded-node.js';
import { isRuntimeFile, type BundledLibrary } from './libraries.js';
import { SYSTEM_NODE, type TargetNode } from './target-node.js';
import { runTool } from './tools.js';
import { listFilesRecursively, EXECUTABLE_MODE, PLAIN_MODE, type PackageTree } from './tree.js';

/**
 * Matches the npm package's build-only files and documentation. The lab's C sources stay, because their digest is part
 * of the compiled programs' names.
 */
const NOT_NEEDED_AT_RUNTIME =
  /^(?:bin\/(?:setup|commit|declarations)\.mjs|binding\.gyp|drivers\/(?:linux|keeper)\/.*\.[ch]$|build\/.*\/\.|docs\/|src\/|LICENSE)|\.md$/;

export interface StagedBinaries {
  /** The paths of all programs, addons and shared libraries in the staging directory. */
  binaries: string[];
  /** The names of the shared libraries that were embedded for Node. */
  sonames: string[];
}

/** Adds the runtime files below `directory`. Throws `PackagingError`. */
export async function addRuntime(
  tree: PackageTree,
  directory: string,
  root: string,
  libraries: readonly BundledLibrary[],
  node: TargetNode,
  scratch: string,
): Promise<StagedBinaries> {
  const lab = [await compileLabProgram('prober'), await compileLabProgram('line')].map((path) => relative(root, path));
  const ofLibraries = libraries.flatMap(({ folder }) =>
    listFilesRecursively(join(root, folder))
      .filter(isRuntimeFile)
      .map((path) => join(folder, path)),
  );
  const paths = [...packedByNpm(root).filter((path) => !NOT_NEEDED_AT_RUNTIME.test(path)), ...lab, ...ofLibraries];
  const isProgram = (path: string): boolean => path.startsWith('build/') && !path.endsWith('.node');
  for (const path of paths) {
    tree.copy(join(root, path), join(directory, path), isProgram(path) ? EXECUTABLE_MODE : undefined);
  }
  for (const path of paths.filter((it) => /\.[cm]?js$/.test(it))) removeShebang(tree, join(directory, path));
  const home = tree.resolve(directory);
  const ofNode = node.isEmbedded ? embedNode(tree, directory, node) : [];
  if (!node.isEmbedded) tree.link(SYSTEM_NODE, join(directory, 'bin/node'));
  if (node.isCrossBuild) compileForArm64(root, home, node);
  else adaptToNode(root, home, node, scratch);
  const own = paths.filter((path) => isProgram(path) || path.endsWith('.node')).map((path) => join(home, path));
  runTool(node.isCrossBuild ? ARM64_STRIP : 'strip', ['--strip-unneeded', '--remove-section=.comment', ...own]);
  for (const path of own.filter((it) => it.endsWith('.node'))) chmodSync(path, PLAIN_MODE);
  if (!node.isCrossBuild) assertBuiltForNode(home);
  // Only the Node that will run baton can write its code cache. In these cases, the installation script does that.
  if (!node.isEmbedded || node.isCrossBuild) {
    for (const path of paths.filter((it) => it.endsWith('.v8'))) rmSync(join(home, path));
  }
  const binaries = [...own, ...ofNode, ...(node.isEmbedded ? [join(home, 'bin/node')] : [])];
  return { binaries, sonames: ofNode.map((path) => basename(path)) };
}

/**
 * Removes a `#!/usr/bin/env node` line, which would require a system Node. The package's `bin/node` loads these
 * files.
 */
function removeShebang(tree: PackageTree, path: string): void {
  const text = tree.read(path).toString();
  if (text.startsWith('#!')) tree.write(path, text.replace(/^#!.*/, ''));
}

/** Lists the files that npm would pack, because `files` in package.json is the single list of what baton consists of. */
function packedByNpm(root: string): string[] {
  const listing = runTool('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root });
  // npm 12 prints an object with the package's name as its key, and earlier versions print an array.
  const [{ files }] = Object.values(JSON.parse(listing) as object) as [{ files: { path: string }[] }];
  return files.map(({ path }) => path);
}
