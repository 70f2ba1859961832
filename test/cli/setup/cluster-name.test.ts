import { expect, test } from 'vitest';
import { newClusterName } from '../../../src/cli/setup/cluster-name.js';

test('two sites with the same virtual IP get different names', () => {
  const [north, south] = [newClusterName('10.0.0.100'), newClusterName('10.0.0.100')];
  expect(north).toMatch(/^vip-10-0-0-100-\w{5}$/);
  expect(north).not.toBe(south);
});

test.each(['fd77::', '2001:db80:1111:2222:3333:4444:5555:6666'])('%s gives a valid name', (address) => {
  expect(newClusterName(address)).toMatch(/^[a-z0-9-]{1,62}[a-z0-9]$/);
});
