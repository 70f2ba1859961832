/** Checks that each provider address is listed once, and that the provider can tell the nodes of its package apart. */

import type { Cluster, Package } from '../../base/cluster.js';
import type { ProviderAddress, ShippedProvider } from '../../base/model/provider-address.js';
import type { ConfigFinding } from '../problem.js';

const AWS_TARGET = 'the ID of an instance or a network interface, such as i-0a1b2c3d or eni-0a1b2c3d';

const ID_FORMATS: Readonly<Record<ShippedProvider, { pattern: RegExp; expected: string }>> = {
  'hetzner-floating-ip': { pattern: /^[1-9]\d*$/, expected: 'the numeric ID that hcloud server list shows' },
  'aws-elastic-ip': { pattern: /^(?:i-[\da-f]+|eni-[\da-f]+(?:\/\d+(?:\.\d+){3})?)$/, expected: AWS_TARGET },
  'aws-private-ip': { pattern: /^eni-[\da-f]+$/, expected: 'the ID of a network interface, such as eni-0a1b2c3d' },
  'aws-route': { pattern: /^(?:i|eni)-[\da-f]+$/, expected: AWS_TARGET },
};

export function checkProviderAddresses({ packages }: Cluster): ConfigFinding[] {
  const owners = new Map<string, string>();
  const elasticIps = new Map<string, string>();
  return packages.flatMap((pkg) =>
    (pkg.providerAddresses ?? []).flatMap((entry, i) => {
      const { label } = entry;
      const owner = owners.get(label);
      owners.set(label, owner ?? pkg.name);
      const problems = idProblems(pkg, entry);
      if (owner !== undefined) {
        problems.push({ path: ['address'], text: `${label} is already a provider address of package ${owner}` });
      }
      if (entry.provider === 'hetzner-floating-ip' && !/^[\d.]+$|::\/64$/.test(entry.address)) {
        problems.push({
          path: ['address'],
          text: 'a floating IP is one IPv4 address or a whole IPv6 /64, such as "2001:db8:1:2::/64"',
        });
      }
      if (entry.provider === 'aws-private-ip' && !/^[\d.]+$/.test(entry.address)) {
        problems.push({
          path: ['address'],
          text: 'a secondary private address is a single IPv4 address, such as 10.0.1.100; for IPv6, use aws-route',
        });
      }
      if (entry.provider === 'aws-elastic-ip') problems.push(...elasticIpProblems(entry, elasticIps));
      return problems.map(({ path, text }) => ({
        path: ['packages', pkg.name, 'providerAddresses', i, ...path],
        text,
      }));
    }),
  );
}

/** `known` maps each ID to the first Elastic IP that uses it. Two of them would keep displacing each other there. */
function elasticIpProblems({ address, ids }: ProviderAddress, known: Map<string, string>): ConfigFinding[] {
  if (!/^[\d.]+$/.test(address)) {
    return [{ path: ['address'], text: 'an Elastic IP is a single IPv4 address, such as 203.0.113.10' }];
  }
  return Object.entries(ids).flatMap(([node, id]) => {
    const other = known.getOrInsert(id, address);
    const text = `${id} is also the target of ${other}, but a private address can have only one Elastic IP; name a secondary private address, as in eni-0a1b2c3d/10.0.1.11`;
    return other === address ? [] : { path: ['ids', node], text };
  });
}

function idProblems({ name, nodes }: Package, { ids, provider }: ProviderAddress): ConfigFinding[] {
  const problems: ConfigFinding[] = nodes
    .filter((node) => ids[node] === undefined)
    .map((node) => ({ path: ['ids'], text: `${node} can run package ${name}, so add its ID at the provider to ids` }));
  const format = provider && ID_FORMATS[provider];
  for (const [node, id] of Object.entries(ids)) {
    const add = (text: string): void => void problems.push({ path: ['ids', node], text });
    const first = Object.keys(ids).find((other) => ids[other] === id);
    if (!nodes.includes(node)) add(`${node} is not a node of package ${name}; use only: ${nodes.join(', ')}`);
    else if (first !== node) add(`${first} has the same ID; give each node its own ID at the provider`);
    else if (format && !format.pattern.test(id)) add(`the ID of ${node} must be ${format.expected}`);
  }
  return problems;
}
