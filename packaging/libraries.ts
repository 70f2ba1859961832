/** Which npm packages go into the Debian package, and which of their files. */

export interface Lock {
  /** By their folder, such as `node_modules/yaml`. */
  packages: Record<string, { version?: string; license?: string; dev?: true; devOptional?: true; optional?: true }>;
}

export interface Library {
  folder: string;
  name: string;
  version: string;
  /** As an SPDX expression. */
  license: string;
}

/** Of the optional packages baton uses this one alone. The others are extras of Bunyan. */
export const RAW_SOCKET = 'node_modules/raw-socket';

export function librariesOf({ packages }: Lock): Library[] {
  return Object.entries(packages)
    .filter(([folder, it]) => folder !== '' && !it.dev && !it.devOptional && (!it.optional || folder === RAW_SOCKET))
    .map(([folder, { version = '', license = '' }]) => ({
      folder,
      name: folder.split('node_modules/').at(-1)!,
      version,
      license,
    }));
}

/** A library within another has an entry of its own in the lock file. `doc` is not among these, since yaml has code there. */
const IDLE_FOLDER = /(?:^|\/)(?:node_modules|tests?|examples?|benchmarks?|bin|obj\.target|\.[^/]+)\//;

/** Can Node load it when baton runs? `path`: within the library. */
export function isLoaded(path: string): boolean {
  return /\.(?:[cm]?js|json|node)$/.test(path) && !IDLE_FOLDER.test(path) && !/(?:^|\/)\./.test(path);
}
