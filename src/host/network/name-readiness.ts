/** Checks that DNS leads from the names of floating addresses to these addresses: clients ask DNS, not the cluster file. */
import { lookup } from 'node:dns/promises';
import type { Cluster } from '../config/cluster.js';

export interface NameFinding {
  severity: 'warning';
  text: string;
  fix: string;
}

/** All addresses of a name, as this host finds them: its hosts file counts, too. Rejects with an ErrnoException. */
export type LookUp = (name: string) => Promise<readonly string[]>;

const lookUp: LookUp = async (name) => (await lookup(name, { all: true })).map(({ address }) => address);

export async function nameFindings({ packages }: Cluster, find = lookUp): Promise<NameFinding[]> {
  const named = packages.flatMap((one) =>
    one.resources.flatMap((resource) =>
      resource.kind === 'address' && resource.name !== undefined
        ? [{ name: resource.name, address: resource.address.address, package: one.name }]
        : [],
    ),
  );
  const found = await Promise.all(
    named.map(async ({ name, address, package: owner }): Promise<NameFinding[]> => {
      const wanted = `${address} of package ${owner}`;
      try {
        const addresses = await find(name);
        if (addresses.includes(address)) return [];
        return [warning(`${name} leads to ${addresses.join(', ')}, not to ${wanted}`)];
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        return [warning(`${name} cannot be looked up (${code ?? message}); it is to lead to ${wanted}`)];
      }
    }),
  );
  return found.flat();
}

function warning(text: string): NameFinding {
  return { severity: 'warning', text, fix: 'mend it in DNS, or the name in the cluster file' };
}
