/** Limits the number of packages, nodes and networks. */
import type { Cluster } from '../cluster.js';
import type { ConfigFinding } from '../problem.js';

export const PACKAGES_MAX = 500;

/** batond reads more packages than are supported, so that an upgrade does not stop a cluster that already has them. */
const SECTIONS = [
  { key: 'packages', what: 'packages', limit: PACKAGES_MAX, readable: 2 * PACKAGES_MAX },
  { key: 'nodes', what: 'nodes', limit: 500, readable: 500 },
  { key: 'nets', what: 'networks', limit: 500, readable: 500 },
] as const;

function tooMany({ key, what, limit }: (typeof SECTIONS)[number], count: number): ConfigFinding {
  return {
    path: [key],
    atKey: true,
    text: `the file has ${count} ${what}, and the limit is ${limit}; divide them among several clusters`,
  };
}

/** Checks the parsed YAML before the schema and the other rules spend time on it. */
export function findOversizedSections(file: object): ConfigFinding[] {
  return SECTIONS.flatMap((section) => {
    const entries = (file as Record<string, unknown>)[section.key];
    const count = typeof entries === 'object' && entries !== null ? Object.keys(entries).length : 0;
    return count > section.readable ? [tooMany(section, count)] : [];
  });
}

export function checkPackageCount({ packages }: Cluster): ConfigFinding[] {
  return packages.length > PACKAGES_MAX ? [{ ...tooMany(SECTIONS[0], packages.length), failsCheck: true }] : [];
}
