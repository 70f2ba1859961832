/**
 * Checks that the DNS names of virtual IPs resolve to those addresses, because clients rely on DNS and not on
 * the configuration file.
 */

import { lookup } from 'node:dns/promises';
import type { Cluster } from '../../base/cluster.js';
import type { HostFinding } from '../finding.js';

export type DnsNameFinding = HostFinding<'warning'>;

/** Returns all addresses of a name as this host resolves it, including its hosts file. Rejects with an `ErrnoException`. */
export type DnsLookup = (name: string) => Promise<readonly string[]>;

export const lookUp: DnsLookup = async (name) => (await lookup(name, { all: true })).map(({ address }) => address);

export async function checkDnsNames({ packages }: Cluster, find = lookUp): Promise<DnsNameFinding[]> {
  const named = packages.flatMap((pkg) =>
    pkg.resources.flatMap((resource) =>
      resource.kind === 'address' && resource.name !== undefined
        ? [{ name: resource.name, address: resource.address.address, package: pkg.name }]
        : [],
    ),
  );
  const found = await Promise.all(
    named.map(async ({ name, address, package: owner }): Promise<DnsNameFinding[]> => {
      const wanted = `the virtual IP ${address} of package ${owner}`;
      try {
        const addresses = await find(name);
        if (addresses.includes(address)) return [];
        return [warning(`${name} resolves to ${addresses.join(', ')} instead of ${wanted}`)];
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        return [warning(`${name} should resolve to ${wanted}, but the lookup failed (${code ?? message})`)];
      }
    }),
  );
  return found.flat();
}

function warning(text: string): DnsNameFinding {
  return { severity: 'warning', text, fix: 'correct the DNS record, or the name in the configuration file' };
}
