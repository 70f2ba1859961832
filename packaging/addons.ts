/** Makes the staged native addons and V8 code cache match the Node that will run them, without changing the checkout. */

import { copyFileSync, cpSync, existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { compilerFlags } from '../drivers/namespaces/lab-program.js';
import { RAW_SOCKET_PATH } from './libraries.js';
import { PackagingError } from './packaging-error.js';
import type { TargetNode } from './target-node.js';
import { runTool } from './tools.js';

const RAW_ADDON = 'build/Release/raw.node';
/** scripts/copies.sh runs the same code on a server whose Node is not part of the package. */
const WRITE_CODE_CACHE = `import('./bin/bundle.mjs').then(({ precompile }) => precompile())`;

/**
 * This script lists the files that do not work with the Node that runs it. V8 silently ignores such a code cache, and
 * without it batond may start too slowly to keep its lease.
 */
const COMPATIBILITY_CHECK = `
const { readdirSync, readFileSync } = require('node:fs');
const { BUNDLES, codeCachePath, scriptOf } = require('./bin/load.cjs');
for (const name of readdirSync(BUNDLES).filter((it) => it.endsWith('.js')).map((it) => it.slice(0, -3)))
  if (scriptOf(name, readFileSync(codeCachePath(name))).cachedDataRejected) console.log(codeCachePath(name));
for (const addon of ['./build/Release/socket.node', './${RAW_SOCKET_PATH}'])
  try { require(addon); } catch (error) { console.log(addon + ': ' + error.message); }`;

/** Returns the node-gyp that comes with npm, preferring the target's because it knows that version's compiler flags. */
function nodeGyp({ prefix }: TargetNode): string {
  const npm = realpathSync(runTool('sh', ['-c', 'command -v npm']).trim());
  // Debian installs node-gyp next to npm instead of inside it.
  const homes = [
    join(prefix, 'lib/node_modules/npm/node_modules'),
    join(npm, '../../node_modules'),
    join(npm, '../../..'),
  ];
  const found = homes.map((home) => join(home, 'node-gyp/bin/node-gyp.js')).find((it) => existsSync(it));
  if (found === undefined) throw new PackagingError(`node-gyp was not found in ${homes.join(' or ')}`);
  return found;
}

/**
 * npm builds raw-socket without hardening flags. It also uses V8's own API, which changes with each major version of
 * Node, whereas baton's addon uses the stable Node-API.
 */
function rebuildRawSocket(root: string, home: string, node: TargetNode, scratch: string): void {
  if (!existsSync(join(node.prefix, 'include/node/node.h'))) {
    throw new PackagingError(
      `the headers of Node.js ${node.version} are missing from ${node.prefix}/include/node. Name a complete installation with --node.`,
    );
  }
  console.error(`Compiling raw-socket for Node.js ${node.version} ...`);
  for (const library of [RAW_SOCKET_PATH, 'node_modules/nan']) {
    cpSync(join(root, library), join(scratch, library), { recursive: true });
  }
  const PATH = [dirname(node.executable), process.env['PATH']].join(delimiter);
  // A Node that uses shared libraries has their headers next to its own directory.
  const includes = node.prefix === '/usr' ? {} : { CPLUS_INCLUDE_PATH: join(node.prefix, 'include') };
  const { cflags, ldflags } = compilerFlags();
  const flags = { CXXFLAGS: cflags.join(' '), LDFLAGS: ldflags.join(' ') };
  const env = { ...process.env, ...includes, ...flags, PATH, npm_config_nodedir: node.prefix };
  runTool(node.executable, [nodeGyp(node), 'rebuild', '--silent'], { cwd: join(scratch, RAW_SOCKET_PATH), env });
  copyFileSync(join(scratch, RAW_SOCKET_PATH, RAW_ADDON), join(home, RAW_SOCKET_PATH, RAW_ADDON));
}

/** `home` is the staged directory that contains `bin/node`. Throws `PackagingError`. */
export function adaptToNode(root: string, home: string, node: TargetNode, scratch: string): void {
  const [program, options] = [join(home, 'bin/node'), { cwd: home, env: {} }];
  rebuildRawSocket(root, home, node, scratch);
  runTool(program, ['-e', WRITE_CODE_CACHE], options);
}

export function assertBuiltForNode(home: string): void {
  const incompatible = runTool(join(home, 'bin/node'), ['-e', COMPATIBILITY_CHECK], { cwd: home, env: {} }).trim();
  if (incompatible !== '') {
    throw new PackagingError(
      `these files do not work with the package's Node.js:\n${incompatible}\nPut that Node.js first in PATH, and run: npm ci && npm run build`,
    );
  }
}
