import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { newPrivilegedSettings } from '../../../src/config/privileged-settings.js';
import { configErrorsWith, TWO_NODE_CONFIG, twoNodeConfigWith, type TextReplacement } from '../two-nodes.js';

const HETZNER = 'address: 203.0.113.10, provider: hetzner-floating-ip, ids: { alpha: 1, beta: 2 }';
const AWS_IDS = 'ids: { alpha: eni-0a, beta: i-0b }';
const ELASTIC = `address: 203.0.113.10, provider: aws-elastic-ip, ${AWS_IDS}`;
const ROUTE = `address: 0.0.0.0/0, provider: aws-route, ${AWS_IDS}`;
const PRIVATE = 'address: 10.0.1.100, provider: aws-private-ip, ids: { alpha: eni-0a, beta: eni-0b }';
const OWN = 'address: 203.0.113.10, claim: /c, holder: /h, ids: { alpha: a, beta: b }';

const entries = (...texts: string[]): TextReplacement[] => [
  ['web: { ', `web: { providerAddresses: [${texts.map((text) => `{ ${text} }`).join(', ')}], `],
];
const clusterWith = (...texts: string[]) => parseCluster(twoNodeConfigWith(entries(...texts)));

test('an empty list does not change the digest', () => {
  expect(clusterWith()).toEqual(parseCluster(TWO_NODE_CONFIG));
});

test('one route may be listed for several route tables', () => {
  const [web] = clusterWith(`${ROUTE}, routeTable: rtb-1`, `${ROUTE}, routeTable: rtb-2`).packages;
  expect(web!.providerAddresses!.map(({ label }) => label)).toEqual(['0.0.0.0/0 in rtb-1', '0.0.0.0/0 in rtb-2']);
});

test.each([
  ['needs either the key provider', [`${HETZNER}, claim: /c`]],
  ['needs either the key provider', [OWN.replace('holder: /h,', '')]],
  ['needs its route table', [ROUTE]],
  ['routeTable applies only', [`${HETZNER}, routeTable: rtb-1`]],
  ['environmentFile applies only', [`${OWN}, environmentFile: /e`]],
  ['expected a duration from 2s', [`${OWN}, verifyEvery: 1s`]],
  ['beta can run package web, so add its ID', [HETZNER.replace(', beta: 2', '')]],
  ['gamma is not a node of package web', [HETZNER.replace('beta', 'gamma')]],
  ['alpha has the same ID', [HETZNER.replace('beta: 2', 'beta: 1')]],
  ['must be the numeric ID', [HETZNER.replace('beta: 2', 'beta: web-2')]],
  ['already a provider address of package web', [HETZNER, OWN]],
  ['a whole IPv6 /64', [HETZNER.replace('203.0.113.10', '"2001:db8::1"')]],
  ['a single IPv4 address', [ELASTIC.replace('.10', '.0/24')]],
  ['a secondary private address is a single IPv4', [PRIVATE.replace('10.0.1.100', '"2001:db8::1"')]],
  ['must be the ID of a network interface', [PRIVATE.replace('eni-0b', 'i-0b')]],
  ['can have only one Elastic IP', [ELASTIC, ELASTIC.replace('.10', '.11')]],
])('a provider address is refused: %s (%#)', (text, written) => {
  expect(configErrorsWith(entries(...written))).toContainEqual(expect.stringContaining(text));
});

test.each([
  [HETZNER.replace('.10', '.11'), true],
  [`${HETZNER}, environmentFile: /e`, true],
  [OWN, true],
  [`${HETZNER}, verifyEvery: 5m, timeout: 1m`, false],
])('changing a provider address to { %s } is privileged: %s', (text, isPrivileged) => {
  expect(newPrivilegedSettings(clusterWith(text), [clusterWith(HETZNER)], 'alpha').length > 0).toBe(isPrivileged);
});
