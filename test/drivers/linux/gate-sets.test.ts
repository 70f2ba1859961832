import { expect, test } from 'vitest';
import { KEY_SET, TOKEN_SET } from '../../../drivers/linux/gate/packet-rules.js';

// test/vm/drain-matrix-kernel.test.ts shows the harm to IPv6 clients, but only in some of its runs.
test.each([KEY_SET, TOKEN_SET])('the kernel gives the new set $name a small hash table', ({ size }) => {
  expect(size! % 2 ** 16).toBeLessThanOrEqual(1024);
});
