/** Limits the number of packages, nodes and networks, and warns about a cluster that is larger than the tested ones. */

import type { Cluster } from '../../base/cluster.js';
import type { ConfigFinding, ConfigKeyPath } from '../problem.js';

export const PACKAGES_MAX = 500;

/** batond reads more packages than `baton check` accepts, so that an upgrade does not stop a cluster that already has them. */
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

/** Real daemons have run with these sizes. docs/reference/limits.md#cluster-size says in which test. */
const SUPPORTED = { nodes: 8, monitorNodes: 24, packages: 50, addresses: 500, nets: 25, nics: 100 };

function warnAbove(supported: number, count: number, what: string, path: ConfigKeyPath): ConfigFinding[] {
  const text = `${count} ${what} are more than the ${supported} that baton supports; it accepts them, but test this cluster under load before you rely on it`;
  return count > supported ? [{ path, atKey: true, text }] : [];
}

export function warnUnsupportedSizes({ nodes, nets, packages }: Cluster): ConfigFinding[] {
  const addresses = packages.flatMap(({ resources }) => resources.filter(({ kind }) => kind === 'address'));
  return [
    ...warnAbove(packages.length > 0 ? SUPPORTED.nodes : SUPPORTED.monitorNodes, nodes.length, 'nodes', ['nodes']),
    // `checkPackageCount` reports a number beyond the limit.
    ...(packages.length > PACKAGES_MAX ? [] : warnAbove(SUPPORTED.packages, packages.length, 'packages', ['packages'])),
    ...warnAbove(SUPPORTED.addresses, addresses.length, 'virtual IPs', ['packages']),
    ...warnAbove(SUPPORTED.nets, nets.length, 'networks', ['nets']),
    ...nodes.flatMap((node) => {
      const nics = new Set(node.nets.flatMap(({ primary, standby }) => [primary, ...standby]));
      return warnAbove(SUPPORTED.nics, nics.size, 'interfaces on one node', ['nodes', node.name]);
    }),
  ];
}
