import { expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { checkDnsNames } from '../../../src/host/network/name-readiness.js';
import { twoNodeConfigWith } from '../../config/two-nodes.js';

const NAMES: Record<string, string[]> = {
  'www.example.com': ['10.77.0.100', 'fd77::100'],
  'old.example.com': ['10.0.0.1'],
};

test.each([
  ['www.example.com', []],
  ['old.example.com', ['old.example.com resolves to 10.0.0.1 instead of the virtual IP 10.77.0.100 of package web']],
  [
    'no.example.com',
    ['no.example.com should resolve to the virtual IP 10.77.0.100 of package web, but the lookup failed (ENOTFOUND)'],
  ],
])('the DNS check verifies that %s resolves to the virtual IP', async (name, expected) => {
  const cluster = parseCluster(twoNodeConfigWith([['address: 10.77.0.100,', `address: 10.77.0.100, name: ${name},`]]));
  const found = await checkDnsNames(cluster, async (asked) => {
    const addresses = NAMES[asked];
    if (addresses === undefined) throw Object.assign(new Error('getaddrinfo'), { code: 'ENOTFOUND' });
    return addresses;
  });
  expect(found.map(({ text }) => text)).toEqual(expected);
});
