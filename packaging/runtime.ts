/** Puts all that runs into the package: baton's compiled files, its libraries, its native parts, and Node. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { compileProber } from '../drivers/namespaces/prober.js';
import { compileLine } from '../drivers/namespaces/serial-line.js';
import { isLoaded, RAW_SOCKET, type Library } from './libraries.js';
import { Refusal } from './refusal.js';
import { runTool } from './tools.js';
import { filesBelow, PROGRAM_MODE, type Tree } from './tree.js';

/** Nothing runs from here: debian/postinst tells why. */
export const HOME = 'usr/lib/baton/unpacked';

/** Of npm's package: what only builds baton, and what is read by people. The lab's C stays, since its digest names its programs. */
const NOT_RUN =
  /^(?:bin\/(?:setup|bundle|declarations)\.mjs|binding\.gyp|drivers\/(?:linux|keeper)\/|build\/.*\/\.|docs\/|src\/|LICENSE)|\.md$/;

/** Returns the paths of the binaries. Throws Refusal. */
export async function addRuntime(tree: Tree, root: string, libraries: readonly Library[]): Promise<string[]> {
  const lab = [await compileProber(), await compileLine()].map((path) => relative(root, path));
  const ofLibraries = libraries.flatMap(({ folder }) =>
    filesBelow(join(root, folder))
      .filter(isLoaded)
      .map((path) => join(folder, path)),
  );
  const paths = [...packedByNpm(root).filter((path) => !NOT_RUN.test(path)), ...lab, ...ofLibraries];
  const isProgram = (path: string): boolean => path.startsWith('build/') && !path.endsWith('.node');
  for (const path of paths) tree.copy(join(root, path), join(HOME, path), isProgram(path) ? PROGRAM_MODE : undefined);
  for (const path of paths.filter((it) => /\.[cm]?js$/.test(it))) dropInterpreter(tree, join(HOME, path));
  tree.copy(process.execPath, join(HOME, 'bin/node'), PROGRAM_MODE);
  const binaries = ['bin/node', ...paths.filter((path) => isProgram(path) || path.endsWith('.node'))].map((path) =>
    tree.at(join(HOME, path)),
  );
  runTool('strip', ['--strip-unneeded', '--remove-section=.comment', ...binaries]);
  demandFit(tree.at(HOME));
  return binaries;
}

/** A first line `#!/usr/bin/env node` asks for a Node that the server does not have. These files are loaded by the package's own. */
function dropInterpreter(tree: Tree, path: string): void {
  const text = tree.read(path).toString();
  if (text.startsWith('#!')) tree.write(path, text.replace(/^#!.*/, ''));
}

/** `files` of package.json is the one list of what baton consists of. */
function packedByNpm(root: string): string[] {
  const listing = runTool('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root });
  const [{ files }] = JSON.parse(listing) as [{ files: { path: string }[] }];
  return files.map(({ path }) => path);
}

/** V8 passes over compiled code of another Node in silence, and a batond that starts without it may miss its lease. */
const FIT = `
const { readdirSync, readFileSync } = require('node:fs');
const { BUNDLES, scriptOf } = require('./bin/load.cjs');
for (const name of readdirSync(BUNDLES).filter((it) => it.endsWith('.js')).map((it) => it.slice(0, -3)))
  if (scriptOf(name, readFileSync(BUNDLES + '/' + name + '.v8')).cachedDataRejected) console.log(name + '.v8');
for (const addon of ['./build/Release/socket.node', './${RAW_SOCKET}'])
  try { require(addon); } catch { console.log(addon); }`;

function demandFit(home: string): void {
  const unfit = runTool(join(home, 'bin/node'), ['-e', FIT], { cwd: home, env: {} }).trim();
  if (unfit !== '')
    throw new Refusal(`not made for this Node: ${unfit.replaceAll('\n', ', ')}; do: npm ci && npm run build`);
}

/** The terms of the Node that runs this. Throws a Refusal if that Node cannot be put into a package. */
export function nodeLicense(): string {
  if ((process.config.variables as Record<string, unknown>)['node_shared'] === true)
    throw new Refusal('this Node keeps most of itself in libraries of the system; build with one from nodejs.org');
  const prefix = dirname(dirname(realpathSync(process.execPath)));
  const places = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE'].map((it) => join(prefix, it));
  const found = places.find((place) => existsSync(place));
  if (found === undefined)
    throw new Refusal(`Node goes into the package with its licence, which is not at ${places.join(' or ')}`);
  return readFileSync(found, 'utf8');
}
