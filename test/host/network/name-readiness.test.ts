import { expect, test } from 'vitest';
import { parseCluster } from '../../src/config/parse.js';
import { nameFindings } from '../../src/daemon/name-readiness.js';
import { changed } from '../config/two-nodes.js';

const NAMES: Record<string, string[]> = {
  'www.example.com': ['10.77.0.100', 'fd77::100'],
  'old.example.com': ['10.0.0.1'],
};

test.each([
  ['www.example.com', []],
  ['old.example.com', ['old.example.com leads to 10.0.0.1, not to 10.77.0.100 of package web']],
  ['no.example.com', ['no.example.com cannot be looked up (ENOTFOUND); it is to lead to 10.77.0.100 of package web']],
])('%s', async (name, expected) => {
  const cluster = parseCluster(changed([['address: 10.77.0.100,', `address: 10.77.0.100, name: ${name},`]]));
  const found = await nameFindings(cluster, async (asked) => {
    const addresses = NAMES[asked];
    if (addresses === undefined) throw Object.assign(new Error('getaddrinfo'), { code: 'ENOTFOUND' });
    return addresses;
  });
  expect(found.map(({ text }) => text)).toEqual(expected);
});
