/** Selects the npm packages that go into the Debian and RPM packages, and which of their files to include. */

export interface NpmLockFile {
  /** The packages, keyed by their directory, such as `node_modules/yaml`. */
  packages: Record<string, { version?: string; license?: string; dev?: true; devOptional?: true; optional?: true }>;
}

export interface BundledLibrary {
  folder: string;
  name: string;
  version: string;
  /** The license, as an SPDX expression. */
  license: string;
}

/** This is the only optional npm package that baton uses. The others are extras of Bunyan. */
export const RAW_SOCKET_PATH = 'node_modules/raw-socket';

export function runtimeLibraries({ packages }: NpmLockFile): BundledLibrary[] {
  return Object.entries(packages)
    .filter(
      ([folder, it]) => folder !== '' && !it.dev && !it.devOptional && (!it.optional || folder === RAW_SOCKET_PATH),
    )
    .map(([folder, { version = '', license = '' }]) => ({
      folder,
      name: folder.split('node_modules/').at(-1)!,
      version,
      license,
    }));
}

/**
 * The directories that are not needed at run time. A nested library has its own entry in the lock file. `doc` is not
 * listed, because yaml keeps code there.
 */
const UNUSED_DIRECTORY = /(?:^|\/)(?:node_modules|tests?|examples?|benchmarks?|bin|obj\.target|\.[^/]+)\//;

/** Returns whether Node may load this file at run time. `path` is relative to the library. */
export function isRuntimeFile(path: string): boolean {
  return /\.(?:[cm]?js|json|node)$/.test(path) && !UNUSED_DIRECTORY.test(path) && !/(?:^|\/)\./.test(path);
}
