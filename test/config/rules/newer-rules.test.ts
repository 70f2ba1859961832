/** A rule that is newer than a release refuses in `check` and `apply`, but lets batond load the file. */

import { expect, test } from 'vitest';
import { assertApplicable, parseCluster, parseClusterFile } from '../../../src/config/parse.js';
import { ClusterFileError, isErrorForCheck } from '../../../src/config/problem.js';
import { checkConfigText } from '../../../src/daemon/startup/config-text-check.js';
import { configErrorsWith, TWO_NODE_CONFIG, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const routedWith = (address: string): TextReplacement[] => [
  ['heartbeat: public', 'heartbeat: public, routed: true'],
  ['standby: [eth1], ', ''],
  ['standby: [eth1], ', ''],
  ['10.77.0.100', address],
];
const withPassword = (password: string): TextReplacement[] => [
  ['packages:', `fenceAgents:\n  - agent: fence_ipmilan\n    parameters:\n      password: ${password}\npackages:`],
];

const withFailback = (keys: string): TextReplacement[] => [['web: { ', `web: { failback: automatic, ${keys}`]];
const DEPENDENT =
  'files: { nodes: [alpha, beta], dependsOn: [web], copy: [{ path: /srv/www }], resources: [{ address: 10.77.0.101, net: public }] }';

test.each<[string, TextReplacement[]]>([
  ['an automatic failback with a job that copies', withFailback('copy: [{ path: /srv/www }], ')],
  ['an automatic failback that takes such a job along', [...withFailback(''), ['web: { ', `${DEPENDENT}\n  web: { `]]],
  ['an IPv4 prefix length on a routed network', routedWith('10.77.0.100/24')],
  ['an IPv6 prefix length on a routed network', routedWith('"fd77::100/64"')],
  ['a no-break space', withPassword('open\u00a0sesame')],
  ['invalid UTF-8', withPassword('s\ufffdsame')],
  ['a value that YAML reads as a tag', withPassword('!sesame')],
  ['an anchor without a value', [['private1: { heartbeat: private }', 'private1: &plain']]],
])('%s', async (_, changes) => {
  const text = twoNodeConfigWith(changes);
  const file = parseClusterFile(text, 'c.yaml');
  expect(file.warnings.filter(isErrorForCheck)).toHaveLength(1);
  expect(() => assertApplicable(file, 'c.yaml')).toThrow(ClusterFileError);

  // batond loads stored revisions and the files of other nodes in this way.
  const running = parseCluster(TWO_NODE_CONFIG);
  const result = await checkConfigText({ ask: 'check', text, running, node: 'alpha', looksAtHost: false });
  expect(result).toMatchObject({ problems: [], read: { cluster: { digest: file.cluster.digest } } });
  expect(result.warnings).toHaveLength(1);
  expect(result.read!.tolerated).toEqual(result.warnings);
  expect(result.read!.shown + result.warnings.join()).not.toContain('same');
});

test('a file that breaks no rule can be applied', () => {
  expect(configErrorsWith(routedWith('10.77.0.100'))).toEqual([]);
  expect(configErrorsWith(withFailback('copy: [{ path: /srv/www, does: compare }], '))).toEqual([]);
});

test('a package that copies files may have the automatic failback that its weighted checks need', () => {
  const weighted = 'nodePriorities: { alpha: 110, beta: 100 }, checks: [{ tcp: 80, weight: -20 }]';
  expect(configErrorsWith(withFailback(`copy: [{ path: /srv/www }], ${weighted}, `))).toEqual([]);
});

test('misread text is reported in place of the errors that it causes', () => {
  expect(configErrorsWith([['primary: eth0', 'primary\u200b: eth0']])).toEqual([
    expect.stringContaining('zero-width space'),
  ]);
});

test.each(['off', 'false', 'False', 'FALSE'])('console: %s turns the console off, as in 0.1.0', (value) => {
  expect(parseCluster(`${TWO_NODE_CONFIG}console: ${value}\n`)).toEqual(parseCluster(TWO_NODE_CONFIG));
});
