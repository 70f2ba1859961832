/**
 * Copies a Node.js into the package. A build from nodejs.org is a single file. A build from conda-forge also needs
 * shared libraries from its environment, which it finds in `../lib`.
 */

import { existsSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { arm64OpenSslVersion } from './arm64-node.js';
import type { BundledComponent } from './copyright.js';
import { PackagingError } from './packaging-error.js';
import type { TargetNode } from './target-node.js';
import { runTool } from './tools.js';
import { EXECUTABLE_MODE, listFilesRecursively, type PackageTree } from './tree.js';

const SYSTEM_LIBRARY = /^(?:\/usr)?\/lib(?:64)?\/(?!baton\/)/;

interface SharedLibrary {
  soname: string;
  /** The real path, or null if the dynamic linker does not find the library. */
  path: string | null;
}

/** Lists the shared libraries that a program loads from outside the system's directories. */
function privateLibraries(program: string): SharedLibrary[] {
  const listing = runTool('ldd', [program], { env: { PATH: process.env['PATH'] } });
  return [...listing.matchAll(/^\s*(\S+) => (?:not found|(.+) \(0x)/gm)]
    .map(([, soname, path]) => ({ soname: soname!, path: path === undefined ? null : realpathSync(path) }))
    .filter(({ path }) => path === null || !SYSTEM_LIBRARY.test(path));
}

/**
 * conda writes the path of its environment into libcrypto, which reads its configuration and certificates from `ssl`
 * below that path. On a server, any user might be able to create that directory, so the path is replaced with /etc.
 * Slashes pad it to the same length.
 */
export function withoutPrefix(library: Buffer, prefix: string): Buffer {
  const [old, padded] = [Buffer.from(`${prefix}/`), Buffer.from('/etc/'.padEnd(Buffer.byteLength(prefix) + 1, '/'))];
  if (padded.length > old.length) {
    throw new PackagingError(`the path ${prefix} is too short. Install Node.js in another directory.`);
  }
  const copy = Buffer.from(library);
  for (let at = copy.indexOf(old); at >= 0; at = copy.indexOf(old, at + old.length)) padded.copy(copy, at);
  return copy;
}

/**
 * Removes a binary's symbols. conda has edited some binaries in a way that strip damages, so the result is used only if
 * it has the same program headers, which describe everything that is loaded.
 */
function stripIfHarmless(path: string): void {
  const stripped = `${path}.stripped`;
  const segmentsOf = (file: string): string => runTool('readelf', ['--program-headers', '--wide', file]);
  runTool('strip', ['--strip-unneeded', '--remove-section=.comment', '-o', stripped, path]);
  if (segmentsOf(stripped) === segmentsOf(path)) writeFileSync(path, readFileSync(stripped));
  rmSync(stripped);
}

/** Adds `bin/node` and its private libraries below `home`, and returns the libraries' paths in the staging directory. */
export function embedNode(tree: PackageTree, home: string, node: TargetNode): string[] {
  const program = join(home, 'bin/node');
  tree.copy(node.executable, program, EXECUTABLE_MODE);
  // Such a Node has no private libraries, and the build machine's tools cannot examine it.
  if (node.isCrossBuild) return [];
  const added = privateLibraries(node.executable).flatMap(({ soname, path }) => {
    if (path === null) return [];
    tree.write(join(home, 'lib', soname), withoutPrefix(readFileSync(path), node.prefix));
    return [tree.resolve(join(home, 'lib', soname))];
  });
  for (const path of [tree.resolve(program), ...added]) stripIfHarmless(path);
  const inside = `${realpathSync(tree.folder)}/`;
  const outside = privateLibraries(tree.resolve(program)).filter(({ path }) => !path?.startsWith(inside));
  if (outside.length > 0) {
    throw new PackagingError(
      `${node.executable} cannot be embedded, because a copy of it does not find ${outside.map(({ soname }) => soname).join(', ')} in ../lib. Use a Node.js from nodejs.org or conda-forge.`,
    );
  }
  return added;
}

interface CondaRecord {
  name: string;
  version: string;
  license: string;
  files: string[];
  extracted_package_dir?: string;
}

/** Returns the licenses of the conda packages that provide Node and its libraries. conda keeps the texts in its cache. */
function condaLicenses(node: TargetNode): BundledComponent[] {
  const paths = [node.executable, ...privateLibraries(node.executable).flatMap(({ path }) => path ?? [])];
  const used = paths.map((path) => relative(node.prefix, path));
  const folder = join(node.prefix, 'conda-meta');
  return readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .sort()
    .map((name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as CondaRecord)
    .filter(({ files }) => files.some((file) => used.includes(file)))
    .map(({ name, version, license, files, extracted_package_dir: cache }) => {
      if (cache === undefined || !existsSync(cache)) {
        throw new PackagingError(
          `the license of ${name} is no longer in conda's package cache. Create the environment ${node.prefix} again.`,
        );
      }
      const cached = join(cache, 'info/licenses');
      const texts = [
        ...(existsSync(cached) ? listFilesRecursively(cached).map((file) => join(cached, file)) : []),
        ...files.filter((file) => file.startsWith('share/licenses/')).map((file) => join(node.prefix, file)),
      ].map((file) => readFileSync(file, 'utf8'));
      return {
        name,
        version,
        license,
        purl: `pkg:conda/${name}@${version}`,
        title: `${name} ${version} (${license})`,
        terms: [`License: ${license}`, ...texts].join('\n\n'),
      };
    });
}

/** Returns the version of the OpenSSL that is linked into the binary, or null if it is a shared library. */
function builtInOpenSslVersion(node: TargetNode): string | null {
  if (node.isCrossBuild) return arm64OpenSslVersion(node);
  const question = 'JSON.stringify([process.versions.openssl, process.config.variables.node_shared_openssl])';
  const [build, isShared] = JSON.parse(runTool(node.executable, ['-p', question])) as [string, boolean];
  // Some builds add a suffix, as in 3.0.15+quic, which no advisory names.
  return isShared ? null : build.split('+')[0]!;
}

function builtInOpenSsl(node: TargetNode): BundledComponent[] {
  const version = builtInOpenSslVersion(node);
  if (version === null) return [];
  return [
    {
      name: 'openssl',
      version,
      license: 'Apache-2.0',
      purl: `pkg:generic/openssl@${version}`,
      title: `OpenSSL ${version} (Apache-2.0)`,
      terms: 'OpenSSL is a part of the Node.js binary. The license of Node.js includes its terms.',
    },
  ];
}

const isFromConda = ({ prefix }: TargetNode): boolean => existsSync(join(prefix, 'conda-meta'));

const licensePlaces = ({ prefix }: TargetNode): string[] =>
  ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE'].map((place) => join(prefix, place));

export function hasLicense(node: TargetNode): boolean {
  return isFromConda(node) || licensePlaces(node).some((place) => existsSync(place));
}

/** Returns the license texts for everything that `embedNode` adds. Throws a `PackagingError` if one is missing. */
export function nodeLicenses(node: TargetNode): BundledComponent[] {
  if (isFromConda(node)) return condaLicenses(node);
  const places = licensePlaces(node);
  const found = places.find((place) => existsSync(place));
  if (found === undefined) {
    throw new PackagingError(
      `the package must include the license of Node, which was not found at ${places.join(' or ')}`,
    );
  }
  return [
    {
      name: 'node',
      version: node.version,
      license: 'MIT',
      purl: `pkg:generic/node@${node.version}`,
      title: `Node.js ${node.version}`,
      terms: readFileSync(found, 'utf8'),
    },
    ...builtInOpenSsl(node),
  ];
}
