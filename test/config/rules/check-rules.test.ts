import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import { configErrorsWith, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const check = (text: string): TextReplacement => ['web: { ', `web: { checks: [{ ${text} }], `];
const clusterWith = (text: string) => parseCluster(twoNodeConfigWith([check(text)]));

test.each([
  ['interface: eth9', { target: { kind: 'interface', name: 'eth9' }, everyMs: 250, fall: 1, rise: 1 }],
  ['interface: eth9, every: 1s, rise: 5', { everyMs: 1000, fall: 1, rise: 5 }],
  ['tcp: 80, nodes: [beta]', { nodes: ['beta'], everyMs: 2000, fall: 3, rise: 2 }],
  ["http: 'http://127.0.0.1/', host: 'example.com:8080'", { target: { host: 'example.com:8080' } }],
])('the check { %s } is parsed', (text, expected) => {
  expect(clusterWith(text).packages[0]!.checks).toMatchObject([expected]);
});

test.each([
  ['interface: ../eth0', 'expected an interface name'],
  ['tcp: 80, host: example.com', 'host applies only to an http check'],
  ["http: 'http://127.0.0.1/', host: 'http://example.com/'", 'expected a host name'],
  ['tcp: 80, nodes: []', 'at least one node'],
  ['tcp: 80, nodes: [gamma]', 'gamma is not a node of package web'],
  ['tcp: 80, nodes: [beta], leader: true', 'must run on every node'],
])('the check { %s } is rejected', (text, error) => {
  expect(configErrorsWith([check(text)])).toEqual([expect.stringContaining(error)]);
});

test('extending a command check to another node makes its command new on that node', () => {
  const [before, after] = [clusterWith('command: /bin/true, nodes: [beta]'), clusterWith('command: /bin/true')];
  expect(newPrivilegedSettings(after, [before], 'alpha')).toMatchObject([{ commands: [['/bin/true']] }]);
  expect(newPrivilegedSettings(after, [before], 'beta')).toEqual([]);
});
