import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { parseClusterFile } from '../../../src/config/parse.js';
import { isErrorForCheck, type LocatedConfigProblem } from '../../../src/config/problem.js';

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

function warningsFor({ nodes = 3, packages = 1, addresses = 1, nets = 1, nics = 1 }): LocatedConfigProblem[] {
  const netsOfNode = (node: number): object =>
    Object.fromEntries(
      times(nets, (net) => {
        const [primary, ...standby] = times(nics, (nic) => `e${net}-${nic}`);
        return [`net${net}`, { primary, standby, address: `10.${net}.0.${node + 1}/16` }];
      }),
    );
  const resourcesOf = (pkg: number): object[] =>
    times(addresses, (i) => ({ address: `10.0.${1 + pkg + (i >> 7)}.${1 + (i & 127)}`, net: 'net0' }));
  const file = {
    cluster: 'shop',
    key: '/etc/baton/cluster.key',
    ...(packages > 0 && { quorum: { arbiter: { baton: { address: '10.200.0.9' } } } }),
    nets: Object.fromEntries(times(nets, (net) => [`net${net}`, { heartbeat: 'public', announceRate: 10 }])),
    nodes: Object.fromEntries(times(nodes, (node) => [`node${node}`, netsOfNode(node)])),
    packages: Object.fromEntries(
      times(packages, (pkg) => [`p${pkg}`, { nodes: ['node0', 'node1'], resources: resourcesOf(pkg) }]),
    ),
  };
  return parseClusterFile(stringify(file), 'cluster.yaml').warnings.filter(({ at }) => /^\w+(?:\.node0)?$/.test(at));
}

test('a link monitor may have the documented number of hosts', () => {
  expect(readFileSync('docs/reference/limits.md', 'utf8')).toContain('| Hosts of a link monitor | 24 |');
  expect(warningsFor({ nodes: 24, packages: 0 })).toEqual([]);
  expect(warningsFor({ nodes: 25, packages: 0 })).toMatchObject([
    { at: 'nodes', text: expect.stringContaining('more than the 24') as string },
  ]);
});

test.each([
  ['nodes', 'Nodes', 'nodes'],
  ['packages', 'Packages', 'packages'],
  ['addresses', 'Virtual IPs', 'packages'],
  ['nets', 'Networks', 'nets'],
  ['nics', 'Interfaces on one node', 'nodes.node0'],
])('one more than the documented number of %s causes a warning, but no error', (size, row, at) => {
  const page = readFileSync('docs/reference/limits.md', 'utf8');
  const supported = Number(new RegExp(`^\\| ${row} \\| (\\d+) \\|`, 'm').exec(page)![1]);
  expect(warningsFor({ [size]: supported })).toEqual([]);

  const warnings = warningsFor({ [size]: supported + 1 });
  expect(warnings.map((warning) => warning.at)).toEqual([at]);
  expect(warnings[0]!.text).toContain(`more than the ${supported} that baton supports`);
  expect(isErrorForCheck(warnings[0]!) || warnings[0]!.failsApply).toBeFalsy();
});
